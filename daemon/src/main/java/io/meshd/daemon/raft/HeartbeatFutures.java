package io.meshd.daemon.raft;

import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.roles.LeaderRole;
import java.lang.reflect.Field;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Keeps a leader from sending each heartbeat twice. Atomix makes a future for each round of
 * heartbeats, and repeats the round until a majority has answered one that was sent in a later
 * millisecond than the future was made. Nobody waits for the futures of the periodic rounds.
 */
final class HeartbeatFutures {
  private static final Field APPENDER = field(LeaderRole.class, "appender");
  private static final Field FUTURES = field(APPENDER.getType(), "heartbeatFutures");

  private HeartbeatFutures() {}

  /** Drops the futures that nobody waits for. To be called on the Raft server's thread. */
  static void dropUnused(RaftContext raft) {
    if (raft.getRaftRole() instanceof LeaderRole leader) {
      try {
        ((List<?>) FUTURES.get(APPENDER.get(leader)))
            .removeIf(future -> ((CompletableFuture<?>) future).getNumberOfDependents() == 0);
      } catch (IllegalAccessException e) {
        throw new IllegalStateException("the leader's heartbeats cannot be read", e);
      }
    }
  }

  private static Field field(Class<?> type, String name) {
    try {
      Field field = type.getDeclaredField(name);
      field.setAccessible(true);
      return field;
    } catch (NoSuchFieldException e) {
      throw new IllegalStateException("Atomix' " + type.getSimpleName() + " has no " + name, e);
    }
  }
}
