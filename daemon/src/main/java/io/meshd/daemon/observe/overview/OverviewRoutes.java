package io.meshd.daemon.observe.overview;

import com.fasterxml.jackson.core.type.TypeReference;
import io.meshd.api.HostAndPort;
import io.meshd.api.Json;
import io.meshd.api.Nodes;
import io.meshd.api.Overviews.Event;
import io.meshd.api.Overviews.Reading;
import io.meshd.api.Paths;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.NodeCall;
import io.meshd.daemon.cluster.control.SwarmControl;
import io.meshd.daemon.cluster.control.WhileActive;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * {@code GET /mesh/v1/overview}, answered by any manager. Requests within a second get the same
 * answer, so that the nodes are asked once for any number of viewers.
 */
public final class OverviewRoutes {

  private static final NodeCall<NodeCall.Nothing> CALL =
      NodeCall.of(Access.MANAGERS, "reading", CommandFormat.FIRST);

  /** An answer is reused for a second, and longer with more than 50 nodes. */
  private static final long LEAST_NANOS = 1_000_000_000L;

  private static final long NANOS_PER_NODE = 20_000_000L;

  private final SwarmControl control;
  private final NodeCall.Document<NodeCall.Nothing, Reading> nodes;
  private final WhileActive<Reading> here;
  private final Supplier<List<Event>> events;
  private final Clock clock;
  private final NodePoller<Reading> readings;
  private final Protections protections = new Protections();
  private byte[] last = new byte[0];
  private long validUntilNanos;

  /**
   * @param here this node's own reading
   * @param events of the cluster's records, oldest first
   */
  public OverviewRoutes(
      ClusterAccess cluster, WhileActive<Reading> here, Supplier<List<Event>> events, Clock clock) {
    control = cluster.control();
    nodes = new NodeCall.Document<>(cluster, CALL, new TypeReference<>() {}, _ -> own());
    readings = new NodePoller<>(node -> nodes.ask(node, NodeCall.Nothing.NOTHING));
    this.here = here;
    this.events = events;
    this.clock = clock;
  }

  public void addTo(Routes routes) {
    routes.add(Access.LOCAL, "GET", Paths.OVERVIEW, this::respond);
    nodes.addTo(routes);
  }

  /** Answers with the overview; also used by the dashboard's listener. */
  public void respond(Exchange exchange) throws InterruptedException {
    exchange.respondRaw(200, "application/json", overview());
  }

  private Reading own() {
    return here.find().orElseThrow(() -> new ApiException(503, SwarmControl.NOT_IN_SWARM));
  }

  private synchronized byte[] overview() throws InterruptedException {
    requireManager();
    if (last.length == 0 || System.nanoTime() - validUntilNanos >= 0) {
      ClusterState state = control.state();
      long asked = System.nanoTime();
      ClusterSummary summary =
          new ClusterSummary(state, readings.ask(state, nodes.cluster().nodes()), protections);
      last =
          Json.bytes(
              summary.of(
                  control.localStatus().nodeId(),
                  control.leaderAddress(),
                  RecentEvents.of(events.get(), state),
                  clock.millis()));
      validUntilNanos = asked + Math.max(LEAST_NANOS, state.presentNodes().size() * NANOS_PER_NODE);
    }
    return last;
  }

  private void requireManager() {
    SwarmControl.LocalStatus me = control.localStatus();
    if (!me.localNodeState().equals("active")) {
      throw new ApiException(
          503,
          me.localNodeState().equals("locked")
              ? SwarmControl.LOCKED
              : "This node is not part of a swarm");
    }
    if (!me.manager()) {
      throw new ApiException(
          503,
          "This node is a worker. Only managers have the cluster overview; use one of"
              + " these: "
              + control.state().nodes().values().stream()
                  .filter(NodeRecord::manager)
                  .map(OverviewRoutes::describe)
                  .sorted()
                  .collect(Collectors.joining(", ")));
    }
  }

  /** Such as "n1 (10.99.0.1)", with the address of its page if other hosts can reach that. */
  private static String describe(NodeRecord manager) {
    Nodes.Engine engine = manager.description().engine();
    Map<String, String> labels = engine == null ? null : engine.labels();
    String page = labels == null ? null : labels.get(NodeRecord.PAGE);
    String port = page == null ? null : HostAndPort.split(page).port();
    if (port == null) {
      return "%s (%s)".formatted(manager.hostname(), manager.vtep());
    }
    String host = HostAndPort.bracketed(manager.vtep());
    return "%s (http://%s:%s/)".formatted(manager.hostname(), host, port);
  }
}
