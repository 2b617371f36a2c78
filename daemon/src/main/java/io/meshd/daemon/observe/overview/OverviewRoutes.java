package io.meshd.daemon.observe.overview;

import io.meshd.api.HostAndPort;
import io.meshd.api.Json;
import io.meshd.api.Nodes;
import io.meshd.api.Overviews.Event;
import io.meshd.api.Paths;
import io.meshd.daemon.cluster.control.SwarmControl;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.state.NodeRecord;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * {@code GET /mesh/v1/overview}, answered by any manager. Requests within a second get the same
 * answer, so that the nodes are asked once for any number of viewers.
 */
public final class OverviewRoutes {
  private final SwarmControl control;
  private final ClusterWatch watch;
  private final Supplier<List<Event>> events;
  private final Clock clock;
  private final Protections protections = new Protections();
  private @Nullable ClusterView shown;
  private byte[] last = new byte[0];

  /** {@code events}: of the cluster's records, oldest first. */
  public OverviewRoutes(
      SwarmControl control, ClusterWatch watch, Supplier<List<Event>> events, Clock clock) {
    this.control = control;
    this.watch = watch;
    this.events = events;
    this.clock = clock;
  }

  public void addTo(Routes routes) {
    routes.add(Access.LOCAL, "GET", Paths.OVERVIEW, this::respond);
  }

  /** Answers with the overview; also used by the dashboard's listener. */
  public void respond(Exchange exchange) throws InterruptedException {
    exchange.respondRaw(200, "application/json", overview());
  }

  @SuppressWarnings("ReferenceEquality") // the watch reuses its view
  private synchronized byte[] overview() throws InterruptedException {
    requireManager();
    ClusterView view = watch.view();
    if (view != shown) {
      ClusterSummary summary = new ClusterSummary(view, protections);
      last =
          Json.bytes(
              summary.of(
                  control.localStatus().nodeId(),
                  control.leaderAddress(),
                  RecentEvents.of(events.get(), view.state()),
                  clock.millis()));
      shown = view;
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
