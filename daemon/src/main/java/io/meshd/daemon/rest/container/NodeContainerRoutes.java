package io.meshd.daemon.rest.container;

import com.fasterxml.jackson.core.type.TypeReference;
import io.meshd.api.NodeContainer;
import io.meshd.api.Paths;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.NodeCall;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.TaskContainers;
import java.io.IOException;
import java.util.List;

/** Lets a manager list the containers of any node, which a deploy of a Compose project checks. */
public final class NodeContainerRoutes {
  private static final NodeCall<NodeCall.Nothing> CALL =
      NodeCall.of(Access.MANAGERS, "containers", CommandFormat.COMPOSE_LIFE_CYCLE);

  private final ClusterAccess cluster;
  private final NodeCall.Document<NodeCall.Nothing, List<NodeContainer>> nodes;

  public NodeContainerRoutes(ClusterAccess cluster, Engine engine) {
    this.cluster = cluster;
    nodes =
        new NodeCall.Document<>(
            cluster, CALL, new TypeReference<>() {}, _ -> TaskContainers.describeAll(engine));
  }

  public void addTo(Routes routes) {
    routes.add(Access.LOCAL, "GET", Paths.NODE_CONTAINERS, this::respond);
    nodes.addTo(routes);
  }

  private void respond(Exchange exchange) throws InterruptedException {
    cluster.requireManager(exchange, ClusterAccess.WORKER);
    NodeRecord node = cluster.control().state().nodes().get(exchange.param("id"));
    if (node == null) {
      throw new ApiException(404, "node " + exchange.param("id") + " not found");
    }
    try {
      exchange.respond(200, nodes.ask(node, NodeCall.Nothing.NOTHING));
    } catch (IOException e) {
      throw new ApiException(
          503, "cannot list the containers of %s: %s".formatted(node.hostname(), e.getMessage()));
    }
  }
}
