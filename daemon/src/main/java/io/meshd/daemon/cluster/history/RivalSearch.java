package io.meshd.daemon.cluster.history;

import io.meshd.api.Json;
import io.meshd.api.http.HttpAnswer;
import io.meshd.daemon.cluster.control.AgentMessages;
import io.meshd.daemon.cluster.control.ClusterClient;
import io.meshd.daemon.cluster.control.ErrorText;
import io.meshd.daemon.cluster.control.ManagerAddresses;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.cluster.control.RemovedNodeException;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.History;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks for a second cluster while this node follows a leader. It asks the managers that are not
 * ready for their history, because one that leads elsewhere sends no heartbeats here, and those
 * that a manager has other reasons to doubt. A forced cluster no longer lists the old managers as
 * such, so a manager also asks those that have asked it. A sound cluster causes no requests.
 *
 * <p>The node sends its reports and calls to no {@link Rival}.
 */
public final class RivalSearch implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RivalSearch.class);

  /** Parameter of {@link AgentMessages#HISTORY}: true if the caller is a manager. */
  public static final String MANAGER = "manager";

  private static final Duration INTERVAL = Duration.ofSeconds(10);
  private static final Duration LIMIT = Duration.ofSeconds(8);

  /** The response to {@link AgentMessages#HISTORY}; {@code managers}: their control addresses. */
  public record Answer(History history, List<String> managers) {
    public static Answer of(ClusterState state) {
      return new Answer(History.of(state), ManagerAddresses.inState(state));
    }
  }

  private final String nodeId;
  private final Supplier<ClusterState> states;
  private final BooleanSupplier followsLeader;
  private final Predicate<NodeRecord> doubted;
  private final ManagerAddresses managers;
  private final ClusterClient client;
  private final ControlLoop loop =
      new ControlLoop("rival-search", "look for a second cluster", this::search).every(INTERVAL);

  /** IDs of the nodes to ask in the next pass, although this node's state has them as workers. */
  private final Set<String> suspects = ConcurrentHashMap.newKeySet();

  private volatile List<Rival> rivals = List.of();
  private volatile Runnable afterPass = () -> {};

  /**
   * @param doubted selects managers to ask although they are ready
   * @param client one that accepts only managers as servers
   */
  public RivalSearch(
      String nodeId,
      Supplier<ClusterState> states,
      BooleanSupplier followsLeader,
      Predicate<NodeRecord> doubted,
      ManagerAddresses managers,
      ClusterClient client) {
    this.nodeId = nodeId;
    this.states = states;
    this.followsLeader = followsLeader;
    this.doubted = doubted;
    this.managers = managers;
    this.client = client;
  }

  /** {@code listener}: run after each pass, on its thread. */
  public void start(Runnable listener) {
    afterPass = listener;
    loop.start();
  }

  /** Notes that a node has called as a manager. */
  public void askedBy(String id) {
    suspects.add(id);
  }

  /** Those of the last pass that this node has not followed since. */
  public List<Rival> rivals() {
    History own = History.of(states.get());
    return rivals.stream().filter(rival -> !own.contains(rival.history().end())).toList();
  }

  public @Nullable HistoryConflict conflict() {
    List<Rival> now = rivals();
    return now.isEmpty() ? null : now.getFirst().conflict(states.get());
  }

  private void search() throws InterruptedException {
    Set<String> ids = Set.copyOf(suspects);
    suspects.removeAll(ids);
    List<Rival> found = new ArrayList<>();
    if (followsLeader.getAsBoolean()) {
      found.addAll(ask(node -> wasRival(node) || isSuspect(node, ids)));
      // Both sides are current, so neither is behind by more than the terms that are kept.
      History own = History.of(states.get());
      found.removeIf(rival -> isSame(own, rival.history()) || !followsLeader.getAsBoolean());
    }
    if (rivals.isEmpty() && !found.isEmpty()) {
      LOG.warn("{}", found.getFirst().conflict(states.get()).text());
    }
    rivals = List.copyOf(found);
    managers.avoid(found.stream().map(rival -> rival.node().controlAddress()).toList());
    afterPass.run();
  }

  private boolean wasRival(NodeRecord node) {
    return rivals.stream().anyMatch(rival -> rival.node().id().equals(node.id()));
  }

  private boolean isSuspect(NodeRecord node, Set<String> callers) {
    return node.manager()
        ? node.status() != NodeRecord.NodeState.READY || doubted.test(node)
        : callers.contains(node.id());
  }

  private static boolean isSame(History own, History other) {
    return own.terms().isEmpty() || own.contains(other.end()) || other.contains(own.end());
  }

  /** For a manager without a leader: asks all others now, and returns those of another history. */
  public List<Rival> askManagers() throws InterruptedException {
    History own = History.of(states.get());
    return ask(NodeRecord::manager).stream()
        .filter(rival -> own.hasPartedFrom(rival.history()))
        .toList();
  }

  /** Returns all that have a quorum, whatever their history. */
  private List<Rival> ask(Predicate<NodeRecord> which) throws InterruptedException {
    ClusterState state = states.get();
    NodeRecord self = state.nodes().get(nodeId);
    if (self == null || History.of(state).terms().isEmpty()) {
      return List.of();
    }
    String target = AgentMessages.HISTORY + "?" + MANAGER + "=" + self.manager();
    List<NodeRecord> nodes =
        state.nodes().values().stream().filter(n -> !n.id().equals(nodeId)).filter(which).toList();
    List<Rival> answered = new ArrayList<>();
    for (var each : NodeRequests.ask(nodes, LIMIT, node -> ask(node, target))) {
      Rival rival = each.answer();
      if (rival != null) {
        answered.add(rival);
      }
    }
    return answered;
  }

  private Rival ask(NodeRecord node, String target) throws IOException {
    try (ClusterClient.Stream stream = client.stream(node.controlAddress(), target, LIMIT)) {
      HttpAnswer response = stream.answer();
      if (response.status() == 200) {
        Answer answer = Json.MAPPER.readValue(response.body().readAllBytes(), Answer.class);
        if (answer.history.terms().isEmpty()) {
          throw new IOException("its history has no terms");
        }
        return new Rival(node, answer.history, answer.managers);
      }
      String refusal = ErrorText.of(response.status(), response.body());
      if (RemovedNodeException.isSaidBy(response.status(), refusal)) {
        return new Rival(node, History.of(ClusterState.empty()), List.of());
      }
      throw new IOException(refusal);
    }
  }

  @Override
  public void close() {
    loop.close();
  }
}
