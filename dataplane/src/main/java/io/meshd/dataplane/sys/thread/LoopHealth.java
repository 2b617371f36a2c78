package io.meshd.dataplane.sys.thread;

import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Records how the passes of one {@link ControlLoop} end, and logs each problem once. */
final class LoopHealth {
  /** Longer than an election, or than a restart of a manager or of the Engine. */
  private static final Duration PERSISTENT = Duration.ofSeconds(10);

  /** Keeps a problem whose text always differs from flooding the log. */
  private static final int MOST_LOGGED = 16;

  private final String name;
  private final String job;

  // Guarded by this.
  private final Set<String> logged = new HashSet<>();
  private @Nullable String problem;
  private long failingSince;
  private @Nullable Long busySince;
  private @Nullable Instant lastSuccess;

  LoopHealth(String name, String job) {
    this.name = name;
    this.job = job;
  }

  synchronized void busy(boolean now) {
    busySince = now ? System.nanoTime() : null;
  }

  void succeeded() {
    boolean wasLogged;
    synchronized (this) {
      wasLogged = !logged.isEmpty();
      logged.clear();
      problem = null;
      lastSuccess = Instant.now();
    }
    if (wasLogged) {
      log(Level.INFO, "can " + job + " again");
    }
  }

  /** {@code quiet}: whether to warn only once the failures persist. */
  void failed(String text, boolean quiet) {
    boolean warn;
    synchronized (this) {
      if (problem == null) {
        failingSince = System.nanoTime();
      }
      problem = text;
      warn =
          (!quiet || persists(System.nanoTime()))
              && logged.size() < MOST_LOGGED
              && logged.add(text);
    }
    log(warn ? Level.WARN : Level.DEBUG, "cannot " + job + ", will retry: " + text);
  }

  /** The logger is no constant, because the log's own writer is a loop. */
  private static void log(Level level, String text) {
    LoggerFactory.getLogger(ControlLoop.class).atLevel(level).log(text);
  }

  private boolean persists(long now) {
    return now - failingSince > PERSISTENT.toNanos();
  }

  /** {@code passLimit}: null if a pass may take any time. */
  synchronized LoopStatus status(@Nullable Duration passLimit, long now) {
    if (passLimit != null && busySince != null && now - busySince > passLimit.toNanos()) {
      long seconds = Duration.ofNanos(now - busySince).toSeconds();
      String text = "has been trying to %s for %d s".formatted(job, seconds);
      return new LoopStatus(name, LoopStatus.State.STUCK, text, lastSuccess);
    }
    return problem != null && persists(now)
        ? new LoopStatus(
            name, LoopStatus.State.FAILING, "cannot " + job + ": " + problem, lastSuccess)
        : new LoopStatus(name, LoopStatus.State.OK, "", lastSuccess);
  }
}
