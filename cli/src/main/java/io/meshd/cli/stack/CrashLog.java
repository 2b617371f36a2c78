package io.meshd.cli.stack;

import io.meshd.api.Paths;
import io.meshd.api.PlainText;
import io.meshd.api.Services;
import io.meshd.api.TaskHealth;
import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
import io.meshd.api.http.ExecFrames;
import io.meshd.api.http.FrameReader;
import io.meshd.api.http.UnixHttp;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.service.Rollout;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The last lines of the tasks that have failed a deploy. Where it cannot read them in time, or
 * {@code quiet} is set, it only names the command that shows them.
 */
record CrashLog(ApiClient api, boolean quiet) {
  private static final int LINES = 10;
  private static final int LINE_LENGTH = 400;
  private static final Duration LIMIT = Duration.ofSeconds(10);

  /** No further log is requested after this time. */
  private static final Duration TOTAL_LIMIT = Duration.ofSeconds(15);

  /** Colours and cursor movements (ECMA-48, CSI), which would be unreadable when escaped. */
  private static final Pattern CONTROL_SEQUENCE = Pattern.compile("\033\\[[0-?]*[ -/]*[@-~]");

  /**
   * Returns lines, each after a line feed.
   *
   * @param ofRollback whether the services were rolled back on purpose
   */
  String of(Stream<Rollout> services, boolean ofRollback) {
    long end = System.nanoTime() + TOTAL_LIMIT.toNanos();
    return services
        .flatMap(
            service ->
                culprit(service, ofRollback).stream()
                    .map(task -> describe(service, task, !quiet && System.nanoTime() - end < 0)))
        .collect(Collectors.joining());
  }

  /** An unhealthy task, or else the last one that has failed, or one that is still awaited. */
  private static Optional<Tasks.Task> culprit(Rollout rollout, boolean ofRollback) {
    Services.Service service = rollout.service();
    Services.UpdateStatus update = service.updateStatus();
    boolean undone = !ofRollback && update != null && update.rollback();
    List<Tasks.Task> sent = undone ? rollout.outdated() : rollout.current();
    Predicate<Tasks.Task> wanted = task -> undone || !task.desires(TaskState.SHUTDOWN);
    Predicate<Tasks.Task> awaited =
        task ->
            task.is(TaskState.STARTING)
                || (task.is(TaskState.RUNNING)
                    && (service.jobStatus() != null || !task.runsWell()));
    return newest(sent, wanted.and(task -> task.is(TaskHealth.UNHEALTHY)))
        .or(new Rollout(service, sent, sent, 0, rollout.nodes())::lastCrash)
        .or(() -> newest(sent, wanted.and(awaited)));
  }

  private static Optional<Tasks.Task> newest(List<Tasks.Task> tasks, Predicate<Tasks.Task> which) {
    return tasks.reversed().stream().filter(which).findFirst();
  }

  private String describe(Rollout rollout, Tasks.Task task, boolean withLines) {
    String name = rollout.service().spec().name();
    String command = "`meshctl service logs " + HumanText.shortId(task.id()) + "`";
    String log = withLines ? CONTROL_SEQUENCE.matcher(read(task)).replaceAll("") : "";
    List<String> lines = log.lines().filter(line -> !line.isBlank()).toList();
    return lines.isEmpty()
        ? "\n" + command + " shows the log of " + name
        : lines.stream()
            .skip(Math.max(0, lines.size() - LINES))
            .map(line -> "\n  | " + PlainText.line(line.replace("\t", "    "), LINE_LENGTH))
            .collect(
                Collectors.joining("", "\nThe last lines of " + name + " (" + command + "):", ""));
  }

  /** Returns what has arrived within the time limit. */
  private String read(Tasks.Task task) {
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    Thread reader = Thread.ofVirtual().start(() -> copy(task, text));
    try {
      var _ = reader.join(LIMIT);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    reader.interrupt();
    return text.toString(StandardCharsets.UTF_8);
  }

  private void copy(Tasks.Task task, ByteArrayOutputStream text) {
    String path = Paths.TASKS + "/" + task.id() + "/logs?stdout=1&stderr=1&tail=" + LINES;
    try (UnixHttp.Answer response = api.open("GET", path, null, false)) {
      if (Boolean.TRUE.equals(task.spec().containerSpec().tty())) {
        response.body().transferTo(text);
        return;
      }
      FrameReader frames = new FrameReader(response.body());
      for (var frame = frames.next();
          frame != null && frame.stream() != ExecFrames.ERROR;
          frame = frames.next()) {
        text.write(frame.payload());
      }
    } catch (IOException | Failure _) {
      // The command that is named instead reports this error.
    }
  }
}
