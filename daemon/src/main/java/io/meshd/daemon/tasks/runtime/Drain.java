package io.meshd.daemon.tasks.runtime;

import java.time.Duration;
import java.time.Instant;
import java.util.Objects;

/**
 * Decides when a task that should end gets its stop signal: when it has no connection left and no
 * new one has come for a while, and at the latest after its limit. A task without server sockets is
 * not drained.
 *
 * <pre>
 *   0 ............. QUIET ........... LONGEST_QUIET ........ limit
 *   other nodes     no connection     no connection left,    with connections
 *   learn of it     left, and none    though new ones come
 *                   came in QUIET
 * </pre>
 *
 * New connections show that some node has not learned of the end yet, or not acted on it; how long
 * that takes depends on its load. Clients that use the task's own address never stop, hence
 * LONGEST_QUIET. The limit is the task's {@link io.meshd.api.settings.DrainTimeout}. Its grace
 * period begins only with the stop signal.
 */
public final class Drain {
  static final Duration QUIET = Duration.ofSeconds(1);
  static final Duration LONGEST_QUIET = Duration.ofSeconds(5);

  public static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  /** Time between two counts of the connections, which are slow. */
  private static final Duration COUNT_INTERVAL = Duration.ofMillis(500);

  private volatile long limitNanos;
  private final long startNanos;
  private long accepted = -1;
  private long newestNanos;
  private long nextCountNanos;

  /**
   * @param goneNanos time since the draining began, perhaps under an earlier daemon
   * @param limitNanos the longest time that it may take
   */
  Drain(long goneNanos, long limitNanos) {
    this.limitNanos = limitNanos;
    startNanos = System.nanoTime() - goneNanos;
    newestNanos = goneNanos; // connections before a restart of the daemon are unknown
  }

  /** Continues the drain of a task that is {@linkplain StoredTask#draining draining}. */
  static Drain of(StoredTask stored, Duration limit) {
    Instant since = Instant.parse(Objects.requireNonNull(stored.drainingSince()));
    long gone = Math.max(0, Duration.between(since, Instant.now()).toNanos());
    return new Drain(gone, limit.toNanos());
  }

  /** Sets another limit, which counts from the same beginning. Any thread may call this. */
  void setLimit(Duration limit) {
    limitNanos = limit.toNanos();
  }

  /** Whether the limit has passed, which ends the drain whatever the sockets show. */
  boolean isOverdue() {
    return System.nanoTime() - startNanos >= limitNanos;
  }

  public boolean over(TaskSockets sockets) {
    return over(System.nanoTime() - startNanos, sockets);
  }

  boolean over(long elapsedNanos, TaskSockets sockets) {
    if (accepted >= 0 && sockets.accepted() != accepted) {
      newestNanos = elapsedNanos;
    }
    accepted = sockets.accepted();
    boolean quiet =
        elapsedNanos - newestNanos >= QUIET.toNanos() || elapsedNanos >= LONGEST_QUIET.toNanos();
    return sockets.servesNobody()
        || elapsedNanos >= limitNanos
        || (quiet && hasNoConnection(elapsedNanos, sockets));
  }

  private boolean hasNoConnection(long elapsedNanos, TaskSockets sockets) {
    if (elapsedNanos < nextCountNanos) {
      return false;
    }
    nextCountNanos = elapsedNanos + COUNT_INTERVAL.toNanos();
    return sockets.connections().getAsInt() == 0;
  }
}
