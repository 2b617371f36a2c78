package io.meshd.testcluster.harness;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Future;

/**
 * Gives a starting daemon more CPU time than the running ones, so that it is back before the
 * managers declare its node down. Running daemons have raised their sessions' priority (autogroups
 * in sched(7)); beside those of three other tests, a start can otherwise take 20 seconds.
 */
final class StartPriority {
  /** The nice value that a daemon gives its own session. */
  private static final String RUNNING = "-5";

  /** Three times the share of a running daemon. */
  private static final String STARTING = "-10";

  private StartPriority() {}

  /** Sets the priority repeatedly, because the daemon sets its own during the start. */
  static void raiseUntil(Future<?> started, Path pidFile) {
    await()
        .forever() // the start script has a time limit
        .pollInSameThread()
        .dontCatchUncaughtExceptions()
        .pollInterval(Duration.ofMillis(50))
        .until(
            () -> {
              set(pidFile, STARTING);
              return started.isDone();
            });
    set(pidFile, RUNNING);
  }

  private static void set(Path pidFile, String nice) {
    try {
      String[] pidAndStart = Files.readString(pidFile).strip().split(" ", 2);
      Path process = Path.of("/proc", pidAndStart[0]);
      // The start time tells the daemon from another process that has reused an old file's PID.
      if (Files.readString(process.resolve("stat")).contains(" " + pidAndStart[1] + " ")) {
        Files.writeString(process.resolve("autogroup"), nice);
      }
    } catch (IOException _) {
      // No process yet; or no autogroups or CAP_SYS_NICE, and then no daemon has a higher priority.
    }
  }
}
