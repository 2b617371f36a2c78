package io.meshd.daemon.observe.overview;

import com.fasterxml.jackson.core.type.TypeReference;
import com.google.common.collect.Comparators;
import io.meshd.api.Checkups.Checkup;
import io.meshd.api.Checkups.Finding;
import io.meshd.api.Overviews.Reading;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.NodeCall;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.cluster.control.SwarmControl;
import io.meshd.daemon.cluster.control.WhileActive;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.observe.findings.ClusterFindings;
import io.meshd.daemon.observe.findings.Incidents;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.Times;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Polls the nodes and makes the list of findings, whenever somebody reads it. A manager that does
 * not lead takes the leader's list, so that all show the same.
 */
public final class ClusterWatch {
  private static final NodeCall<NodeCall.Nothing> READING = NodeCall.of(Access.MANAGERS, "reading");
  private static final NodeCall<NodeCall.Nothing> FINDINGS =
      NodeCall.of(Access.MANAGERS, "findings");

  /** Within the dashboard's own limit, together with this manager's poll. */
  private static final Duration LEADER_LIMIT = Duration.ofSeconds(5);

  /** A poll is reused for a second, and longer with more than 50 nodes. */
  private static final long LEAST_NANOS = 1_000_000_000L;

  private static final long NANOS_PER_NODE = 20_000_000L;

  private final SwarmControl control;
  private final NodeCall.Document<NodeCall.Nothing, Reading> nodes;
  private final NodeCall.Document<NodeCall.Nothing, Checkup> leader;
  private final NodePoller<Reading> poller;
  private final WhileActive<ClusterState> live;
  private final Incidents incidents;
  private final Clock clock;

  /** When this manager last knew a leader. */
  private volatile Instant led = Instant.EPOCH;

  private @Nullable ClusterView last;
  private long validUntilNanos;

  /**
   * @param here this node's own reading
   * @param live the state as gossip corrects it
   */
  public ClusterWatch(
      ClusterAccess cluster,
      NodeRequests.Question<NodeCall.Nothing, Reading> here,
      WhileActive<ClusterState> live,
      Incidents incidents) {
    control = cluster.control();
    clock = cluster.clock();
    nodes = new NodeCall.Document<>(cluster, READING, new TypeReference<>() {}, here);
    leader = new NodeCall.Document<>(cluster, FINDINGS, new TypeReference<>() {}, _ -> asLeader());
    poller = new NodePoller<>(node -> nodes.ask(node, NodeCall.Nothing.NOTHING));
    this.live = live;
    this.incidents = incidents;
  }

  public void addTo(Routes routes) {
    nodes.addTo(routes);
    leader.addTo(routes);
  }

  /** To be called every few seconds: it dates the state, should the leader be lost. */
  public void noteLeader() {
    if (control.leaderAddress() != null) {
      led = clock.instant();
    }
  }

  /** The list without the checks that have passed. */
  public List<Finding> findings() throws InterruptedException {
    return view().findings();
  }

  /** A new list for doctor, with the checks that have passed. */
  public synchronized List<Finding> examine() throws InterruptedException {
    last = null;
    return view().checks();
  }

  private Checkup asLeader() throws InterruptedException {
    if (control.proposer() == null) {
      throw new ApiException(503, "this node is not the leader");
    }
    return new Checkup(List.of(), findings());
  }

  /** The same object as long as it is reused. */
  synchronized ClusterView view() throws InterruptedException {
    ClusterView view = last;
    if (view == null || System.nanoTime() - validUntilNanos >= 0) {
      long asked = System.nanoTime();
      view = poll();
      last = view;
      int size = view.state().presentNodes().size();
      validUntilNanos = asked + Math.max(LEAST_NANOS, size * NANOS_PER_NODE);
    }
    return view;
  }

  private ClusterView poll() throws InterruptedException {
    Map<String, LastReading<Reading>> readings =
        poller.ask(control.state(), nodes.cluster().nodes());
    Map<String, Reading> current = new HashMap<>();
    readings.forEach(
        (id, one) -> {
          if (one.reading() != null && one.silent() == null) {
            current.put(id, one.reading());
          }
        });
    ClusterState state = control.state();
    String self = state.hostname(control.localStatus().nodeId());
    Instant now = clock.instant();
    ClusterFindings findings = new ClusterFindings(self, state, current, poller.failures(), now);
    String address = control.leaderAddress();
    if (address == null) {
      ClusterState corrected = live.find().orElse(state);
      long age = Math.max(0, Duration.between(lastCurrent(state), now).toMillis());
      return new ClusterView(state, corrected, readings, findings.withoutLeader(corrected), age);
    }
    led = now;
    List<Finding> list =
        control.proposer() == null ? askLeader(state, address, findings) : own(findings);
    return new ClusterView(state, state, readings, list, null);
  }

  private List<Finding> own(ClusterFindings findings) {
    return findings.withLeader(control.schedulingProblems(), incidents);
  }

  /** If the leader does not respond, returns this manager's own list, which says so. */
  private List<Finding> askLeader(ClusterState state, String address, ClusterFindings findings)
      throws InterruptedException {
    for (NodeRecord node : state.nodes().values()) {
      if (node.controlAddress().equals(address)
          && node.manager()
          && node.up()
          && !node.id().equals(control.localStatus().nodeId())) {
        try {
          return leader.ask(node, NodeCall.Nothing.NOTHING, LEADER_LIMIT).findings();
        } catch (IOException e) {
          Map<String, Throwable> failures = new HashMap<>(findings.failures());
          failures.putIfAbsent(node.id(), e);
          return own(
              new ClusterFindings(
                  findings.self(), state, findings.readings(), failures, findings.now()));
        }
      }
    }
    return own(findings);
  }

  /** A manager that has had no leader since its start knows only the state's last change. */
  private Instant lastCurrent(ClusterState state) {
    return Stream.of(
            state.nodes().values().stream().map(NodeRecord::updatedAt),
            state.services().values().stream().map(ServiceRecord::updatedAt),
            state.tasks().values().stream().map(TaskRecord::updatedAt))
        .flatMap(times -> times)
        .map(time -> Times.parse(time, Instant.EPOCH))
        .reduce(led, Comparators::max);
  }
}
