package io.meshd.cli.stack;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import io.meshd.api.SpecOutline;
import io.meshd.cli.command.DockerClient;
import io.meshd.cli.command.Session;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.stack.compose.NetworkDifference;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Warns of changes to a stack file's networks. The docker client skips a network that exists, so a
 * user could take it for encrypted or closed when it is not.
 *
 * <p>This needs {@code docker stack config} (Docker 23), and regular files or standard input.
 */
final class IgnoredNetworkChanges {

  private IgnoredNetworkChanges() {}

  static void warn(Session session, String stack, List<String> files) {
    if (!files.stream().allMatch(DockerClient::canReadAgain)) {
      return;
    }
    try {
      Map<String, JsonNode> existing = networksOf(session.api(), stack);
      if (existing.isEmpty()) {
        return;
      }
      if (files.stream().anyMatch(DockerClient::isInput)) {
        session.docker().keepInput(session.in());
      }
      for (var declared : declaredNetworks(session, files).properties()) {
        String name = declared.getValue().path("name").asText(stack + "_" + declared.getKey());
        JsonNode network = existing.get(name);
        if (network != null && !declared.getValue().path("external").asBoolean()) {
          print(session, name, new NetworkDifference(request(declared.getValue()), network));
        }
      }
    } catch (Failure | IOException e) {
      session
          .err()
          .println("WARNING: cannot compare the stack's networks with its file: " + e.getMessage());
    }
    session.err().flush();
  }

  private static Map<String, JsonNode> networksOf(ApiClient api, String stack) {
    Map<String, JsonNode> networks = new HashMap<>();
    for (JsonNode network : api.getTree(Paths.NETWORKS)) {
      if (network.path("Labels").path(SpecOutline.STACK_LABEL).asText().equals(stack)
          && network.path("Driver").asText().equals("overlay")) {
        networks.put(network.path("Name").asText(), network);
      }
    }
    return networks;
  }

  /** Missing if the client fails. The deploy then reports any error in the files. */
  private static JsonNode declaredNetworks(Session session, List<String> files)
      throws JsonProcessingException {
    List<String> flags =
        files.stream().map(file -> "--compose-file=" + DockerClient.fileForChild(file)).toList();
    DockerClient.Output config =
        session
            .docker()
            .capture(DockerClient.stackCommand(session.api().host(), "config", flags), null);
    return new YAMLMapper().readTree(config.exitCode() == 0 ? config.out() : "{}").path("networks");
  }

  private static JsonNode request(JsonNode declared) {
    ObjectNode request = Json.MAPPER.createObjectNode();
    request.set("Internal", declared.get("internal"));
    request.set("Attachable", declared.get("attachable"));
    request.set("Labels", declared.get("labels"));
    request.set("Options", declared.get("driver_opts"));
    declared
        .path("ipam")
        .findValuesAsText("subnet")
        .forEach(subnet -> request.withArray("/IPAM/Config").addObject().put("Subnet", subnet));
    return request;
  }

  private static void print(Session session, String name, NetworkDifference difference) {
    List<String> fixed = difference.fixedSettings();
    if (!fixed.isEmpty()) {
      session
          .err()
          .printf(
              "WARNING: network %s differs from the file in %s, and cannot be changed: %s%n",
              name, String.join(", ", fixed), difference.remedy());
    }
    Stream.concat(difference.labelProblems().stream(), difference.warnings().stream())
        .forEach(problem -> session.err().printf("WARNING: network %s: %s%n", name, problem));
  }
}
