package io.meshd.daemon.rest.network;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Networks;
import io.meshd.api.Paths;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineAnswer;
import java.io.IOException;
import java.util.Set;

/**
 * Creates networks with third-party drivers in the Engine of a cluster's node, and refuses those
 * that Docker Swarm would create on all nodes. The Engine's API does not show a driver's scope, but
 * it refuses the scope local for a global driver (libnetwork/controller.go, NewNetwork).
 */
final class PluginNetworks {
  private static final Set<String> OWN_DRIVERS =
      Set.of("bridge", "host", "ipvlan", "macvlan", "null", "overlay", EngineNetworkMirror.DRIVER);
  private static final String GLOBAL_DRIVER = "cannot downgrade network scope";

  private final Engine engine;

  PluginNetworks(Engine engine) {
    this.engine = engine;
  }

  /**
   * Whether the request is for a plugin, and the Engine is in no Docker Swarm that would serve it.
   */
  boolean handles(Networks.CreateRequest request) throws IOException {
    return !OWN_DRIVERS.contains(request.driverOrBridge())
        && !Boolean.TRUE.equals(request.configOnly())
        && engine.document(Paths.INFO).at("/Swarm/LocalNodeState").asText().equals("inactive");
  }

  void create(Exchange exchange, Networks.CreateRequest request) throws IOException {
    String scope = request.scope();
    if (scope != null && !scope.isEmpty() && !scope.equals("local")) {
      throw refusal(request);
    }
    ObjectNode body = Json.MAPPER.readValue(exchange.body(), ObjectNode.class);
    body.properties().removeIf(field -> field.getKey().equalsIgnoreCase("Scope"));
    try (EngineAnswer answer = engine.callWith(exchange, Json.bytes(body.put("Scope", "local")))) {
      exchange.respond(answer.status(), answer.json());
    } catch (ApiException e) {
      throw e.text().contains(GLOBAL_DRIVER) ? refusal(request) : e;
    }
  }

  private static ApiException refusal(Networks.CreateRequest request) {
    return new ApiException(
        400,
        "meshd does not support swarm-wide networks of the driver \"%s\", and this one would exist only on this node: create it with --driver overlay"
            .formatted(request.driverOrBridge()));
  }
}
