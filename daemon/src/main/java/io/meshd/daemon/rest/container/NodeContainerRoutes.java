package io.meshd.daemon.rest.container;

import com.fasterxml.jackson.core.type.TypeReference;
import io.meshd.api.DefaultHostIps;
import io.meshd.api.NodeContainer;
import io.meshd.api.Paths;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.NodeCall;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.PortDefaults;
import io.meshd.daemon.tasks.engine.TaskContainers;
import java.io.IOException;
import java.util.List;

/** Lets a manager ask any node's Engine what a deploy of a Compose project checks. */
public final class NodeContainerRoutes {
  private static final NodeCall<NodeCall.Nothing> CONTAINERS =
      NodeCall.of(Access.MANAGERS, "containers");
  private static final NodeCall<NodeCall.Nothing> HOST_IPS =
      NodeCall.of(Access.MANAGERS, "default-host-ips");

  private final ClusterAccess cluster;
  private final NodeCall.Document<NodeCall.Nothing, List<NodeContainer>> containers;
  private final NodeCall.Document<NodeCall.Nothing, DefaultHostIps> hostIps;

  public NodeContainerRoutes(ClusterAccess cluster, Engine engine) {
    this.cluster = cluster;
    containers =
        new NodeCall.Document<>(
            cluster, CONTAINERS, new TypeReference<>() {}, _ -> TaskContainers.describeAll(engine));
    hostIps =
        new NodeCall.Document<>(
            cluster, HOST_IPS, new TypeReference<>() {}, _ -> PortDefaults.read(engine));
  }

  public void addTo(Routes routes) {
    routes.add(
        Access.LOCAL,
        "GET",
        Paths.NODE_CONTAINERS,
        exchange -> respond(exchange, containers, "list the containers"));
    routes.add(
        Access.LOCAL,
        "GET",
        Paths.NODE_HOST_IPS,
        exchange -> respond(exchange, hostIps, "read the Engine's default address for ports"));
    containers.addTo(routes);
    hostIps.addTo(routes);
  }

  private void respond(
      Exchange exchange, NodeCall.Document<NodeCall.Nothing, ?> call, String action)
      throws InterruptedException {
    cluster.requireManager(exchange, ClusterAccess.WORKER);
    NodeRecord node = cluster.control().state().nodes().get(exchange.param("id"));
    if (node == null) {
      throw new ApiException(404, "node " + exchange.param("id") + " not found");
    }
    try {
      exchange.respond(200, call.ask(node, NodeCall.Nothing.NOTHING));
    } catch (IOException e) {
      throw new ApiException(
          503, "cannot %s of %s: %s".formatted(action, node.hostname(), e.getMessage()));
    }
  }
}
