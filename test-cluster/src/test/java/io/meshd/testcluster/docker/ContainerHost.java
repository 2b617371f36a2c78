package io.meshd.testcluster.docker;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.NodeApi;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** One side of {@link ContainerDifferentialTest}: a node, through meshd's or Docker's socket. */
record ContainerHost(Cluster cluster, String node, NodeApi api) {
  /** Chosen addresses end in a number from here on, which assigned ones do not reach. */
  static final int FIRST_CHOSEN = 200;

  NodeApi.Answer call(String method, String path, @Nullable Object body) {
    return api.ask(method, path, body, Duration.ofMinutes(2));
  }

  /** The request for a sleeping container, whose unknown names go to its own loopback. */
  static Map<String, Object> container(String network, Map<String, Object> endpoint) {
    return Map.of(
        "Image", "busybox",
        "Cmd", List.of("sleep", "100000"),
        "StopSignal", "KILL",
        "HostConfig", Map.of("NetworkMode", network, "Dns", List.of("127.0.0.1")),
        "NetworkingConfig", Map.of("EndpointsConfig", Map.of(network, endpoint)));
  }

  /** The compared containers, whose names begin with c, by name. */
  Map<String, JsonNode> containers() {
    Map<String, JsonNode> all = new TreeMap<>();
    for (JsonNode listed : api.get("/containers/json?all=true")) {
      String name = listed.at("/Names/0").asText().substring(1);
      if (name.startsWith("c")) {
        all.put(name, api.get("/containers/" + name + "/json"));
      }
    }
    return all;
  }

  static boolean runs(JsonNode container) {
    return container.at("/State/Running").asBoolean();
  }

  static Map<String, JsonNode> overlays(JsonNode container) {
    Map<String, JsonNode> overlays = new TreeMap<>();
    container.at("/NetworkSettings/Networks").forEachEntry(overlays::put);
    overlays.remove("bridge");
    return overlays;
  }

  /** The containers' states, networks, chosen addresses and aliases. */
  Set<String> settings() {
    Set<String> facts = new TreeSet<>();
    containers()
        .forEach(
            (name, container) -> {
              facts.add(name + " is " + container.at("/State/Status").asText());
              for (var network : container.at("/NetworkSettings/Networks").properties()) {
                JsonNode endpoint = network.getValue();
                String address =
                    endpoint
                        .at(runs(container) ? "/IPAddress" : "/IPAMConfig/IPv4Address")
                        .asText();
                List<String> aliases =
                    endpoint
                        .path("Aliases")
                        .valueStream()
                        .map(JsonNode::asText)
                        .filter(alias -> alias.contains("-"))
                        .toList();
                facts.add(
                    "%s on %s %s %s"
                        .formatted(
                            name, network.getKey(), isChosen(address) ? address : "", aliases));
              }
            });
    return facts;
  }

  private static boolean isChosen(String address) {
    return address.startsWith("10.")
        && Integer.parseInt(address.replaceFirst(".*\\.", "")) >= FIRST_CHOSEN;
  }

  /** Which container each running container finds under each of these names. */
  Set<String> resolve(Set<String> names) {
    Map<String, String> owners = new HashMap<>();
    StringBuilder script = new StringBuilder();
    containers()
        .forEach(
            (client, container) -> {
              overlays(container)
                  .values()
                  .forEach(on -> owners.put(on.path("IPAddress").asText(), client));
              if (runs(container) && !overlays(container).isEmpty()) {
                script.append(
                    """
                    for name in %s; do
                      nsenter --net=%s timeout 0.5 busybox nslookup -type=a $name. 127.0.0.11 2>&1 |
                        sed -n "s/^Address: \\(10\\..*\\)/%s finds $name=\\1/p" &
                    done
                    """
                        .formatted(
                            String.join(" ", names),
                            container.at("/NetworkSettings/SandboxKey").asText(),
                            client));
              }
            });
    Set<String> facts = new TreeSet<>();
    for (String line : cluster.sh(node, script + "wait").lines().toList()) {
      String[] parts = line.split("=", 2);
      facts.add(parts[0] + " at " + owners.getOrDefault(parts[1], parts[1]));
    }
    return facts;
  }
}
