package io.meshd.daemon.cluster.control;

import io.meshd.daemon.cluster.control.NodeLiveness.GossipStatus;
import io.meshd.daemon.cluster.control.NodeLiveness.Port;
import org.jspecify.annotations.Nullable;

/**
 * The leader's evidence that a node can be reached at its address.
 *
 * <p>A node refutes its death in gossip over connections that it opens itself, so it also does so
 * when its address is gone or its firewall admits nothing. A dead node therefore stays dead here
 * until it answers the leader's ping. If only the leader cannot reach it, it is enough that gossip
 * has not suspected it for {@value #UNSUSPECTED_GRACES} grace periods, in which other nodes probed
 * it.
 *
 * <p>Times are those of {@link System#nanoTime}. Not thread-safe.
 */
final class ReachEvidence {
  /** Longer than the slowest probe of gossip, which takes 8 s. */
  private static final int UNSUSPECTED_GRACES = 5;

  /** How long a response of the control port counts. It is renewed after one grace period. */
  private static final int CONTROL_GRACES = 4;

  private final long grace;
  private GossipStatus claimed = GossipStatus.UNKNOWN;
  private long claimedSince;
  private boolean dead;
  private @Nullable Long controlAnswered;

  /** {@code dead}: whether an earlier leader found the node dead in gossip. */
  ReachEvidence(long grace, boolean dead) {
    this.grace = grace;
    this.dead = dead;
  }

  /** Takes gossip's present status of the node, and returns the one that the evidence supports. */
  GossipStatus update(GossipStatus status, long now) {
    if (status != claimed) {
      claimed = status;
      claimedSince = now;
    }
    if (status == GossipStatus.DEAD) {
      dead = true;
    } else if (status == GossipStatus.ALIVE && now - claimedSince > UNSUSPECTED_GRACES * grace) {
      dead = false;
    }
    return dead ? GossipStatus.DEAD : status;
  }

  void answered(Port port, long now) {
    switch (port) {
      case GOSSIP -> dead = claimed == GossipStatus.DEAD;
      case CONTROL -> controlAnswered = now;
    }
  }

  /** Whether the node claims to be back, and has yet to prove it. */
  boolean needsPing() {
    return dead && (claimed == GossipStatus.ALIVE || claimed == GossipStatus.SUSPECT);
  }

  boolean needsControlProbe(long now) {
    return controlAnswered == null || now - controlAnswered > grace;
  }

  boolean controlAnswers(long now) {
    return controlAnswered != null && now - controlAnswered <= CONTROL_GRACES * grace;
  }
}
