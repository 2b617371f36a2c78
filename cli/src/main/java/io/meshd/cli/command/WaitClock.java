package io.meshd.cli.command;

import io.meshd.cli.grammar.Failure;
import java.time.Duration;
import java.time.Instant;
import java.util.function.BooleanSupplier;

/** The clock of commands that wait for the cluster. A simulation overrides it with virtual time. */
public class WaitClock {
  private static final long SHORTEST_PAUSE_NANOS = Duration.ofMillis(20).toNanos();
  private static final long LONGEST_PAUSE_NANOS = Duration.ofMillis(250).toNanos();

  /** For comparisons with the daemon's timestamps. */
  public Instant now() {
    return Instant.now();
  }

  public long nanoTime() {
    return System.nanoTime();
  }

  /** Asks until the answer is true; false if the limit passes first. Zero is no limit. */
  public final boolean until(Duration limit, BooleanSupplier done) {
    long begun = nanoTime();
    while (!done.getAsBoolean()) {
      if (!limit.isZero() && nanoTime() - begun >= limit.toNanos()) {
        return false;
      }
      pause(interval(nanoTime() - begun));
    }
    return true;
  }

  /** A quarter of the time so far, within bounds, so that a short wait stays short. */
  protected Duration interval(long waitedNanos) {
    return Duration.ofNanos(Math.clamp(waitedNanos / 4, SHORTEST_PAUSE_NANOS, LONGEST_PAUSE_NANOS));
  }

  public void pause(Duration time) {
    try {
      Thread.sleep(time);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new Failure("interrupted");
    }
  }
}
