package io.meshd.daemon.node.role;

import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.RemoteReports;
import io.meshd.daemon.raft.ReplicatedLog;
import io.meshd.daemon.state.NodeCondition;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.format.Command;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Takes a manager out of service, for a while or for good; a leader hands over first. */
final class ManagerExit {
  private static final Logger LOG = LoggerFactory.getLogger(ManagerExit.class);
  private static final Duration HAND_OVER_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration REMOVAL_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

  private final String nodeId;
  private final ReplicatedLog log;
  private final Proposer proposer;
  private final RemoteReports remote;
  private volatile boolean removed;

  ManagerExit(String nodeId, ReplicatedLog log, Proposer proposer, RemoteReports remote) {
    this.nodeId = nodeId;
    this.log = log;
    this.proposer = proposer;
    this.remote = remote;
    log.onRemoved(() -> removed = true);
  }

  /** Whether the other managers have removed this one from the log. */
  boolean removed() {
    return removed;
  }

  /** Returns when the other managers have removed this one from the log, or after two seconds. */
  void awaitRemoved() throws InterruptedException {
    long end = System.nanoTime() + REMOVAL_TIMEOUT.toNanos();
    while (!removed && log.leader() != null && System.nanoTime() < end) {
      Thread.sleep(POLL_INTERVAL);
    }
  }

  /** Announces a pause, as {@link RemoteReports#pause} does. */
  void pause(boolean successorFollows) {
    if (handOver()) {
      ClusterRole.sendOrLog(() -> remote.pause(successorFollows), "this daemon is stopping");
      return;
    }
    Outcome outcome =
        proposer.propose(
            new Command.SetNodeStatus(
                Instant.now().toString(),
                nodeId,
                NodeRecord.NodeState.DISCONNECTED,
                successorFollows ? null : NodeCondition.STOPPED.text()));
    if (outcome instanceof Outcome.Refused refused) {
      LOG.info("cannot mark this node as DISCONNECTED: {}", refused.message());
    }
  }

  /** Announces that this node leaves. The last manager is silent: the cluster ends with it. */
  void leave() {
    if (log.members().size() > 1 && handOver()) {
      ClusterRole.sendOrLog(
          () -> {
            remote.leave();
            awaitRemoved();
          },
          "this node is leaving");
    }
  }

  /** Makes another manager the leader, if this one leads; false where none can take over. */
  private boolean handOver() {
    if (!log.isLeader()) {
      return true;
    }
    if (log.members().size() > 1) {
      try {
        log.stepDown().get(HAND_OVER_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        return true;
      } catch (ExecutionException | TimeoutException e) {
        LOG.info("cannot transfer leadership to another manager: {}", e.getMessage());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
    return false;
  }
}
