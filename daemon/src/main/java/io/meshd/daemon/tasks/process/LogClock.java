package io.meshd.daemon.tasks.process;

import io.meshd.dataplane.sys.thread.AlignedSleep;
import java.io.IOException;
import java.nio.file.ClosedWatchServiceException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notes the times of tasks' output. A quiet task costs nothing: a watch on its folder reports the
 * first write. Then its logs are looked at in short intervals, so that a task that writes a lot
 * does not wake the daemon with every line, until it is quiet again.
 */
final class LogClock implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LogClock.class);

  /** How exact the times of a busy log are. */
  private static final Duration INTERVAL = Duration.ofMillis(50);

  /** Intervals without output until the watch takes over. */
  private static final int QUIET_INTERVALS = 10;

  private final Set<TaskOutput> followed = ConcurrentHashMap.newKeySet();

  /** Outputs whose times could not be written at the last try: the disk may be full. */
  private final Set<TaskOutput> failing = ConcurrentHashMap.newKeySet();

  private volatile boolean closed;

  /** Watches a task's folder for the next write. */
  @FunctionalInterface
  interface Watch {
    void rearm() throws IOException;
  }

  /** Follows the output of a task that writes; returns at once. */
  void follow(String taskId, TaskOutput output, Watch watch) {
    if (!followed.add(output)) {
      return;
    }
    Thread.ofVirtual()
        .name("log-clock")
        .start(
            () -> {
              try {
                untilQuiet(taskId, output);
                if (!closed) {
                  watch.rearm();
                  var _ = noteTimes(taskId, output); // written before the watch saw it
                }
              } catch (NoSuchFileException | ClosedWatchServiceException _) {
                failing.remove(output); // the task was removed, or the daemon ends
              } catch (IOException e) {
                LOG.warn("task {}: cannot record log timestamps: {}", taskId, e.toString());
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
            });
  }

  private void untilQuiet(String taskId, TaskOutput output)
      throws NoSuchFileException, InterruptedException {
    try {
      for (int quiet = 0; quiet < QUIET_INTERVALS && !closed; quiet++) {
        if (noteTimes(taskId, output)) {
          quiet = 0;
        }
        AlignedSleep.await(INTERVAL);
      }
    } finally {
      followed.remove(output);
    }
  }

  /** Returns false also when the times cannot be written; the next output is another try. */
  private boolean noteTimes(String taskId, TaskOutput output) throws NoSuchFileException {
    try {
      boolean written = output.noteTimes();
      if (failing.remove(output)) {
        LOG.info("task {}: recording log timestamps again", taskId);
      }
      return written;
    } catch (NoSuchFileException e) {
      throw e;
    } catch (IOException e) {
      if (failing.add(output)) {
        LOG.warn("task {}: cannot record log timestamps: {}", taskId, e.toString());
      }
      return false;
    }
  }

  @Override
  public void close() {
    closed = true;
  }
}
