package io.meshd.daemon.rest.container;

import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.WhileActive;
import io.meshd.daemon.http.ApiException;
import java.time.Duration;
import java.util.Optional;

/**
 * Decides whether a node may reach into this node's tasks: it must be a manager, in a state that
 * this node knows to be current.
 */
final class TaskPermission {
  /** A session outlasts an election. A node that stays cut off could not hear of a demotion. */
  private static final Duration WITHOUT_LEADER = Duration.ofMinutes(1);

  private static final Duration CHECK = Duration.ofMillis(250);

  private final ClusterAccess cluster;
  private final WhileActive<TaskRelay.Parts> parts;
  private final String caller;
  private long leaderSeenNanos = System.nanoTime();

  TaskPermission(ClusterAccess cluster, WhileActive<TaskRelay.Parts> parts, String caller) {
    this.cluster = cluster;
    this.parts = parts;
    this.caller = caller;
  }

  /** {@code alternative}: appended to the error of a node without a leader. */
  void require(String alternative) {
    if (!parts.require().followsLeader()) {
      throw new ApiException(
          409,
          "the task's node follows no leader, so it cannot tell who is a manager: try again later"
              + alternative);
    }
    withdrawal()
        .ifPresent(
            reason -> {
              throw new ApiException(403, reason);
            });
  }

  /**
   * Waits until an open session must end, and returns why. It needs a thread of its own, which a
   * client cannot block by not reading.
   */
  String awaitWithdrawal() throws InterruptedException {
    Optional<String> reason;
    do {
      Thread.sleep(CHECK);
      reason = withdrawal();
    } while (reason.isEmpty());
    return reason.get();
  }

  private Optional<String> withdrawal() {
    if (!cluster.isManager(caller)) {
      return Optional.of(
          "node "
              + cluster.control().state().hostname(caller)
              + " is not a manager of this swarm any more");
    }
    if (parts.find().filter(TaskRelay.Parts::followsLeader).isPresent()) {
      leaderSeenNanos = System.nanoTime();
    }
    return System.nanoTime() - leaderSeenNanos > WITHOUT_LEADER.toNanos()
        ? Optional.of("the task's node has had no leader for a minute")
        : Optional.empty();
  }
}
