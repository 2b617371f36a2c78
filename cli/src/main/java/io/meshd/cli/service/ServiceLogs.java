package io.meshd.cli.service;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Paths;
import io.meshd.api.http.ExecFrames;
import io.meshd.api.http.FrameReader;
import io.meshd.api.http.UnixHttp;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(description = "Fetch the logs of a service or task")
public final class ServiceLogs extends CliCommand {

  private static final int BUFFER_BYTES = 64 * 1024;

  @Mixin LogFlags flags = new LogFlags();

  @Override
  public Arguments rule() {
    return Arguments.exactly(1, "[OPTIONS] SERVICE|TASK");
  }

  @Override
  public int run() {
    String target = argument(0);
    JsonNode service = api().find(Paths.SERVICES, target, "");
    JsonNode task = service == null ? api().find(Paths.TASKS, target, "") : null;
    if (service == null && task == null) {
      throw new Failure("no such task or service: " + target);
    }
    JsonNode template =
        service == null
            ? Objects.requireNonNull(task).path("Spec")
            : service.path("Spec").path("TaskTemplate");
    // Output of a terminal is plain text: its lines have no details to name the task by.
    boolean plain = flags.raw || template.path("ContainerSpec").path("TTY").asBoolean();
    String path =
        (service == null ? Paths.TASKS : Paths.SERVICES)
            + "/"
            + ApiClient.encode(target)
            + flags.request(flags.timestamps, flags.details || !plain);
    long widest =
        service == null
            ? task == null ? 1 : task.path("Slot").asLong()
            : service.path("Spec").path("Mode").path("Replicated").path("Replicas").asLong(1);
    LogLines lines = plain ? null : new LogLines(api(), flags, String.valueOf(widest).length());
    try (UnixHttp.Answer answer = api().open("GET", path, null, false)) {
      if (LogLines.isOfTerminal(answer)) {
        copy(answer.body()); // of a terminal: text without frames
      } else {
        copy(new BufferedInputStream(answer.body(), BUFFER_BYTES), lines);
      }
    } catch (IOException e) {
      throw new Failure("error reading logs: " + e.getMessage());
    }
    return 0;
  }

  /** Prints the lines that have arrived together with one write. */
  private void copy(InputStream in, @Nullable LogLines lines) throws IOException {
    FrameReader frames = new FrameReader(in);
    ByteArrayOutputStream batch = new ByteArrayOutputStream();
    boolean stderr = false;
    try {
      for (var frame = LogLines.next(frames); frame != null; frame = LogLines.next(frames)) {
        if (stderr != (frame.stream() == ExecFrames.STDERR)) {
          print(batch, stderr);
          stderr = !stderr;
        }
        batch.writeBytes(lines == null ? frame.payload() : lines.format(frame.payload()));
        if (in.available() == 0 || batch.size() >= BUFFER_BYTES) {
          print(batch, stderr);
        }
      }
    } finally {
      print(batch, stderr);
    }
  }

  private void print(ByteArrayOutputStream batch, boolean stderr) {
    session().pass(stderr, batch.toByteArray());
    batch.reset();
  }
}
