package io.meshd.daemon.raft;

import com.google.common.collect.Comparators;
import java.time.Duration;

/**
 * What a manager has been through within the last {@link #WINDOW}. {@code pause}: the longest time
 * for which its process did not run.
 */
public record Strain(int elections, Duration longestSync, Duration pause) {
  public static final Duration WINDOW = Duration.ofMinutes(5);
  public static final Strain NONE = new Strain(0, Duration.ZERO, Duration.ZERO);

  Strain plus(Strain other) {
    return new Strain(
        elections + other.elections,
        Comparators.max(longestSync, other.longestSync),
        Comparators.max(pause, other.pause));
  }
}
