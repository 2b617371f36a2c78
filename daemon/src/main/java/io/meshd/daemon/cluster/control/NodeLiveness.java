package io.meshd.daemon.cluster.control;

import io.meshd.api.PlainText;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.command.WhileLeading;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.format.Command;
import io.meshd.dataplane.RoundTrip;
import io.meshd.dataplane.sys.thread.AlignedSleep;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the nodes' calls and, on the leader, writes the status that {@link LivenessRule} gives
 * each node into the state.
 */
public final class NodeLiveness implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeLiveness.class);

  /** A node's status according to gossip. */
  public enum GossipStatus {
    /** Gossip does not know the node. */
    UNKNOWN,
    ALIVE,
    SUSPECT,
    DEAD
  }

  /** The ports at which the leader probes a node. */
  public enum Port {
    GOSSIP,
    CONTROL
  }

  /** Tries to reach a node at its address. */
  @FunctionalInterface
  public interface Prober {
    /** Blocks for a few seconds at most. */
    boolean answers(NodeRecord node, Port port) throws InterruptedException;
  }

  /**
   * The heartbeats that a follower passes on to the leader.
   *
   * @param impairments of workers and managers, by node ID
   */
  public record Relayed(List<String> workers, Map<String, String> impairments) {
    static final Relayed NONE = new Relayed(List.of(), Map.of());
  }

  /** Bounds what a node can write into its status. */
  private static final int MAX_REASON = 500;

  private final WhileLeading proposer;
  private final LivenessRule rule;
  private final long graceNanos;
  private final long tickMillis;

  /** Workers whose heartbeat this manager got as a follower, and has yet to pass on. */
  private final Set<String> toRelay = ConcurrentHashMap.newKeySet();

  private final Map<String, String> impairmentsToRelay = new ConcurrentHashMap<>();

  private volatile Function<String, GossipStatus> gossip = id -> GossipStatus.UNKNOWN;
  private volatile Prober prober = (_, _) -> false;
  private final Set<LivenessRule.Probe> probing = ConcurrentHashMap.newKeySet();
  private volatile Consumer<String> resign = _ -> {};
  private final ControlLoop loop =
      new ControlLoop("node-liveness", "check the nodes' status", this::tick).onPlatformThread();
  private long lastCheck;
  private boolean wasLeading;

  /** Whether nothing can change before the next but one tick, except by a call that wakes. */
  private boolean calm;

  /**
   * @param self this node's ID
   * @param proposer null while this node does not lead
   * @param grace silence after which traffic avoids a node that gossip suspects, 3 s
   */
  public NodeLiveness(String self, WhileLeading proposer, Duration grace) {
    this.proposer = proposer;
    this.rule = new LivenessRule(self, grace);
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

  /** Sets the source of the round trip to a node, by its ID. */
  public void useRoundTrips(Function<String, RoundTrip> source) {
    rule.useRoundTrips(source);
  }

  /** Sets how the leader finds out whether it can reach a node that gossip has lost. */
  public void useProber(Prober chosen) {
    prober = chosen;
  }

  /** Whether a manager's heartbeats say that it cannot take part in Raft; only the leader knows. */
  public boolean cannotVote(String nodeId) {
    return rule.cannotVote(nodeId);
  }

  /** Sets what ends this manager's leadership; it gets the reason. */
  public void onUnfit(Consumer<String> action) {
    resign = action;
  }

  public void start() {
    loop.start();
  }

  /** Begins to check the nodes at once; to be called when this manager has become the leader. */
  public void lead() {
    loop.wake();
  }

  /** Records that a node has joined. It is READY, and has time to start. */
  public void joined(String nodeId) {
    rule.joined(nodeId, System.nanoTime());
    loop.wake();
  }

  /** Records a call of a node. */
  public void heard(String nodeId) {
    rule.heard(nodeId, System.nanoTime());
    wakeUnlessReady(nodeId);
  }

  /**
   * Records a node's watch or heartbeat, which a daemon that has announced its stop never sends.
   */
  public void returned(String nodeId) {
    rule.returned(nodeId, System.nanoTime());
    wakeUnlessReady(nodeId);
  }

  /** Records that a node leaves: it is DOWN at once and for good, whatever reports arrive later. */
  public void left(String nodeId) {
    rule.left(nodeId);
    loop.wake();
  }

  /**
   * Records that a node's daemon stops while its tasks run on: they keep their connections and get
   * no new ones.
   *
   * @param successorFollows another daemon takes its place immediately, and connections wait for it
   */
  public void paused(String nodeId, boolean successorFollows) {
    rule.paused(nodeId, successorFollows, System.nanoTime());
    loop.wake();
  }

  /** Keeps a worker's heartbeat for the leader: the worker may reach only this follower. */
  public void relay(String nodeId) {
    toRelay.add(nodeId);
  }

  /** Records what a heartbeat says: why the node cannot start tasks, or empty if it can. */
  public void setImpairment(String nodeId, String reason) {
    rule.setImpairment(nodeId, shortened(reason), System.nanoTime());
  }

  /** Keeps the heartbeat of an impaired worker or manager for the leader. */
  public void relayImpairment(String nodeId, String reason) {
    impairmentsToRelay.put(nodeId, shortened(reason));
  }

  private static String shortened(String reason) {
    return PlainText.line(reason.replaceAll("\\p{Cc}", " "), MAX_REASON);
  }

  /** The heartbeats that were kept for the leader since the last call. */
  public Relayed takeRelayed() {
    List<String> taken = List.copyOf(toRelay);
    taken.forEach(toRelay::remove);
    Map<String, String> impairments = Map.copyOf(impairmentsToRelay);
    impairments.keySet().forEach(impairmentsToRelay::remove);
    return new Relayed(taken, impairments);
  }

  private void wakeUnlessReady(String nodeId) {
    NodeRecord node = proposer.state().nodes().get(nodeId);
    if (node != null && node.status() != NodeState.READY) {
      loop.wake();
    }
  }

  private void tick() {
    Proposer leading = proposer.find();
    if (leading == null) {
      rule.forgetSilent(System.nanoTime());
      wasLeading = false;
      calm = true;
    } else {
      check(leading, System.nanoTime());
    }
    loop.repeatIn(AlignedSleep.untilTick(Duration.ofMillis(calm ? 2 * tickMillis : tickMillis)));
  }

  private void check(Proposer leading, long now) {
    // After a suspension of this process it was the leader that was away, not the nodes.
    boolean suspended = now - lastCheck > Math.max(graceNanos / 2, 5 * tickMillis * 1_000_000);
    if (!wasLeading || suspended) {
      rule.begin(now);
    }
    wasLeading = true;
    lastCheck = now;
    ClusterState state = leading.state();
    String unfit = rule.reasonToResign(state, now);
    if (!unfit.isEmpty()) {
      resign.accept(unfit);
    }
    List<LivenessRule.Verdict> verdicts = rule.check(state, gossip, now);
    // A leader that is cut off leads for some more seconds, in which every other node seems lost.
    if (verdicts.stream().anyMatch(LivenessRule.Verdict::isSilent)
        && !(leading.confirm() && System.nanoTime() - now < graceNanos / 2)) {
      verdicts = verdicts.stream().filter(verdict -> !verdict.isSilent()).toList();
    }
    for (LivenessRule.Verdict verdict : verdicts) {
      Outcome outcome =
          leading.propose(
              new Command.SetNodeStatus(
                  Instant.now().toString(), verdict.nodeId(), verdict.status(), verdict.message()));
      String name = Objects.requireNonNull(state.nodes().get(verdict.nodeId())).hostname();
      if (outcome instanceof Outcome.Refused refused) {
        LOG.info("cannot mark node {} as {}: {}", name, verdict.status(), refused.message());
      } else {
        String reason = verdict.message() == null ? "" : ": " + verdict.message();
        LOG.info("node {} is {}{}", name, verdict.status(), reason);
      }
    }
    for (LivenessRule.Probe probe : rule.probes(now)) {
      NodeRecord node = state.nodes().get(probe.nodeId());
      if (node != null && probing.add(probe)) {
        Thread.ofVirtual().name("node-probe").start(() -> probe(node, probe));
      }
    }
    calm = rule.isCalm(state, now);
  }

  private void probe(NodeRecord node, LivenessRule.Probe probe) {
    try {
      if (prober.answers(node, probe.port())) {
        rule.answered(probe, System.nanoTime());
        loop.wake();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      probing.remove(probe);
    }
  }

  @Override
  public void close() {
    loop.stop();
  }
}
