package io.meshd.gossip.protocol;

import java.time.Duration;

/**
 * Lets some events pass at once, and after them one in each interval. So a single change waits for
 * nothing, and many changes in a row share their cost. Not thread-safe.
 */
public final class TokenBucket {
  private final long burstNanos;
  private final long intervalNanos;

  /** The time at which the bucket is full again. */
  private long fullNanos;

  /**
   * Makes a full bucket.
   *
   * @param burst events that pass at once
   * @param interval time in which one token comes back
   */
  public TokenBucket(int burst, Duration interval, long nowNanos) {
    this.intervalNanos = interval.toNanos();
    this.burstNanos = burst * intervalNanos;
    this.fullNanos = nowNanos;
  }

  /** Takes a token if there is one. */
  public boolean tryTake(long nowNanos) {
    if (fullNanos + intervalNanos - nowNanos > burstNanos) {
      return false;
    }
    var _ = take(nowNanos);
    return true;
  }

  /** Takes the next token, and returns the nanoseconds until it is there; 0 if it is. */
  public long take(long nowNanos) {
    fullNanos = (fullNanos - nowNanos < 0 ? nowNanos : fullNanos) + intervalNanos;
    return Math.max(0, fullNanos - nowNanos - burstNanos);
  }
}
