package io.meshd.daemon.control;

import io.meshd.daemon.command.Proposer;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Command;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.daemon.state.Outcome;
import io.meshd.dataplane.sys.AlignedSleep;
import io.meshd.dataplane.sys.Supervisor;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides on the leader whether a node is READY, DOWN or DISCONNECTED. The first match counts:
 *
 * <pre>
 *   the node has left                        -> DOWN, for good
 *   its daemon has announced its stop        -> DISCONNECTED for the grace period, then DOWN;
 *                                               for longer when a successor follows at once
 *   the successor calls, and gossip has
 *   not seen it yet                          -> DISCONNECTED, for a limited time
 *   gossip: alive                            -> READY
 *   gossip: dead                             -> DOWN
 *
 * and while gossip does not know the node, or only suspects it:
 *   it called within the grace period        -> READY
 *   silent for longer than that              -> DOWN
 *   no call to this leader yet, or none
 *   since it joined, and five grace periods
 *   have not passed                          -> unchanged
 * </pre>
 *
 * So a node that both gossip and its missing calls report is down sooner than by gossip alone,
 * while lost packets or slow calls alone take no node down. Every call of a node counts; a node
 * calls at least once per second ({@link Heartbeat}). The leader itself is READY. A DISCONNECTED
 * node, the leader too, is READY only a second after gossip found it again: other nodes may get the
 * new state before gossip's news and would take the node for dead. When this process was suspended,
 * the grace period begins anew for every node, as it was the leader that was away.
 */
