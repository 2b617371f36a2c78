package io.meshd.dataplane.sys.thread;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Sleeps between the checks of polling threads. All sleeps of one interval end at the same moment
 * in the whole process, so that an idle node wakes once for all these threads, not once for each.
 */
public final class AlignedSleep {
  /**
   * Random for each process, so that daemons on one machine, or started together, do not wake in
   * step.
   */
  private static final long PHASE = ThreadLocalRandom.current().nextLong(1_000_000_000L);

  private AlignedSleep() {}

  /**
   * Sleeps until the next tick of this interval that is at least half an interval away, so one and
   * a half intervals at most. A thread whose work is short wakes exactly once in each interval.
   */
  public static void await(Duration interval) throws InterruptedException {
    Thread.sleep(Duration.ofNanos(left(System.nanoTime() - PHASE, interval.toNanos())));
  }

  /** Time until the next tick of this interval, for threads that wait in another way. */
  public static Duration untilTick(Duration interval) {
    long nanos = interval.toNanos();
    return Duration.ofNanos(nanos - Math.floorMod(System.nanoTime() - PHASE, nanos));
  }

  /** Nanoseconds from {@code now} to the tick that {@link #await} sleeps until. */
  static long left(long now, long interval) {
    long left = interval - Math.floorMod(now, interval);
    return left < interval / 2 ? left + interval : left;
  }
}
