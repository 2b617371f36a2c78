package io.meshd.dataplane.lb;

/** The share that a new backend gets, of virtual IPs and of published ports. */
public final class SlowStart {
  private static final double FIRST_SHARE = 0.1;

  private SlowStart() {}

  /**
   * The part of its full share that a backend gets now: from a tenth, growing linearly to 1.
   *
   * @param ageMillis since it became ready; negative if its node's clock is ahead
   */
  public static double share(long ageMillis, long slowStartMillis) {
    if (ageMillis >= slowStartMillis || ageMillis <= -slowStartMillis) {
      return 1; // also if two nodes' clocks differ too much for slow start
    }
    return Math.max(FIRST_SHARE, (double) ageMillis / slowStartMillis);
  }
}
