package io.meshd.daemon.cluster.certs;

import io.meshd.daemon.cluster.command.AuditedProposer;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.command.WhileLeading;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.KeyRotation;
import io.meshd.daemon.state.KeyRotation.Step;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.daemon.state.format.Command;
import io.meshd.dataplane.sys.thread.AlignedSleep;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rotates gossip and data keys step by step ({@link KeyRotation}) on the leader, every 12 hours.
 * The step is part of the state, so that another leader continues with it.
 *
 * <p>A step is done when every reachable node reports the current key rings. A node that is down
 * gets them with the state when it is back. A reachable node that does not report them would lose
 * packets, so the rotation waits for it: ten minutes, or half a minute when the keys of a removed
 * node are replaced.
 */
public final class KeyRotator implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(KeyRotator.class);

  /** Swarm's interval. */
  static final Duration INTERVAL = Duration.ofHours(12);

  private static final Duration WAIT_LIMIT = Duration.ofMinutes(10);
  private static final Duration WAIT_LIMIT_AFTER_REMOVAL = Duration.ofSeconds(30);

  /** Time in which packets that were sent with the old keys arrive. */
  private static final Duration IN_FLIGHT = Duration.ofSeconds(2);

  /** Interval of the checks during a rotation. */
  private static final Duration STEP = Duration.ofMillis(200);

  private static final int KEY_BYTES = 32;
  private static final SecureRandom RANDOM = new SecureRandom();

  private final WhileLeading proposer;
  private final InstantSource clock;
  private final LongSupplier nanoTime;
  private final ControlLoop loop =
      new ControlLoop("key-rotation", "rotate the gossip and data keys", this::rotate)
          .when(this::hasWork)
          .quiet();
  private volatile Function<String, NodeRings> nodes = id -> NodeRings.UNKNOWN;

  // Only for the own thread: the present step, and its start by a clock that does not jump.
  private @Nullable KeyRotation step;
  private long stepBegan;

  // Only for the own thread, and its checks while it waits: the time of the last rotation, as text
  // in the state and parsed.
  private String rotatedAt = "";
  private Instant rotated = Instant.EPOCH;

  /**
   * A node's key rings according to gossip.
   *
   * @param alive whether gossip reports the node alive
   * @param digest of the rings that the node reports to hold, as {@link ClusterRecord#ringsDigest}
   */
  public record NodeRings(boolean alive, @Nullable String digest) {
    static final NodeRings UNKNOWN = new NodeRings(false, null);
  }

  /** {@code proposer}: null while this node does not lead. */
  public KeyRotator(WhileLeading proposer, InstantSource clock) {
    this(proposer, clock, System::nanoTime);
  }

  KeyRotator(WhileLeading proposer, InstantSource clock, LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.proposer = proposer;
    this.clock = clock;
  }

  /** {@code rings}: reads a node's rings by its ID, this node's too. */
  public void observe(Function<String, NodeRings> rings) {
    nodes = rings;
  }

  public void start() {
    loop.start();
  }

  /** A random key for AES-256, as base64. */
  public static String newKey() {
    byte[] key = new byte[KEY_BYTES];
    RANDOM.nextBytes(key);
    return Base64.getEncoder().encodeToString(key);
  }

  private void rotate() throws IOException {
    Proposer leading = proposer.find();
    if (leading != null) {
      check(leading);
    }
    if (leading != null && isRotating(leading)) {
      loop.repeatIn(AlignedSleep.untilTick(STEP));
    } else {
      step = null;
    }
  }

  /** Whether this node leads and keys are missing, due for a rotation or being rotated. */
  private boolean hasWork() {
    ClusterRecord cluster = proposer.state().cluster();
    return cluster != null
        && (cluster.gossipKeys().isEmpty()
            || cluster.dataKeys().isEmpty()
            || cluster.keyRotation() != null
            || isDue(cluster));
  }

  private static boolean isRotating(Proposer leading) {
    ClusterRecord cluster = leading.state().cluster();
    return cluster != null && cluster.keyRotation() != null;
  }

  private void check(Proposer leading) throws IOException {
    ClusterState state = leading.state();
    ClusterRecord cluster = state.cluster();
    if (cluster == null) {
      return;
    }
    KeyRotation rotation = cluster.keyRotation();
    if (cluster.gossipKeys().isEmpty() || cluster.dataKeys().isEmpty()) {
      advance(leading, cluster, true);
    } else if (rotation == null) {
      if (isDue(cluster)) {
        AuditedProposer.byLeader(leading)
            .commit(new Command.RequestKeyRotation(clock.instant().toString()));
        LOG.info("requested rotation of the gossip and data keys");
      }
    } else if (rotation.step() == Step.WANTED) {
      advance(leading, cluster, true);
    } else if (isDone(rotation, state, cluster)) {
      advance(leading, cluster, false);
    }
  }

  private boolean isDue(ClusterRecord cluster) {
    String last = cluster.keysRotatedAt();
    String at = last == null ? cluster.createdAt() : last;
    if (!at.equals(rotatedAt)) {
      rotated = Instant.parse(at);
      rotatedAt = at;
    }
    // The difference counts in both directions, so that a clock that was hours ahead does not keep
    // the keys for as long.
    return Duration.between(rotated, clock.instant()).abs().compareTo(INTERVAL) >= 0;
  }

  private boolean isDone(KeyRotation rotation, ClusterState state, ClusterRecord cluster) {
    long now = nanoTime.getAsLong();
    if (step == null || step.step() != rotation.step() || !step.since().equals(rotation.since())) {
      stepBegan = now;
    }
    step = rotation;
    Duration waited = Duration.ofNanos(now - stepBegan);
    if (rotation.step() == Step.SENDING && waited.compareTo(IN_FLIGHT) < 0) {
      return false;
    }
    List<String> missing = missing(state, cluster.ringsDigest());
    if (missing.isEmpty()) {
      return true;
    }
    Duration waitLimit = rotation.forget() ? WAIT_LIMIT_AFTER_REMOVAL : WAIT_LIMIT;
    if (waited.compareTo(waitLimit) < 0) {
      return false;
    }
    LOG.warn(
        "key rotation: {} although nodes {} have not confirmed the new keys after {} s",
        rotation.step() == Step.READABLE ? "sending with the new keys" : "removing the old keys",
        missing,
        waited.toSeconds());
    return true;
  }

  /** The host names of the reachable nodes that report other key rings, or none. */
  private List<String> missing(ClusterState state, String digest) {
    return state.nodes().values().stream()
        .filter(
            node -> {
              NodeRings rings = nodes.apply(node.id());
              boolean reachable = rings.alive() || node.status() == NodeState.READY;
              return reachable && !digest.equals(rings.digest());
            })
        .map(NodeRecord::hostname)
        .sorted()
        .toList();
  }

  private void advance(Proposer leading, ClusterRecord cluster, boolean withKeys)
      throws IOException {
    leading.commit(
        new Command.AdvanceKeyRotation(
            clock.instant().toString(),
            cluster.keysVersion(),
            withKeys ? newKey() : null,
            withKeys ? newKey() : null));
    ClusterRecord now = leading.state().cluster();
    KeyRotation next = now == null ? null : now.keyRotation();
    LOG.info("key rotation: {}", next == null ? "done" : next.step());
  }

  @Override
  public void close() {
    loop.close();
  }
}
