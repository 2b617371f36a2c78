package io.meshd.daemon.cluster.orchestrate;

import java.time.Duration;

/**
 * Delays scheduling while services are being created in quick succession, as Swarm's scheduler
 * does. Starting tasks would compete for the CPU with the rest of a stack's requests.
 */
final class CreationBurst {
  /** A burst is over after this time without a new service. */
  static final Duration PAUSE = Duration.ofMillis(75);

  /** The same for a service that comes after a {@link #QUIET} time, and so may be the only one. */
  static final Duration FIRST_PAUSE = Duration.ofMillis(20);

  private static final Duration QUIET = Duration.ofSeconds(1);

  /** The longest delay of a decision, which may also have to replace failed tasks. */
  static final Duration LIMIT = Duration.ofSeconds(2);

  private int services;
  private long endNanos;

  CreationBurst(long nowNanos) {
    endNanos = nowNanos - QUIET.toNanos();
  }

  /** Takes the number of services in each version of the state. */
  synchronized void count(int newServices, long nowNanos) {
    if (newServices > services) {
      boolean first = newServices == services + 1 && nowNanos - endNanos >= QUIET.toNanos();
      endNanos = nowNanos + (first ? FIRST_PAUSE : PAUSE).toNanos();
    }
    services = newServices;
  }

  /** How much longer a decision waits that has been due since {@code dueNanos}. */
  synchronized Duration delay(long dueNanos, long nowNanos) {
    long left = Math.min(endNanos - nowNanos, LIMIT.toNanos() - (nowNanos - dueNanos));
    return Duration.ofNanos(Math.max(0, left));
  }
}
