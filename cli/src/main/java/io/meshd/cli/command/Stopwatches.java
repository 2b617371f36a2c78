package io.meshd.cli.command;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/** Measures how long conditions have held, by meshctl's clock: the cluster's may differ. */
public final class Stopwatches {
  private final WaitClock clock;
  private final Map<String, Long> sinceNanos = new HashMap<>();

  public Stopwatches(WaitClock clock) {
    this.clock = clock;
  }

  /** Whether {@code holds} was true in all calls with this key, for at least that time. */
  public boolean hasHeld(String key, boolean holds, Duration time) {
    if (!holds) {
      sinceNanos.remove(key);
      return false;
    }
    long now = clock.nanoTime();
    return Duration.ofNanos(now - sinceNanos.computeIfAbsent(key, _ -> now)).compareTo(time) >= 0;
  }
}
