package io.meshd.daemon.cluster.certs;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;

/**
 * Postpones a renewal that is due only because the clock has jumped ahead. A leader would issue
 * itself a certificate that no other node accepts yet. Not thread-safe.
 */
final class RenewalHold {
  /** Certificates are backdated by this much, so a smaller jump does no harm. */
  private static final Duration JUMP = Duration.ofHours(1);

  private static final Duration LONGEST = Duration.ofDays(1);

  private Instant lastTime;
  private long lastNanos;
  private long untilNanos;

  /** {@code nanos}: {@link System#nanoTime} at that time. */
  RenewalHold(Instant now, long nanos) {
    lastTime = now;
    lastNanos = nanos;
    untilNanos = nanos;
  }

  /** Whether to wait. The new time may be right, so half of the remaining life is left. */
  boolean holds(Instant now, long nanos, Instant expiry) {
    if (now.isAfter(lastTime.plusNanos(nanos - lastNanos).plus(JUMP))) {
      long half = Duration.between(now, expiry).toSeconds() / 2;
      untilNanos = nanos + TimeUnit.SECONDS.toNanos(Math.clamp(half, 0, LONGEST.toSeconds()));
    }
    lastTime = now;
    lastNanos = nanos;
    return nanos - untilNanos < 0;
  }
}
