package io.meshd.dataplane;

import java.time.Duration;

/**
 * How often the MTU of paths to other VTEPs is probed. A known path costs one datagram each {@code
 * confirmEvery}, and with traffic also one batch, and a search, usually of two to ten datagrams,
 * each {@code raiseEvery}.
 *
 * @param answerWithin time to wait for an answer; at least a second, and longer on a path that is
 *     measured to be slower (RFC 8899 section 5.1.1, PROBE_TIMER)
 * @param confirmEvery interval between probes of a known MTU, varied by up to a quarter so that
 *     nodes do not probe in step. If a path's MTU falls without an ICMP message, it is noticed
 *     after this and a few {@code answerWithin}.
 * @param raiseEvery interval between searches for a larger MTU (RFC 8899, PMTU_RAISE_TIMER)
 */
public record PathTiming(Duration answerWithin, Duration confirmEvery, Duration raiseEvery) {
  public static final PathTiming DEFAULT =
      new PathTiming(Duration.ofSeconds(1), Duration.ofSeconds(20), Duration.ofMinutes(5));
}
