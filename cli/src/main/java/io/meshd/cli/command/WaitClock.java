package io.meshd.cli.command;

import io.meshd.cli.grammar.Failure;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/** For commands that wait for the cluster. */
public final class WaitClock {
  private static final Duration INTERVAL = Duration.ofMillis(250);

  private WaitClock() {}

  /** Asks until the answer is true; false if the limit passes first. Zero is no limit. */
  public static boolean until(Duration limit, BooleanSupplier done) {
    long begun = System.nanoTime();
    while (!done.getAsBoolean()) {
      if (!limit.isZero() && System.nanoTime() - begun >= limit.toNanos()) {
        return false;
      }
      pause(INTERVAL);
    }
    return true;
  }

  public static void pause(Duration time) {
    try {
      Thread.sleep(time);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new Failure("interrupted");
    }
  }
}
