package io.meshd.daemon.cluster.join;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Counts refused joins and limits their audit lines to a burst, then a few, so that guessing tokens
 * does not flood the log. The next line says how many had none.
 */
public final class RefusedJoins {
  private static final int BURST = 10;
  private static final Duration LINE_INTERVAL = Duration.ofSeconds(6);

  private final LongSupplier nanoTime;
  private double lines = BURST;
  private long refilledAt;
  private long unlogged;
  private long tokens;
  private long others;

  RefusedJoins(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.refilledAt = nanoTime.getAsLong();
  }

  /**
   * Counts a refused join.
   *
   * @param token whether the token was wrong
   * @return the number of joins without a line since the last line, or a negative number when this
   *     one gets no line either
   */
  synchronized long count(boolean token) {
    if (token) {
      tokens++;
    } else {
      others++;
    }
    long now = nanoTime.getAsLong();
    lines = Math.min(BURST, lines + (double) (now - refilledAt) / LINE_INTERVAL.toNanos());
    refilledAt = now;
    if (lines < 1) {
      unlogged++;
      return -1;
    }
    lines--;
    long before = unlogged;
    unlogged = 0;
    return before;
  }

  /** Joins with an invalid or replaced token. */
  public synchronized long tokens() {
    return tokens;
  }

  public synchronized long others() {
    return others;
  }
}