public final class NodeLiveness implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeLiveness.class);

  /** Time for one daemon to stop (3 s at most) and the next to start on a busy machine. */
  private static final Duration REPLACEMENT = Duration.ofSeconds(30);

  /** A successor never calls sooner after an announced stop; earlier calls are the old daemon's. */
  static final Duration MIN_PAUSE = Duration.ofSeconds(1);

  /**
   * The number of grace periods that a node has for its first call: to a new leader, since nodes
   * look for a leader that does not answer every 4 s and then need a TLS handshake, and after it
   * joined, since it starts its networking first.
   */
  private static final int SEARCH_GRACES = 5;

  /** A node's status according to gossip. */
  public enum GossipStatus {
    /** Gossip does not know the node. */
    UNKNOWN,
    ALIVE,
    SUSPECT,
    DEAD
  }

  private final String self;
  private final Supplier<@Nullable Proposer> proposer;
  private final long graceNanos;
  private final long tickMillis;
  private final Map<String, Long> lastCalls = new ConcurrentHashMap<>();
  private final Set<String> departed = ConcurrentHashMap.newKeySet();

  /** Nodes that have not called since they joined. */
  private final Set<String> starting = ConcurrentHashMap.newKeySet();

  private final Map<String, Pause> paused = new ConcurrentHashMap<>();

  /** Since when gossip has reported each node alive without a break. Only for the own thread. */
  private final Map<String, Long> aliveSince = new HashMap<>();

  /**
   * An announced stop of a node's daemon; times by {@link System#nanoTime}.
   *
   * @param returned whether the successor has called. Gossip may have taken the node for dead
   *     meanwhile, and learns of the successor last
   */
  private record Pause(long since, long until, boolean returned) {}

  private volatile Function<String, GossipStatus> gossip = id -> GossipStatus.UNKNOWN;
  private long since;
  private long lastCheck;
  private boolean wasLeading;

  /** The nodes that the last check found. */
  private Map<String, NodeRecord> nodes = Map.of();

  /** Whether nothing can change before the next but one tick, except by a call that wakes. */
  private boolean calm;

  private boolean woken;
  private boolean closed;

  /**
   * @param self this node's ID
   * @param proposer null while this node does not lead
   * @param grace silence after which a node is down, 3 s
   */
  public NodeLiveness(String self, Supplier<@Nullable Proposer> proposer, Duration grace) {
    this.self = self;
    this.proposer = proposer;
    this.graceNanos = grace.toNanos();
    this.tickMillis = Math.max(10, grace.toMillis() / 6);
  }

  /**
   * Sets the source of gossip's view of the nodes.
   *
   * @param status by node ID
   */
  public void useGossip(Function<String, GossipStatus> status) {
    gossip = status;
  }

  public void start() {
    // A virtual thread would be woken by way of the JDK's timer and carrier threads.
    Thread.ofPlatform().daemon().name("node-liveness").start(Supervisor.restarting(this::run));
  }

  /** Begins to check the nodes at once; to be called when this manager has become the leader. */
  public void lead() {
    wake();
  }

  /** Records that a node has joined. It is READY, and has time to start. */
  void joined(String nodeId) {
    heard(nodeId);
    starting.add(nodeId);
  }

  /** Records a call of a node. */
  void heard(String nodeId) {
    starting.remove(nodeId);
    lastCalls.put(nodeId, System.nanoTime());
    Proposer leading = proposer.get();
    NodeRecord node = leading == null ? null : leading.state().nodes().get(nodeId);
    if (node != null && node.status() != NodeState.READY) {
      wake();
    }
  }

  /** Records that a node leaves: it is DOWN at once and for good, whatever reports arrive later. */
  void left(String nodeId) {
    departed.add(nodeId);
    wake();
  }

  /**
   * Records that a node's daemon stops while its tasks run on: they keep their connections and get
   * no new ones.
   *
   * @param followed another daemon takes its place at once, and connections wait for it
   */
  void paused(String nodeId, boolean followed) {
    long now = System.nanoTime();
    long until = now + (followed ? REPLACEMENT.toNanos() : graceNanos);
    paused.put(nodeId, new Pause(now, until, false));
    wake();
  }

  /**
   * Records a node's watch or heartbeat, which a daemon that has announced its stop never sends.
   */
  void returned(String nodeId) {
    Pause pause = paused.get(nodeId);
    long now = System.nanoTime();
    if (pause != null && !pause.returned && now - pause.since > MIN_PAUSE.toNanos()) {
      paused.replace(nodeId, pause, new Pause(pause.since, now + REPLACEMENT.toNanos(), true));
    }
    heard(nodeId);
  }

  private synchronized void wake() {
    woken = true;
    notifyAll();
  }

  private void run() {
    try {
      while (nextTick()) {
        Proposer leading = proposer.get();
        if (leading == null) {
          wasLeading = false;
          calm = true;
        } else {
          check(leading, System.nanoTime());
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized boolean nextTick() throws InterruptedException {
    if (!woken && !closed) {
      Duration tick = Duration.ofMillis(calm ? 2 * tickMillis : tickMillis);
      // Rounds up to milliseconds; waking just before the tick would mean to wake twice.
      TimeUnit.NANOSECONDS.timedWait(this, AlignedSleep.untilTick(tick).toNanos());
    }
    woken = false;
    return !closed;
  }

  @SuppressWarnings("ReferenceEquality") // versions share unchanged maps
  private void check(Proposer leading, long now) {
    boolean suspended = now - lastCheck > Math.max(graceNanos / 2, 5 * tickMillis * 1_000_000);
    if (!wasLeading || suspended) {
      since = now;
      aliveSince.clear(); // gossip was not followed meanwhile
    }
    wasLeading = true;
    lastCheck = now;
    ClusterState state = leading.state();
    if (state.nodes() != nodes) {
      nodes = state.nodes();
      lastCalls.keySet().retainAll(nodes.keySet());
      departed.retainAll(nodes.keySet());
      starting.retainAll(nodes.keySet());
      paused.keySet().retainAll(nodes.keySet());
      aliveSince.keySet().retainAll(nodes.keySet());
    }
    for (String id : state.nodes().keySet()) {
      if (gossip.apply(id) == GossipStatus.ALIVE) {
        aliveSince.putIfAbsent(id, now);
      } else {
        aliveSince.remove(id);
      }
    }
    calm = state.nodes().values().stream().allMatch(node -> isCalm(node, now));
    for (NodeRecord node : state.nodes().values()) {
      NodeState judged = judge(node, state.nodes().size(), now);
      if (judged != node.status()) {
        Outcome outcome =
            leading.propose(
                new Command.SetNodeStatus(
                    Instant.now().toString(),
                    node.id(),
                    judged,
                    judged == NodeState.DOWN ? "heartbeat failure" : null));
        LOG.info("node {} is {}: {}", node.hostname(), judged, outcome);
      }
    }
  }

  /** Whether gossip and calls agree that the node is there, and have lately. */
  private boolean isCalm(NodeRecord node, long now) {
    Long last = lastCalls.get(node.id());
    return node.status() == NodeState.READY
        && (node.id().equals(self)
            || (gossip.apply(node.id()) == GossipStatus.ALIVE
                && last != null
                && now - last <= graceNanos / 2));
  }

  /** {@code nodes}: the number of nodes in the cluster. */
  private NodeState judge(NodeRecord node, int nodes, long now) {
    if (node.id().equals(self)) {
      return node.status() != NodeState.DISCONNECTED || othersKnowSelf(nodes, now)
          ? NodeState.READY
          : NodeState.DISCONNECTED;
    }
    Pause pause = paused.get(node.id());
    boolean returned = pause != null && pause.returned;
    GossipStatus status = gossip.apply(node.id());
    Long last = lastCalls.get(node.id());
    boolean calling = last != null && now - last <= graceNanos && !departed.contains(node.id());
    if (pause != null
        && now - pause.until <= 0
        && !departed.contains(node.id())
        && (!returned
            || ((status == GossipStatus.DEAD || status == GossipStatus.SUSPECT) && calling))) {
      return NodeState.DISCONNECTED;
    }
    if (status == GossipStatus.DEAD) {
      return NodeState.DOWN;
    }
    if (status == GossipStatus.ALIVE
        && (pause == null || returned)
        && !departed.contains(node.id())) {
      return node.status() != NodeState.DISCONNECTED || knownAlive(node.id(), now)
          ? NodeState.READY
          : NodeState.DISCONNECTED;
    }
    if (calling) {
      return NodeState.READY;
    }
    long silentSince = last == null || last - since < 0 ? since : last;
    long silence = now - silentSince;
    boolean searches =
        status == GossipStatus.UNKNOWN && (silentSince == since || starting.contains(node.id()));
    return departed.contains(node.id())
            || silence > (searches ? SEARCH_GRACES * graceNanos : graceNanos)
        ? NodeState.DOWN
        : node.status();
  }

  /** Whether gossip has had the time to tell every other node that this one is alive. */
  private boolean knownAlive(String nodeId, long now) {
    Long since = aliveSince.get(nodeId);
    return since != null && now - since >= graceNanos / 3;
  }

  /** Whether the others know that this node is back; after the grace period it does not wait. */
  private boolean othersKnowSelf(int nodes, long now) {
    return nodes == 1
        || now - since > graceNanos
        || aliveSince.keySet().stream().anyMatch(id -> knownAlive(id, now));
  }

  @Override
  public synchronized void close() {
    closed = true;
    notifyAll();
  }
}
