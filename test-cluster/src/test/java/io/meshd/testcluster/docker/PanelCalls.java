package io.meshd.testcluster.docker;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import io.meshd.api.Json;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.NodeApi;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.StreamSupport;

/**
 * Makes the calls of {@code panel-calls.txt}, which panels, proxies and SDKs make of a Docker
 * Swarm, and compares the answers of two managers field by field.
 */
final class PanelCalls {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  /** Fields of Docker's answers that meshd's have not, or with another value. */
  private static final Set<String> DIFFERENT =
      Set.of(
          // meshd's own version, and its own network drivers.
          "Engine.EngineVersion",
          "Engine.Plugins[].Type",
          "Engine.Plugins[].Name",
          // A node takes an address on a network when something on the node needs it.
          "Containers.lb-panel",
          // The leader writes it when it begins the update, a moment after the call.
          "UpdateStatus",
          // A random name in Docker, the node's ID in meshd.
          "Peers[].Name",
          // Isolation is for Windows.
          "ContainerSpec.Isolation",
          // Empty objects that clients take for what a missing one means.
          "TaskTemplate.Resources",
          "TaskTemplate.Placement",
          "ContainerSpec.DNSConfig");

  private final NodeApi api;
  private final Map<String, String> ids = new LinkedHashMap<>();

  /** {@code image}: ID of an image that the nodes have. */
  PanelCalls(NodeApi api, String image) {
    this.api = api;
    ids.put("$IMAGE", image);
  }

  /** Makes a network and a service, all calls, and removes what is left; the answers by call. */
  Map<String, NodeApi.Answer> play() throws IOException {
    ids.put("$NODE", ask("GET /info").body().at("/Swarm/NodeID").asText());
    ids.put("$NET", made("POST /networks/create {'Name':'panel','Driver':'overlay'}", "Id"));
    ids.put(
        "$WEB",
        made(
            "POST /services/create {'Name':'panel-web','TaskTemplate':{'ContainerSpec':{"
                + "'Image':'$IMAGE','Command':['sleep','1000']},'Networks':[{'Target':'$NET'}]}}",
            "ID"));
    CommandWait.await("the task runs")
        .until(() -> task().at("/Status/State").asText().equals("running"));
    ids.put("$TASK", task().path("ID").asText());
    Map<String, NodeApi.Answer> answers = new LinkedHashMap<>();
    for (String call : calls()) {
      answers.put(answers.size() + " " + call, ask(call));
    }
    ask("DELETE /services/panel-web");
    CommandWait.await("the network is removed")
        .until(() -> ask("DELETE /networks/panel").status() != 400 && gone());
    return answers;
  }

  private boolean gone() throws IOException {
    return ask("GET /networks/panel").status() == 404;
  }

  private JsonNode task() throws IOException {
    return ask("GET /tasks?filters={'service':['panel-web']}").body().path(0);
  }

  private String made(String call, String field) throws IOException {
    NodeApi.Answer answer = ask(call);
    return Objects.requireNonNull(answer.body().get(field), () -> answer.toString()).asText();
  }

