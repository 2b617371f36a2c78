package io.meshd.daemon.raft;

import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.roles.LeaderRole;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Corrects what Atomix' leader does with its heartbeats. Runs on the Raft thread. */
final class LeaderHeartbeats {
  private static final Field APPENDER = AtomixInternals.field(LeaderRole.class, "appender");
  private static final Field FUTURES =
      AtomixInternals.field(APPENDER.getType(), "heartbeatFutures");
  private static final Method COMMIT = AtomixInternals.method(APPENDER.getType(), "commitEntries");

  private LeaderHeartbeats() {}

  /**
   * Keeps the leader from sending each heartbeat twice. Atomix makes a future for each round of
   * heartbeats, and repeats the round until a quorum has answered one that was sent in a later
   * millisecond than the future was made. Nobody waits for the futures of the periodic rounds.
   */
  static void dropUnusedFutures(RaftContext raft) {
    if (raft.getRaftRole() instanceof LeaderRole leader) {
      ((List<?>) AtomixInternals.get(FUTURES, AtomixInternals.get(APPENDER, leader)))
          .removeIf(future -> ((CompletableFuture<?>) future).getNumberOfDependents() == 0);
    }
  }

  /**
   * Commits the entries that members have confirmed in response to a heartbeat. Atomix commits only
   * on responses to entries, so after the loss of one it would wait for the next change.
   */
  static void commitConfirmed(RaftContext raft) {
    if (raft.getRaftRole() instanceof LeaderRole leader
        && raft.getCommitIndex() < raft.getLogWriter().getLastIndex()
        && !raft.getCluster().getActiveMemberStates().isEmpty()) {
      AtomixInternals.call(COMMIT, AtomixInternals.get(APPENDER, leader));
    }
  }
}
