package io.meshd.daemon.tasks.container;

import io.meshd.daemon.tasks.runtime.StoredTask;
import io.meshd.daemon.tasks.runtime.TaskLogs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the log of a task that keeps its container, until the task ends. The Engine ends a
 * followed log at each exit, so each later run is requested from the time of the last line.
 */
final class ContinuedLog {
  private static final Logger LOG = LoggerFactory.getLogger(ContinuedLog.class);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  private final ContainerLog log;
  private final ContainerTask task;
  private final TaskLogs.Selection wanted;
  private final TaskLogs.LogSink sink;
  private @Nullable Instant newest;

  ContinuedLog(
      ContainerLog log, ContainerTask task, TaskLogs.Selection wanted, TaskLogs.LogSink sink) {
    this.log = log;
    this.task = task;
    this.wanted = wanted;
    this.sink = sink;
  }

  void follow() throws IOException, InterruptedException {
    Instant begun = Instant.now();
    Instant first =
        wanted.since() == null || wanted.since().isBefore(begun) ? begun : wanted.since();
    StoredTask before = task.stored();
    read(wanted.tail(), wanted.since());
    while (!before.phase().terminal() && awaitChange(before)) {
      before = task.stored();
      read(-1, newest == null ? first : newest.plusNanos(1));
    }
  }

  private void read(int tail, @Nullable Instant since) throws IOException {
    try {
      log.read(
          new TaskLogs.Selection(tail, true, true, wanted.details(), since, wanted.until()),
          this::pass);
    } catch (UncheckedIOException e) {
      throw e.getCause();
    } catch (RefusedException e) {
      throw e;
    } catch (IOException e) {
      LOG.debug("the log of task {} continues with its Engine: {}", task.task().id(), e.toString());
    }
  }

  private void pass(TaskLogs.Line line) {
    Instant time = Objects.requireNonNull(line.time());
    newest = newest == null || time.isAfter(newest) ? time : newest;
    try {
      sink.line(
          wanted.times()
              ? line
              : new TaskLogs.Line(line.stderr(), line.text(), null, line.details()));
    } catch (IOException e) {
      throw new UncheckedIOException(
          e); // the client's error, which must not look like the Engine's
    }
  }

  /**
   * Waits until the container may have further lines; false if none is wanted any more. With
   * live-restore, a log ends with the Engine while its container runs on.
   */
  private boolean awaitChange(StoredTask before) throws InterruptedException {
    do {
      Thread.sleep(POLL_INTERVAL);
      if (wanted.until() != null && Instant.now().isAfter(wanted.until())) {
        return false;
      }
    } while (task.stored().status().equals(before.status()) && !before.runs());
    return true;
  }
}
