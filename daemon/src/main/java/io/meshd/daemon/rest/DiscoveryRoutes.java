package io.meshd.daemon.rest;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import com.google.common.collect.Lists;
import io.meshd.api.Paths;
import io.meshd.api.settings.DiscoverySocket;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.command.RaftProposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.LeaderForwarder;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Caller;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.rest.network.NetworkApi;
import io.meshd.daemon.rest.service.ServiceApi;
import io.meshd.daemon.rest.swarm.NodeRoutes;
import io.meshd.daemon.rest.system.DockerVersion;
import io.meshd.daemon.state.ClusterState;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;

/**
 * {@code /mesh/v1/discovery}, which is all that a {@link DiscoverySocket} serves: the calls of
 * Traefik's swarm provider and of Prometheus' {@code dockerswarm_sd}. None uses the Engine.
 *
 * <p>The leader makes every list and reduces it to the {@link PermittedFields}, so a worker never
 * has more. Without a leader the call fails, and these clients keep what they know.
 */
final class DiscoveryRoutes {
  private static final int MAX_RUNNING = 2;
  private static final int WAIT_SECONDS = 15;

  private final ClusterAccess cluster;

  /** Limits the work that each container can cause here and on the leader. */
  private final LoadingCache<String, Semaphore> turnsOf =
      CacheBuilder.newBuilder()
          .weakValues()
          .build(CacheLoader.from(() -> new Semaphore(MAX_RUNNING, true)));

  DiscoveryRoutes(ClusterAccess cluster) {
    this.cluster = cluster;
  }

  void addTo(Routes routes, ServiceApi services, NodeRoutes nodes, Ids ids) {
    routes.add(Access.LOCAL, "GET", Paths.DISCOVERY + Paths.PING, DiscoveryRoutes::ping);
    routes.add(Access.LOCAL, "GET", Paths.DISCOVERY + Paths.VERSION, DiscoveryRoutes::version);
    addList(routes, Paths.SERVICES, PermittedFields.SERVICE, services.listServices(ids));
    addList(routes, Paths.TASKS, PermittedFields.TASK, services.listTasks());
    addList(routes, Paths.NETWORKS, PermittedFields.NETWORK, NetworkApi::listOfCluster);
    addList(routes, Paths.NODES, PermittedFields.NODE, nodes::list);
    add(
        routes,
        Paths.NODES + "/{id}",
        (exchange, proposer) -> PermittedFields.NODE.of(nodes.inspect(exchange, proposer)));
  }

  private static void ping(Exchange exchange) {
    String body = exchange.method().equals("HEAD") ? "" : "OK";
    exchange.respondRaw(200, "text/plain; charset=utf-8", body.getBytes(StandardCharsets.UTF_8));
  }

  private static void version(Exchange exchange) {
    exchange.respond(
        200,
        Map.of(
            "Version", DockerVersion.WITHOUT_ENGINE,
            "ApiVersion", Paths.API_VERSION,
            "MinAPIVersion", Paths.MIN_API_VERSION,
            "Os", "linux"));
  }

  private void addList(
      Routes routes,
      String path,
      PermittedFields fields,
      BiFunction<Exchange, Proposer, List<?>> list) {
    add(
        routes,
        path,
        (exchange, proposer) -> Lists.transform(list.apply(exchange, proposer), fields::of));
  }

  private void add(Routes routes, String path, BiFunction<Exchange, Proposer, Object> response) {
    ClusterAccess.OnLeader handler =
        (exchange, proposer) -> {
          requireTask(cluster.requestingNode(exchange), proposer.state());
          exchange.respond(200, response.apply(exchange, proposer));
        };
    routes.add(
        Access.LOCAL_AND_NODES, "GET", Paths.DISCOVERY + path, call -> dispatch(call, handler));
  }

  private void dispatch(Exchange exchange, ClusterAccess.OnLeader handler) throws Exception {
    if (exchange.peer() instanceof Caller.Remote) {
      if (!cluster.active()) { // still starting: the sender tries again, or another manager
        throw new ApiException(LeaderForwarder.NOT_LEADER, RaftProposer.NO_LEADER);
      }
      cluster.dispatch(exchange, handler);
      return;
    }
    var _ = exchange.query("filters"); // refuses a malformed query, which cannot be forwarded
    Semaphore turns =
        turnsOf.getUnchecked(
            exchange.peer() instanceof Caller.Unix client ? client.pidNamespace() : "");
    if (!turns.tryAcquire(WAIT_SECONDS, TimeUnit.SECONDS)) {
      throw new ApiException(503, "too many discovery requests of this task wait for a manager");
    }
    try {
      cluster.dispatch(exchange, handler);
    } finally {
      turns.release();
    }
  }

  /** The task must be wanted: a worker could delay the report of its end forever. */
  private void requireTask(String nodeId, ClusterState state) {
    if (!cluster.isManager(nodeId)
        && state.tasks().values().stream()
            .filter(task -> task.nodeId().equals(nodeId))
            .filter(task -> task.wanted() && !task.status().state().terminal())
            .noneMatch(task -> DiscoverySocket.isUsedBy(task.spec()))) {
      throw new ApiException(
          403,
          "worker %s has no task with %s".formatted(state.hostname(nodeId), DiscoverySocket.LABEL));
    }
  }
}
