package io.meshd.daemon.rest.network;

import com.fasterxml.jackson.core.type.TypeReference;
import io.meshd.api.Paths;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.NodeCall;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.cluster.control.WhileActive;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.tasks.reconcile.NamespaceEndpoints;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The interfaces of endpoints in users' namespaces. Only an endpoint's node knows whether the
 * interface exists, and its name: a device of the user may have the one that the cluster chose.
 */
final class EndpointInterfaces {

  private static final NodeCall<NodeCall.Nothing> CALL = NodeCall.of(Access.MANAGERS, "endpoints");
  private static final Duration RESPONSE_LIMIT = Duration.ofSeconds(3);
  private static final Duration WAIT_LIMIT = Duration.ofSeconds(60);
  ;

  private final NodeCall.Document<NodeCall.Nothing, Map<String, String>> nodes;
  private final WhileActive<NamespaceEndpoints> local;

  EndpointInterfaces(ClusterAccess cluster, WhileActive<NamespaceEndpoints> local) {
    nodes = new NodeCall.Document<>(cluster, CALL, new TypeReference<>() {}, _ -> ofThisNode());
    this.local = local;
  }

  void addTo(Routes routes) {
    nodes.addTo(routes);
    routes.add(Access.LOCAL, "POST", Paths.ENDPOINTS + "/{id}/wait", this::await);
  }

  private Map<String, String> ofThisNode() {
    return local.find().map(NamespaceEndpoints::interfaces).orElse(Map.of());
  }

  private void await(Exchange exchange) throws InterruptedException {
    String id = exchange.param("id");
    NamespaceEndpoints endpoints =
        local
            .find()
            .orElseThrow(() -> new ApiException(404, "endpoint " + id + " is not on this node"));
    try {
      endpoints.awaitInterface(id, WAIT_LIMIT);
    } catch (IOException e) {
      throw new ApiException(500, "endpoint " + id + " has no interface: " + e.getMessage());
    }
    exchange.respond(204, null);
  }

  /**
   * Asks these endpoints' nodes for the interface names, by endpoint ID. Those of a node that does
   * not respond are left out.
   */
  Map<String, String> names(ClusterState state, List<EndpointRecord> endpoints)
      throws InterruptedException {
    List<NodeRecord> asked =
        endpoints.stream()
            .filter(endpoint -> endpoint.container() == null)
            .map(endpoint -> endpoint.nodeId())
            .distinct()
            .map(state.nodes()::get)
            .filter(Objects::nonNull)
            .filter(node -> node.status() == NodeRecord.NodeState.READY)
            .toList();
    Map<String, String> names = new HashMap<>();
    for (var response :
        NodeRequests.ask(
            asked, RESPONSE_LIMIT, node -> nodes.ask(node, NodeCall.Nothing.NOTHING))) {
      Objects.requireNonNullElse(response.answer(), Map.<String, String>of())
          .forEach(
              (id, name) -> {
                var endpoint = state.endpoints().get(id);
                // A node speaks only for its own endpoints.
                if (endpoint != null && endpoint.nodeId().equals(response.target().id())) {
                  names.put(id, name);
                }
              });
    }
    return names;
  }
}
