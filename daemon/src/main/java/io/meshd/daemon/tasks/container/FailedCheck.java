package io.meshd.daemon.tasks.container;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.daemon.tasks.runtime.TaskLogs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A failed run of a container's health check.
 *
 * @param exitCode negative if it timed out or could not start
 * @param output may hold secrets, so it is shown only in the task's logs
 */
record FailedCheck(int exitCode, String output, Instant end) {
  /** The newest in the Engine's {@code State.Health}, or null. */
  static @Nullable FailedCheck last(JsonNode health) {
    FailedCheck last = null;
    for (JsonNode run : health.path("Log")) {
      if (run.path("ExitCode").asInt() != 0) {
        last =
            new FailedCheck(
                run.path("ExitCode").asInt(),
                run.path("Output").asText(),
                time(run.path("End").asText()));
      }
    }
    return last;
  }

  private static Instant time(String text) {
    try {
      return Instant.parse(text);
    } catch (DateTimeException _) {
      return Instant.EPOCH;
    }
  }

  String summary() {
    return exitCode < 0
        ? "health check timed out or could not start"
        : "health check exited with " + exitCode;
  }

  void writeTo(TaskLogs.LogSink sink, TaskLogs.Selection selection) throws IOException {
    if (selection.includes(end) && selection.tail() != 0) {
      String line = "meshd: " + summary() + ": " + output.strip().replace('\n', ' ');
      sink.line(
          new TaskLogs.Line(
              true, line.getBytes(StandardCharsets.UTF_8), selection.times() ? end : null, ""));
    }
  }
}
