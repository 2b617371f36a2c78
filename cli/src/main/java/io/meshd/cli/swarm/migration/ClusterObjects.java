package io.meshd.cli.swarm.migration;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Availability;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import io.meshd.cli.http.ApiClient;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The objects that this cluster has already.
 *
 * @param swarm the answer of {@code GET /swarm}
 * @param byName networks, configs, secrets and services, each under its kind and its name
 */
record ClusterObjects(JsonNode swarm, List<JsonNode> nodes, Map<String, JsonNode> byName) {
  /**
   * A cluster as {@code swarm init} makes it without flags, which all nodes of the Docker Swarm
   * have joined.
   */
  static ClusterObjects ofNewSwarm(ImportFile copy) {
    List<JsonNode> nodes = copy.nodes().map(ClusterObjects::joined).toList();
    return new ClusterObjects(SettingDifferences.DEFAULTS, nodes, Map.of());
  }

  private static JsonNode joined(JsonNode node) {
    ObjectNode joined = Json.MAPPER.createObjectNode();
    joined.set("Description", node.path("Description"));
    joined
        .putObject("Spec")
        .put("Role", node.path("Spec").path("Role").asText())
        .put("Availability", Availability.ACTIVE.word());
    return joined;
  }

  /** Asks for the cluster's objects, of the networks only for those that the Swarm has too. */
  static ClusterObjects read(ApiClient api, ImportFile copy) {
    JsonNode swarm = api.getTree(Paths.SWARM);
    Map<String, JsonNode> byName = new HashMap<>();
    copy.networks()
        .map(network -> network.path("Name").asText())
        .forEach(
            name -> {
              // A list would have the networks of the node's Engine too.
              JsonNode found = api.find(Paths.NETWORKS, name, "?scope=swarm");
              if (found != null && found.path("Name").asText().equals(name)) {
                byName.put("network " + name, found);
              }
            });
    add(byName, "config", api.getTree(Paths.CONFIGS));
    add(byName, "secret", api.getTree(Paths.SECRETS));
    add(byName, "service", api.getTree(Paths.SERVICES));
    return new ClusterObjects(swarm, api.getTree(Paths.NODES).valueStream().toList(), byName);
  }

  private static void add(Map<String, JsonNode> byName, String kind, JsonNode list) {
    list.forEach(each -> byName.put(kind + " " + each.path("Spec").path("Name").asText(), each));
  }

  /** The object, or a missing node. */
  JsonNode find(String kind, String name) {
    return byName.getOrDefault(kind + " " + name, MissingNode.getInstance());
  }

  Stream<JsonNode> nodesOf(String hostname) {
    return nodes.stream().filter(node -> hostname(node).equals(hostname));
  }

  static String hostname(JsonNode node) {
    return node.path("Description").path("Hostname").asText();
  }
}
