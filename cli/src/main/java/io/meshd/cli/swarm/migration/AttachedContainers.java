package io.meshd.cli.swarm.migration;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import io.meshd.api.TaskState;
import io.meshd.cli.http.ApiClient;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Reads the user's own containers on the networks of a Docker Swarm. Each has a {@code Name}, the
 * hostname of its {@code Node}, {@code Running}, and the names of its {@code Networks}. Those of
 * the manager's own Engine also have their {@code RestartPolicy} and {@code NetworkMode}. Of other
 * nodes, the Swarm knows only the running containers, and only by ID.
 */
final class AttachedContainers {
  private static final int SHORT_ID = 12;

  private AttachedContainers() {}

  /** {@code get}: requests a path from the manager's Engine. */
  static Collection<ObjectNode> read(ImportFile swarm, Function<String, JsonNode> get) {
    List<String> attachable =
        swarm
            .networks()
            .filter(network -> network.path("Attachable").asBoolean())
            .map(network -> network.path("Name").asText())
            .toList();
    Map<String, ObjectNode> byId = new HashMap<>();
    String attachments = ApiClient.encode("{\"runtime\":[\"attachment\"]}");
    for (JsonNode task : get.apply(Paths.TASKS + "?filters=" + attachments)) {
      String id = task.at("/Spec/NetworkAttachmentSpec/ContainerID").asText();
      if (id.length() >= SHORT_ID && TaskState.RUNNING.matches(task.at("/Status/State").asText())) {
        String node = swarm.hostname(task.path("NodeID").asText()).orElse("");
        byId.computeIfAbsent(id, _ -> container(id.substring(0, SHORT_ID), node, true))
            .withArrayProperty("Networks")
            .add(task.at("/NetworksAttachments/0/Network/Spec/Name").asText());
      }
    }
    String manager = get.apply(Paths.INFO).path("Name").asText();
    for (JsonNode listed : get.apply(Paths.CONTAINERS + "/json?all=true")) {
      List<String> networks =
          attachable.stream().filter(listed.at("/NetworkSettings/Networks")::has).toList();
      if (!networks.isEmpty() && !listed.path("Labels").has("com.docker.swarm.task.id")) {
        String id = listed.path("Id").asText();
        JsonNode found = get.apply(Paths.CONTAINERS + "/" + id + "/json");
        String name = found.path("Name").asText().replace("/", "");
        ObjectNode container =
            container(name, manager, found.at("/State/Running").asBoolean())
                .put("RestartPolicy", found.at("/HostConfig/RestartPolicy/Name").asText())
                .put("NetworkMode", found.at("/HostConfig/NetworkMode").asText());
        networks.forEach(container.putArray("Networks")::add);
        byId.put(id, container);
      }
    }
    return byId.values();
  }

  private static ObjectNode container(String name, String node, boolean running) {
    return Json.MAPPER
        .createObjectNode()
        .put("Name", name)
        .put("Node", node)
        .put("Running", running);
  }

  /** What the import means for one of these containers. */
  static ImportStep.Container step(JsonNode container, ImportFile swarm, ClusterObjects here) {
    String node = container.path("Node").asText();
    List<String> networks =
        container.path("Networks").valueStream().map(JsonNode::asText).sorted().toList();
    String mode = container.path("NetworkMode").asText();
    String policy = container.path("RestartPolicy").asText();
    boolean starts = false;
    String outcome;
    if (here.nodesOf(node).findAny().isEmpty()) {
      outcome = "moves only if its node joins";
    } else if (mode.length() >= SHORT_ID
        && swarm.networks().anyMatch(network -> network.path("Id").asText().startsWith(mode))) {
      outcome = "was created with a network's ID, which changes: create it again";
    } else if (!container.has("RestartPolicy")) {
      starts = true;
      outcome = "starts if it has a restart policy, otherwise with docker start";
    } else if (!container.path("Running").asBoolean()) {
      outcome = "was stopped, and starts only as it would after a reboot";
    } else if (policy.equals("always") || policy.equals("unless-stopped")) {
      starts = true;
      outcome = "starts by its restart policy";
    } else {
      outcome = "needs docker start";
    }
    return new ImportStep.Container(
        container.path("Name").asText(), node, networks, outcome, starts);
  }
}
