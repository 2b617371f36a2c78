package io.meshd.daemon.cluster.control;

import java.time.Duration;

/** The pauses between retries: 0.1 s, doubling up to 2 s. */
public final class Backoff {
  private static final Duration SHORTEST = Duration.ofMillis(100);
  private static final Duration LONGEST = Duration.ofSeconds(2);

  private Duration next = SHORTEST;

  public Duration next() {
    Duration pause = next;
    Duration doubled = pause.multipliedBy(2);
    next = doubled.compareTo(LONGEST) > 0 ? LONGEST : doubled;
    return pause;
  }

  public void reset() {
    next = SHORTEST;
  }
}
