package io.meshd.dataplane;

import java.time.Duration;

/**
 * What a time limit must allow for the link to another node. A limit is chosen for a fast link, on
 * which this adds next to nothing, so a dead node is noticed there as soon as without it.
 *
 * @param time as measured, but at most {@link #LONGEST}; zero if unknown
 * @param lossy whether the link has lost packets lately, although it works
 */
public record RoundTrip(Duration time, boolean lossy) {
  public static final Duration LONGEST = Duration.ofSeconds(5);
  public static final RoundTrip NONE = new RoundTrip(Duration.ZERO, false);

  /** TCP sends a SYN for the third time after 3 s (RFC 6298 sections 2 and 5). */
  private static final Duration TWO_RETRANSMISSIONS = Duration.ofSeconds(3);

  public RoundTrip {
    time = time.compareTo(LONGEST) > 0 ? LONGEST : time;
  }

  /** Nanoseconds for one response: a queue's delay varies, so half as much again as measured. */
  public long allowance() {
    return time.toNanos() * 3 / 2;
  }

  /** The limit on this link for an exchange of so many round trips. */
  public Duration extend(Duration limit, int trips) {
    return limit.plusNanos(trips * allowance()).plus(lossy ? TWO_RETRANSMISSIONS : Duration.ZERO);
  }

  /** What allows for both links. */
  public RoundTrip max(RoundTrip other) {
    return new RoundTrip(time.compareTo(other.time) < 0 ? other.time : time, lossy || other.lossy);
  }
}