  private static List<String> calls() throws IOException {
    try (InputStream in = PanelCalls.class.getResourceAsStream("panel-calls.txt")) {
      String text = new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8);
      return text.lines().filter(line -> !line.isEmpty() && !line.startsWith("#")).toList();
    }
  }

  private NodeApi.Answer ask(String call) throws IOException {
    String filled = call.replace('\'', '"');
    for (Map.Entry<String, String> id : ids.entrySet()) {
      filled = filled.replace(id.getKey(), id.getValue());
    }
    String[] words = filled.split(" ", 3);
    String path = words[1];
    int at = path.indexOf('@');
    if (at > 0) {
      String version = ask("GET " + path.substring(at + 1)).body().at("/Version/Index").asText();
      path = path.substring(0, at) + version;
    }
    int filter = path.indexOf('{');
    if (filter > 0) {
      String json = URLEncoder.encode(path.substring(filter), StandardCharsets.UTF_8);
      path = path.substring(0, filter) + json;
    }
    Object body = words.length < 3 ? null : Json.MAPPER.readTree(words[2]);
    return api.ask(words[0], path, body, LIMIT);
  }

  /** Fields that meshd's answers lack or have with another value. */
  static Set<String> differences(
      Map<String, NodeApi.Answer> docker, Map<String, NodeApi.Answer> meshd) {
    Set<String> found = new TreeSet<>();
    docker.forEach(
        (call, answer) -> {
          NodeApi.Answer other = Objects.requireNonNull(meshd.get(call));
          if (answer.status() != other.status()) {
            found.add("%s: %s instead of %s".formatted(call, other, answer));
          } else {
            compare(call + " -> ", answer.body(), other.body(), found);
          }
        });
    return found;
  }

  private static void compare(String place, JsonNode docker, JsonNode meshd, Set<String> found) {
    if (docker.isObject() && meshd.isObject()) {
      docker
          .properties()
          .forEach(
              field -> {
                String path = place + "." + field.getKey();
                JsonNode other = meshd.get(field.getKey());
                if (other != null) {
                  compare(path, field.getValue(), other, found);
                } else if (!field.getValue().isNull() && !isId(field.getKey()) && !differs(path)) {
                  found.add(path + " is missing: " + field.getValue());
                }
              });
    } else if (docker.isArray() && meshd.isArray()) {
      List<JsonNode> these = sorted((ArrayNode) docker);
      List<JsonNode> others = sorted((ArrayNode) meshd);
      for (int i = 0; i < Math.min(these.size(), others.size()); i++) {
        compare(place + "[]", these.get(i), others.get(i), found);
      }
      if (these.isEmpty() != others.isEmpty()) {
        found.add("%s has %d items, not %d".formatted(place, others.size(), these.size()));
      }
    } else if (!differs(place) && (docker.isNumber() ? !meshd.isNumber() : !same(docker, meshd))) {
      found.add("%s is %s, not %s".formatted(place, meshd, docker));
    }
  }

  private static boolean differs(String place) {
    return DIFFERENT.stream().anyMatch(place::endsWith);
  }

  private static boolean same(JsonNode docker, JsonNode meshd) {
    boolean none = docker.isNull() || (docker.isEmpty() && docker.isContainerNode());
    return none
        ? meshd.isNull() || meshd.isContainerNode()
        : common(docker.asText()).equals(common(meshd.asText()))
            && docker.getNodeType() == meshd.getNodeType();
  }

  /** The same order on both sides, whatever the IDs are. */
  private static List<JsonNode> sorted(ArrayNode items) {
    List<JsonNode> all = new ArrayList<>();
    StreamSupport.stream(items.spliterator(), false).forEach(all::add);
    all.sort(
        Comparator.comparing(
            item ->
                item.at("/Spec/Role").asText()
                    + item.at("/Spec/Name").asText()
                    + item.path("Name").asText()));
    return all;
  }

  private static boolean isId(String text) {
    return text.matches("[0-9a-z]{25}|[0-9a-f]{64}");
  }

  /** Replaces what differs between any two clusters: IDs, times, addresses, keys, VNIs. */
  private static String common(String text) {
    return text.replaceAll("^\\d+$", "NUMBER")
        .replaceAll("(?s)-----BEGIN.*|^M[A-Za-z0-9+/=]{20,}$", "KEY")
        .replaceAll("SWMTKN-[0-9a-z-]+", "TOKEN")
        .replaceAll("\\b[0-9a-z]{25}\\b|\\b[0-9a-f]{64}\\b|\\b[0-9a-f]{12}\\b", "ID")
        .replaceAll("\\d{4}-\\d\\d-\\d\\dT[\\d:.]+Z", "TIME")
        .replaceAll("\\d+\\.\\d+\\.\\d+\\.\\d+(:\\d+)?|02:42(:[0-9a-f]{2}){4}", "ADDRESS")
        .replaceAll("\\bn[12]\\b", "NODE");
  }
}
