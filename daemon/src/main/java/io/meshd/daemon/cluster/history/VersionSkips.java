package io.meshd.daemon.cluster.history;

import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.History;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.format.Command;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises the state's version far above that of a node which comes from another history. The node
 * would otherwise take the managers' states for outdated, and other nodes' old assignments for new.
 *
 * <p>Any worker can claim any position. So a skip is one log entry, a node gets one in ten minutes,
 * and none for a version that the cluster cannot have had. Thread-safe.
 */
public final class VersionSkips {
  private static final Logger LOG = LoggerFactory.getLogger(VersionSkips.class);

  /** Each restore, forced cluster and skip since the managers' copy has added a gap or two. */
  private static final long MOST_AHEAD = 50 * History.GAP;

  private static final Duration INTERVAL = Duration.ofMinutes(10);

  private final Proposer proposer;

  // By node ID, as System.nanoTime.
  private final Map<String, Long> skipped = new ConcurrentHashMap<>();
  private final Map<String, Long> ignored = new ConcurrentHashMap<>();

  /** {@code proposer}: this manager's, whether it leads or not. */
  public VersionSkips(Proposer proposer) {
    this.proposer = proposer;
  }

  /**
   * Skips if the node needs it and may have it. Blocks meanwhile.
   *
   * @param claim the position of the node's state
   * @return false if the node must ask again, because the skip is not possible yet
   */
  public boolean makeRoom(String nodeId, History.Position claim) {
    if (!needsSkip(claim) || isRecent(skipped, nodeId)) {
      return true;
    }
    long version = proposer.state().version();
    if (claim.version() - version > MOST_AHEAD) {
      if (!isRecent(ignored, nodeId)) {
        ignored.put(nodeId, System.nanoTime());
        LOG.info(
            "ignoring the implausible cluster state version {} of node {}; this manager has {}",
            claim.version(),
            nodeId,
            version);
      }
      return true;
    }
    return skip(nodeId, claim);
  }

  private synchronized boolean skip(String nodeId, History.Position claim) {
    if (!proposer.confirm()) { // this manager may only be behind its leader
      return false;
    }
    if (!needsSkip(claim) || isRecent(skipped, nodeId)) {
      return true;
    }
    ClusterState state = proposer.state();

    Command command = new Command.BeginTerm(Instant.now().toString(), claim.version());
    if (proposer.propose(command) instanceof Outcome.Refused) {
      return false;
    }
    skipped.put(nodeId, System.nanoTime());
    LOG.warn(
        "node {} has cluster state version {} of another history than the managers, who had"
            + " version {}: their disks were rolled back or restored from an older copy, and"
            + " changes made after that copy are lost",
        nodeId,
        claim.version(),
        state.version());
    return proposer.confirm();
  }

  private boolean needsSkip(History.Position claim) {
    History own = History.of(proposer.state());
    return claim.version() > 0
        && !own.mayContain(claim)
        && !History.hasGap(claim.version(), own.version());
  }

  private static boolean isRecent(Map<String, Long> times, String nodeId) {
    Long last = times.get(nodeId);
    return last != null && System.nanoTime() - last < INTERVAL.toNanos();
  }
}
