package io.meshd.daemon.rest.logs;

import io.meshd.daemon.tasks.runtime.TaskLogs;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The place up to which a task's log was copied. Several lines may have the same time, so it counts
 * those of the last one.
 */
final class LogPosition {
  /** When the first response began, by this node's clock. */
  private @Nullable Instant opened;

  /** The last line's time by its node's clock; null before the first line. */
  private @Nullable Instant time;

  /** Lines with that time. */
  private int lines;

  /** Lines with that time that the node's next answer repeats. */
  private int repeated;

  /** Returns the request for the rest of the log. */
  LogRequest rest(LogRequest request) {
    repeated = lines;
    if (time != null) {
      return request.from(time);
    }
    if (opened == null) {
      return request;
    }
    // Without a line so far, the tail must not cut off what was written meanwhile.
    Instant since = request.selection().since();
    return request.selection().tail() == 0 && (since == null || since.isBefore(opened))
        ? request.from(opened)
        : request.withAllLines();
  }

  /** Notes that the node has begun a response. */
  void opened() {
    if (opened == null) {
      opened = Instant.now();
    }
  }

  /** Advances by a line, and returns false if the line was copied before. */
  boolean advance(TaskLogs.Line line) {

    Instant written = Objects.requireNonNullElseGet(line.time(), Instant::now);
    if (!written.equals(time)) {
      time = written;
      lines = 0;
      repeated = 0;
    } else if (repeated > 0) {
      repeated--;
      return false;
    }
    lines++;
    return true;
  }
}
