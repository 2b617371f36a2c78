package io.meshd.daemon.rest.network;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Networks;
import io.meshd.api.Paths;
import io.meshd.daemon.cluster.control.WhileActive;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineAnswer;
import io.meshd.daemon.tasks.engine.NoEngineException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Lists the networks that only this node has: the Engine's, and those of meshd's own four whose
 * names the Engine does not use. Leaves out the Engine's mirrors and instances of the cluster's
 * networks.
 */
final class LocalNetworks {
  private final WhileActive<HostNetworks> hostNetworks;
  private final String hostname;
  private final Engine engine;
  private final EngineNetworkMirror mirror;

  LocalNetworks(
      WhileActive<HostNetworks> hostNetworks,
      String hostname,
      Engine engine,
      EngineNetworkMirror mirror) {
    this.mirror = mirror;
    this.hostNetworks = hostNetworks;
    this.hostname = hostname;
    this.engine = engine;
  }

  /** Meshd's own networks: bridge, docker_gwbridge, host, none. */
  List<Networks.Network> own() {
    return NetworkView.local(
        hostname, hostNetworks.find().orElse(new HostNetworks(null, null, null, null)));
  }

  /** The networks that match the request's filters; {@code filter} applies them to meshd's own. */
  List<JsonNode> list(Exchange exchange, ClusterState state, Predicate<Networks.Network> filter)
      throws IOException {
    List<JsonNode> all = new ArrayList<>();
    Set<String> taken = Set.of();
    try (EngineAnswer answer = engine.call(exchange)) {
      for (JsonNode network : answer.json()) {
        if (!EngineNetworkMirror.isMirror(network, state)
            && NodeLocalNetworks.original(network, state) == null) {
          all.add(withPlainGateways(network));
        }
      }
      taken = names();
    } catch (NoEngineException _) {
      // without an Engine there are only meshd's own
    }
    for (Networks.Network network : own()) {
      if (!taken.contains(network.name()) && filter.test(network)) {
        all.add(Json.MAPPER.valueToTree(network));
      }
    }
    return all;
  }

  private Set<String> names() throws IOException {
    try (EngineAnswer answer = engine.call("GET", null, Paths.NETWORKS, null)) {
      return answer.json().valueStream().map(LocalNetworks::name).collect(Collectors.toSet());
    }
  }

  private static String name(JsonNode network) {
    return network.path("Name").asText();
  }

  /** The Engine's network of that ID, name or prefix, or null. */
  @Nullable JsonNode ofEngine(String reference) throws IOException {
    try {
      JsonNode network = mirror.find(reference);
      return network == null ? null : withPlainGateways(network);
    } catch (NoEngineException _) {
      return null;
    }
  }

  /**
   * Removes the prefix length that Engines before 29 can report with a gateway. Client 29 and
   * Compose 5 fail on it, also when they list all networks.
   */
  static JsonNode withPlainGateways(JsonNode network) {
    for (JsonNode subnet : network.at("/IPAM/Config")) {
      if (subnet instanceof ObjectNode config && config.path("Gateway").isTextual()) {
        config.put("Gateway", config.path("Gateway").asText().replaceFirst("/.*", ""));
      }
    }
    return network;
  }
}
