package io.meshd.daemon.cluster.control;

import io.meshd.api.FixedText;
import io.meshd.daemon.cluster.control.NodeLiveness.GossipStatus;
import io.meshd.daemon.cluster.control.NodeLiveness.Port;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeCondition;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.daemon.state.SwarmSettings;
import io.meshd.dataplane.RoundTrip;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The leader's rule for the status of nodes, from their calls and from gossip. It has two speeds. A
 * node is {@link NodeRecord#silent} after seconds, and traffic avoids it. It is DOWN, and loses its
 * tasks, after three heartbeat periods, as in Swarm. The first match counts:
 *
 * <pre>
 *   it has left                                       DOWN, for good
 *   its daemon has announced its stop                 DISCONNECTED for the grace period; for
 *                                                     longer when a successor follows
 *   it called within the grace period, and gossip
 *   has not declared it dead                          READY; UNKNOWN and impaired once it has said
 *                                                     for that period that it cannot start tasks
 *   a manager with autolock that only gossips         UNKNOWN and impaired
 *   no call, or dead in gossip, for three periods     DOWN
 *   dead in gossip                                    UNKNOWN and silent
 *   alive in gossip                                   unchanged
 *   no call within the grace period                   UNKNOWN and silent
 * </pre>
 *
 * A node calls at least once per second ({@link Heartbeat}). One that has yet to call this leader,
 * or to start after its join, has more time, and so has one behind a slow link. A leader that loses
 * all other nodes together is more likely cut off itself, and waits {@value #ISOLATION_FACTOR}
 * times as long. One that has lost gossip with most calling nodes ({@link GossipLoss}) judges them
 * by their calls. In both cases another manager should lead ({@link #reasonToResign}).
 *
 * <p>A node that was dead in gossip counts as dead until others can reach it ({@link
 * ReachEvidence}). If the leader has gossip with no node and only one calls, nobody can tell whose
 * gossip port is blocked. That node is judged by its calls for as long as its control port answers.
 *
 * <p>A DISCONNECTED node, the leader too, is READY only a second after gossip found it again: other
 * nodes may get the new state before gossip's news and would take the node for dead.
 *
 * <p>Times are those of {@link System#nanoTime}. Thread-safe.
 */
final class LivenessRule {
  /** Time for one daemon to stop (3 s at most) and the next to start on a busy machine. */
  private static final long REPLACEMENT = Duration.ofSeconds(30).toNanos();

  /** A successor never calls sooner after an announced stop; earlier calls are the old daemon's. */
  static final Duration MIN_PAUSE = Duration.ofSeconds(1);

  /**
   * The number of grace periods that a node has for its first call: to a new leader, since nodes
   * look for a leader that does not answer every 4 s and then need a TLS handshake, and after it
   * joined, since it starts its networking first.
   */
  private static final int SEARCH_GRACES = 5;

  /** Missed heartbeats until a node is down (swarmkit manager/dispatcher). */
  private static final int PERIODS = 3;

  private static final int ISOLATION_FACTOR = 6;

  /** Grace periods until a leader with a blocked port resigns: before nodes are down by default. */
  private static final int RESIGN_GRACES = 4;

  /** Grace periods after its stop until a manager with autolock that gossips counts as locked. */
  private static final int LOCKED_GRACES = 3;

  /** Keeps multiples of any period from overflowing. */
  private static final long LONGEST_PERIOD = Duration.ofDays(3650).toNanos();

  /** The status that a node should have. */
  record Verdict(String nodeId, NodeState status, @Nullable String message) {
    static Verdict of(String nodeId, NodeCondition condition, Object... detail) {
      return new Verdict(nodeId, condition.state(), condition.text(detail));
    }

    boolean isSilent() {
      return NodeCondition.SILENT.matches(message);
    }
  }

  /** A port that the leader should try, to pass a response to {@link #answered}. */
  record Probe(String nodeId, Port port) {}

  /**
   * An announced stop of a node's daemon.
   *
   * @param returned whether the successor has called. Gossip may have taken the node for dead
   *     meanwhile, and learns of the successor last
   */
  private record Pause(long since, long until, boolean returned) {}

  /** Why a node cannot start tasks, and when it first and last gave a reason. */
  private record Impairment(String reason, long first, long last) {}

  /** What the leader knows about one node. */
  private static final class Signs {
    @Nullable Long lastCall;

    /** The first call after the last break. */
    long callingSince;

    /** Null until this leader has checked the node. */
    @Nullable ReachEvidence reach;

    /** The last time that it gossiped as a locked manager. */
    @Nullable Long lastLocked;

    /** Whether it has not called since it joined. */
    boolean starting;

    boolean departed;
    @Nullable Pause pause;
    @Nullable Impairment impairment;
    GossipStatus gossip = GossipStatus.UNKNOWN;
    long gossipSince;
  }

  private final String self;
  private final long grace;
  private final GossipLoss gossipLoss;
  private final Map<String, Signs> signs = new HashMap<>();

  /** Since when this node has led and run without a break. */
  private long since;

  /** Silence before this time takes no node down. */
  private long countedSince;

  /** Whether a node is not down only because the leader suspects itself. */
  private boolean holding;

  private Function<String, RoundTrip> roundTrips = _ -> RoundTrip.NONE;

  /**
   * @param self the leader's ID
   * @param grace silence after which traffic avoids a node that gossip suspects
   */
  LivenessRule(String self, Duration grace) {
    this.self = self;
    this.grace = grace.toNanos();
    this.gossipLoss = new GossipLoss(RESIGN_GRACES * this.grace);
  }

  /** Sets the source of the round trip to a node, by its ID. */
  synchronized void useRoundTrips(Function<String, RoundTrip> source) {
    roundTrips = source;
  }

  private Signs of(String nodeId) {
    return signs.computeIfAbsent(nodeId, _ -> new Signs());
  }

  /** Gives every node its whole time anew: this node has become the leader, or was suspended. */
  synchronized void begin(long now) {
    since = now;
    countedSince = now;
    for (Signs node : signs.values()) {
      node.gossipSince = now;
      node.reach = null;
    }
  }

  synchronized void joined(String nodeId, long now) {
    heard(nodeId, now);
    of(nodeId).starting = true;
  }

  /** Records any call. */
  synchronized void heard(String nodeId, long now) {
    Signs node = of(nodeId);
    node.starting = false;
    if (!calledWithin(node, grace, now)) {
      node.callingSince = now;
    }
    node.lastCall = now;
  }

  /** The probes whose responses may change a node's status, as of the last {@link #check}. */
  synchronized List<Probe> probes(long now) {
    boolean alone = hasNoGossip();
    List<Probe> due = new ArrayList<>();
    signs.forEach(
        (id, node) -> {
          ReachEvidence reach = node.reach;
          if (reach != null && reach.needsPing()) {
            due.add(new Probe(id, Port.GOSSIP));
          }
          if (reach != null
              && alone
              && node.gossip != GossipStatus.UNKNOWN
              && hasCalledFor(node, grace, now)
              && reach.needsControlProbe(now)) {
            due.add(new Probe(id, Port.CONTROL));
          }
        });
    return due;
  }

  synchronized void answered(Probe probe, long now) {
    ReachEvidence reach = of(probe.nodeId).reach;
    if (reach != null) {
      reach.answered(probe.port, now);
    }
  }

  private boolean hasNoGossip() {
    return signs.values().stream().noneMatch(node -> node.gossip == GossipStatus.ALIVE);
  }

  /** Records a watch or heartbeat, which a daemon that has announced its stop never sends. */
  synchronized void returned(String nodeId, long now) {
    Signs node = of(nodeId);
    Pause pause = node.pause;
    if (pause != null && !pause.returned && now - pause.since > MIN_PAUSE.toNanos()) {
      node.pause = new Pause(pause.since, now + REPLACEMENT, true);
    }
    heard(nodeId, now);
  }

  /** Records why a node cannot start tasks; empty if it can. */
  synchronized void setImpairment(String nodeId, String reason, long now) {
    Signs node = of(nodeId);
    long first = node.impairment == null ? now : node.impairment.first;
    node.impairment = reason.isEmpty() ? null : new Impairment(reason, first, now);
  }

  synchronized void left(String nodeId) {
    of(nodeId).departed = true;
  }

  /** {@code successorFollows}: another daemon takes the place of the one that stops. */
  synchronized void paused(String nodeId, boolean successorFollows, long now) {
    of(nodeId).pause = new Pause(now, now + (successorFollows ? REPLACEMENT : grace), false);
  }

  /** For a follower, which runs no {@link #check} that would drop the removed nodes. */
  synchronized void forgetSilent(long now) {
    signs
        .values()
        .removeIf(
            node ->
                !calledWithin(node, REPLACEMENT, now)
                    && (node.pause == null || now - node.pause.until > 0));
  }

  /** Returns the changes of status that are due. */
  synchronized List<Verdict> check(
      ClusterState state, Function<String, GossipStatus> gossip, long now) {
    signs.keySet().retainAll(state.nodes().keySet());
    Map<String, Long> calling = new HashMap<>();
    signs.forEach(
        (id, node) -> {
          if (node.lastCall != null && calledWithin(node, grace, now)) {
            calling.put(id, node.lastCall);
          }
        });
    followGossip(state, gossip, calling, now);
    long period = Math.min(SwarmSettings.of(state).heartbeatPeriod().toNanos(), LONGEST_PERIOD);
    long limit = Math.max(PERIODS * period, grace);
    boolean isolated = isIsolated(state, limit, now);
    if (holding && !isolated) {
      // The leader's link is back, and the other nodes need their time to call again.
      countedSince = now;
      holding = false;
    }
    List<Verdict> changes = new ArrayList<>();
    for (NodeRecord node : state.nodes().values()) {
      Verdict verdict =
          node.id().equals(self)
              ? judgeSelf(node, state, now)
              : judge(node, state, limit, isolated, now);
      if (verdict.status != node.status()
          || ((verdict.status == NodeState.UNKNOWN || verdict.status == NodeState.DOWN)
              && !Objects.equals(verdict.message, node.statusMessage()))) {
        changes.add(verdict);
      }
    }
    return changes;
  }

  /** Sets the gossip status by which each node is judged. */
  private void followGossip(
      ClusterState state,
      Function<String, GossipStatus> gossip,
      Map<String, Long> calling,
      long now) {
    Map<String, GossipStatus> proven = new HashMap<>();
    for (NodeRecord record : state.nodes().values()) {
      proven.put(record.id(), reach(record).update(gossip.apply(record.id()), now));
    }
    Function<String, GossipStatus> statusOf = id -> proven.getOrDefault(id, GossipStatus.UNKNOWN);
    boolean distrusted = gossipLoss.update(calling, statusOf, now);
    boolean noWitness = calling.size() == 1 && hasNoGossip();
    for (NodeRecord record : state.nodes().values()) {
      Signs node = of(record.id());
      GossipStatus status = statusOf.apply(record.id());
      if (status == GossipStatus.DEAD
          && calling.containsKey(record.id())
          && !lacksAddress(node)
          && (distrusted || (noWitness && reach(record).controlAnswers(now)))) {
        status = GossipStatus.SUSPECT;
      }
      if (status != node.gossip) {
        node.gossip = status;
        node.gossipSince = now;
      }
    }
  }

  private ReachEvidence reach(NodeRecord record) {
    Signs node = of(record.id());
    if (node.reach == null) {
      node.reach = new ReachEvidence(grace, isDownWithoutGossip(record));
    }
    return node.reach;
  }

  private static boolean isDownWithoutGossip(NodeRecord record) {
    return record.is(NodeCondition.NO_GOSSIP) || record.is(NodeCondition.NO_ADDRESS);
  }

  private static boolean lacksAddress(Signs node) {
    return node.impairment != null && FixedText.ADDRESS_GONE.matches(node.impairment.reason);
  }

  /** For a node that is down although it calls. */
  private static Verdict withoutGossip(String id, @Nullable Impairment impairment) {
    String address = impairment == null ? null : FixedText.ADDRESS_GONE.detailOf(impairment.reason);
    return address == null
        ? Verdict.of(id, NodeCondition.NO_GOSSIP)
        : Verdict.of(id, NodeCondition.NO_ADDRESS, address);
  }

  /**
   * Whether a manager has said for the grace period that it cannot store or apply the Raft log. It
   * still answers the leader's empty appends then. A lost address says nothing about the log: it
   * may be only that of the data path.
   */
  synchronized boolean cannotVote(String nodeId) {
    Signs node = of(nodeId);
    return node.impairment != null && hasLasted(node.impairment) && !lacksAddress(node);
  }

  /** During an election every manager is impaired for a moment. */
  private boolean hasLasted(Impairment impairment) {
    return impairment.last - later(since, impairment.first) >= grace;
  }

  /**
   * Why another manager should lead, or empty. Raft notices neither fault, because the leader's own
   * connections work.
   */
  synchronized String reasonToResign(ClusterState state, long now) {
    if (state.nodes().values().stream().noneMatch(this::mayTakeOver)) {
      return "";
    }
    long lastCall = since;
    for (Signs node : signs.values()) {
      lastCall = later(lastCall, node.lastCall);
    }
    if (now - lastCall > (lastCall == since ? 2 * SEARCH_GRACES - 1 : RESIGN_GRACES) * grace) {
      return "no node reaches this manager's control port (TCP 2377)";
    }
    return gossipLoss.takeLasting()
        ? "most nodes do not respond to this manager's gossip (TCP and UDP 7946)"
        : "";
  }

  private boolean mayTakeOver(NodeRecord record) {
    return record.manager()
        && !record.id().equals(self)
        && record.status() == NodeState.READY
        && !of(record.id()).starting;
  }

  /** Whether gossip and calls agree that every node is there or gone, and have lately. */
  synchronized boolean isCalm(ClusterState state, long now) {
    return state.nodes().values().stream()
        .filter(node -> !node.gone() || calledWithin(of(node.id()), grace, now))
        .allMatch(
            node ->
                node.status() == NodeState.READY
                    && (node.id().equals(self)
                        || (of(node.id()).gossip == GossipStatus.ALIVE
                            && calledWithin(of(node.id()), grace / 2, now))));
  }

  /** Whether at least two other nodes are expected to call, and none does. */
  private boolean isIsolated(ClusterState state, long limit, long now) {
    int lost = 0;
    for (NodeRecord record : state.nodes().values()) {
      Signs node = of(record.id());
      if (!record.id().equals(self) && calledWithin(node, limit / 2, now)) {
        return false;
      }
      if (!record.id().equals(self) && record.status() != NodeState.DOWN && !hasStopped(node)) {
        lost++;
      }
    }
    return lost >= 2;
  }

  private Verdict judgeSelf(NodeRecord record, ClusterState state, long now) {
    boolean known =
        record.status() != NodeState.DISCONNECTED
            || state.nodes().size() == 1
            || now - since > grace
            || signs.values().stream().anyMatch(node -> isKnownAlive(node, now));
    return new Verdict(self, known ? NodeState.READY : NodeState.DISCONNECTED, null);
  }

  private Verdict judge(
      NodeRecord record, ClusterState state, long limit, boolean isolated, long now) {
    String id = record.id();
    Signs node = of(id);
    boolean alive = node.gossip == GossipStatus.ALIVE;
    boolean dead = node.gossip == GossipStatus.DEAD;
    boolean calling = calledWithin(node, grace, now);
    Verdict unchanged = new Verdict(id, record.status(), record.statusMessage());
    if (node.departed) {
      return Verdict.of(id, NodeCondition.LEFT);
    }
    if (node.pause != null
        && now - node.pause.until <= 0
        && !(alive && mayBeLocked(record, state) && now - node.pause.since > LOCKED_GRACES * grace)
        && (!node.pause.returned || ((dead || node.gossip == GossipStatus.SUSPECT) && calling))) {
      return new Verdict(id, NodeState.DISCONNECTED, null);
    }
    if (calling && !dead) {
      Impairment impairment = node.impairment;
      if (impairment != null && (record.impaired() || hasLasted(impairment))) {
        return Verdict.of(id, NodeCondition.IMPAIRED, impairment.reason);
      }
      boolean early =
          alive && record.status() == NodeState.DISCONNECTED && !isKnownAlive(node, now);
      return early ? unchanged : new Verdict(id, NodeState.READY, null);
    }
    long silence = now - later(since, node.lastCall);
    if (record.status() == NodeState.DOWN) {
      if (hasCalledFor(node, limit, now)) {
        return withoutGossip(id, node.impairment);
      }
      if (record.is(NodeCondition.FAILED)
          && alive
          && !hasStopped(node)
          && !mayBeLocked(record, state)
          && now - node.gossipSince > 2 * limit) {
        return Verdict.of(id, NodeCondition.NO_CONTROL); // it is not gone, and may serve
      }
      // The reason changes only after a while: each change restarts the time until the node is
      // lost.
      boolean outdated =
          (record.is(NodeCondition.NO_CONTROL) && !alive && now - node.gossipSince > limit)
              || (isDownWithoutGossip(record) && silence > limit);
      return outdated ? Verdict.of(id, NodeCondition.FAILED) : unchanged;
    }
    if (alive && mayBeLocked(record, state)) {
      node.lastLocked = now;
      // The calls of a manager that is cut off from the leader come by a detour, and less often.
      long patience = node.impairment == null ? grace : limit;
      return silence > patience ? Verdict.of(id, NodeCondition.LOCKED) : unchanged;
    }
    boolean searching = node.starting || later(since, node.lastCall) == since;
    // Swarm's new leader, too, gives each node twice the time for its first call.
    long allowed =
        searching && (alive || node.gossip == GossipStatus.UNKNOWN)
            ? 2 * Math.max(limit, SEARCH_GRACES * grace)
            : limit;
    allowed += roundTrips.apply(id).extend(Duration.ZERO, ClusterClient.REQUEST_TRIPS).toNanos();
    long failing = now - failingSince(node, now);
    if (failing > (isolated ? Math.max(allowed, ISOLATION_FACTOR * limit) : allowed)) {
      NodeCondition why =
          alive && !hasStopped(node) ? NodeCondition.NO_CONTROL : NodeCondition.FAILED;
      return calling ? withoutGossip(id, node.impairment) : Verdict.of(id, why);
    }
    holding |= failing > allowed;
    boolean unheard = searching && node.gossip == GossipStatus.UNKNOWN;
    boolean silent =
        dead
            || ((!alive || hasStopped(node))
                && silence > (unheard ? SEARCH_GRACES * grace : grace));
    return silent ? Verdict.of(id, NodeCondition.SILENT) : unchanged;
  }

  /** The node's last sign of life, or its death in gossip if that came first. */
  private long failingSince(Signs node, long now) {
    long lastSign = later(later(countedSince, node.lastCall), node.lastLocked);
    long death = node.gossip == GossipStatus.DEAD ? later(countedSince, node.gossipSince) : now;
    return death - lastSign < 0 ? death : lastSign;
  }

  /** A locked manager has no certificate to call with. */
  private static boolean mayBeLocked(NodeRecord record, ClusterState state) {
    ClusterRecord cluster = state.cluster();
    return record.manager() && cluster != null && cluster.unlockKey() != null;
  }

  private static boolean hasStopped(Signs node) {
    return node.pause != null && !node.pause.returned;
  }

  private static boolean calledWithin(Signs node, long time, long now) {
    return node.lastCall != null && now - node.lastCall <= time;
  }

  private boolean hasCalledFor(Signs node, long time, long now) {
    return calledWithin(node, grace, now) && now - node.callingSince > time;
  }

  /** Whether gossip has had the time to tell every other node that this one is alive. */
  private boolean isKnownAlive(Signs node, long now) {
    return node.gossip == GossipStatus.ALIVE && now - node.gossipSince >= grace / 3;
  }

  private static long later(long time, @Nullable Long other) {
    return other == null || other - time < 0 ? time : other;
  }
}
