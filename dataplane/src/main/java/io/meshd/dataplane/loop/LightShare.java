package io.meshd.dataplane.loop;

import static io.meshd.dataplane.LightTraffic.BUCKETS;

import io.meshd.dataplane.LightTraffic;
import java.time.Duration;

/**
 * Decides how many buckets of {@link LightTraffic} the light loop takes. The others go to the main
 * loops, and so use more CPUs and source ports.
 *
 * <p>The share shrinks by a quarter with each window in which the loop is saturated. After a pause
 * it grows by a step each second. Moving a flow may reorder it, so the pause doubles whenever
 * growing has saturated the loop again.
 *
 * <p>Times are those of {@link System#nanoTime}. Not thread-safe.
 */
final class LightShare {
  /** Of a CPU. It leaves capacity for bursts, and the queues are short when flows move. */
  static final int SATURATED_PERCENT = 70;

  static final long SHORTEST_PAUSE = Duration.ofSeconds(2).toNanos();
  static final long LONGEST_PAUSE = Duration.ofMinutes(1).toNanos();
  private static final int STEP = 2;

  private int buckets = BUCKETS;
  private long pause = SHORTEST_PAUSE;
  private long saturatedAt;
  private boolean hasGrown;

  int buckets() {
    return buckets;
  }

  /** Tells that the light loop was saturated in a {@link SchedulingPolicy#WINDOW}. */
  void saturated(long now) {
    if (hasGrown) {
      hasGrown = false;
      boolean sameLoad = now - saturatedAt < pause + LONGEST_PAUSE;
      pause = sameLoad ? Math.min(2 * pause, LONGEST_PAUSE) : SHORTEST_PAUSE;
    }
    saturatedAt = now;
    buckets -= Math.ceilDiv(buckets, 4);
  }

  /** To be called every second; returns whether the share has changed. */
  boolean grow(long now) {
    if (buckets == BUCKETS || now - saturatedAt < pause) {
      return false;
    }
    hasGrown = true;
    buckets = Math.min(buckets + STEP, BUCKETS);
    return true;
  }
}
