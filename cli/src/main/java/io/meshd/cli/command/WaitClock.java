package io.meshd.cli.command;

import io.meshd.cli.grammar.Failure;
import java.time.Duration;
import java.time.Instant;
import java.util.function.BooleanSupplier;

/** The clock of commands that wait for the cluster. A simulation overrides it with virtual time. */
public class WaitClock {
  private static final Duration INTERVAL = Duration.ofMillis(250);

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
      pause(INTERVAL);
    }
    return true;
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
