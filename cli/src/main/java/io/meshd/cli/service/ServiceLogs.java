package io.meshd.cli.service;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Paths;
import io.meshd.api.http.FrameReader;
import io.meshd.api.http.UnixHttp;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.TimeSpec;
import io.meshd.cli.http.ApiClient;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(description = "Fetch the logs of a service or task")
public final class ServiceLogs extends CliCommand {
  private static final String RAW_STREAM = "application/vnd.docker.raw-stream";
  private static final int BUFFER_BYTES = 64 * 1024;

  @Option(
      names = {"-f", "--follow"},
      description = "Follow log output")
  boolean follow;

  @Option(
      names = {"-n", "--tail"},
      paramLabel = "string",
      description = "Number of lines to show from the end of the logs (default \"all\")")
  String tail = "all";

  @Option(
      names = {"-t", "--timestamps"},
      description = "Show timestamps")
  boolean timestamps;

  @Option(names = "--details", description = "Show extra details provided to logs")
  boolean details;

  @Option(names = "--no-resolve", description = "Do not map IDs to Names in output")
  boolean noResolve;

  @Option(names = "--no-task-ids", description = "Do not include task IDs in output")
  boolean noTaskIds;

  @Option(names = "--no-trunc", description = "Do not truncate output")
  boolean noTrunc;

  @Option(names = "--raw", description = "Do not neatly format logs")
  boolean raw;

  @Option(
      names = "--since",
      paramLabel = "string",
      description =
          "Show logs since timestamp (e.g. \"2013-01-02T13:23:37Z\") or relative (e.g. \"42m\" for 42"
              + " minutes)")
  String since = "";

  /** Docker has it for containers only. */
  @Option(
      names = "--until",
      paramLabel = "string",
      description = "Show logs before a timestamp or relative time (same formats as --since)")
  String until = "";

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
    boolean plain = raw || template.path("ContainerSpec").path("TTY").asBoolean();
    String path =
        "%s/%s/logs?stdout=1&stderr=1&follow=%d&timestamps=%d&details=%d&tail=%s"
            .formatted(
                service == null ? Paths.TASKS : Paths.SERVICES,
                ApiClient.encode(target),
                follow ? 1 : 0,
                timestamps ? 1 : 0,
                details || !plain ? 1 : 0,
                ApiClient.encode(tail));
    if (!since.isEmpty()) {
      path += "&since=" + TimeSpec.seconds(since, Instant.now());
    }
    if (!until.isEmpty()) {
      path += "&until=" + TimeSpec.seconds(until, Instant.now());
    }
    long widest =
        service == null
            ? task == null ? 1 : task.path("Slot").asLong()
            : service.path("Spec").path("Mode").path("Replicated").path("Replicas").asLong(1);
    LogLines lines =
        plain
            ? null
            : new LogLines(
                api(),
                new LogLines.Style(timestamps, details, noResolve, noTaskIds, noTrunc),
                String.valueOf(widest).length());
    try (UnixHttp.Answer answer = api().open("GET", path, null, false)) {
      if (RAW_STREAM.equals(answer.headers().get("content-type"))) {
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
    PrintStream target = out();
    try {
      for (FrameReader.Frame frame = frames.next(); frame != null; frame = frames.next()) {
        byte[] payload = frame.payload();
        if (frame.stream() == 3) {
          throw new Failure(
              "error from daemon in stream: "
                  + new String(payload, StandardCharsets.UTF_8).strip());
        }
        PrintStream next = frame.stream() == 2 ? session().err() : out();
        if (!next.equals(target)) {
          print(batch, target);
          target = next;
        }
        batch.writeBytes(lines == null ? payload : lines.format(payload));
        if (in.available() == 0 || batch.size() >= BUFFER_BYTES) {
          print(batch, target);
        }
      }
    } finally {
      print(batch, target);
    }
  }

  private static void print(ByteArrayOutputStream batch, PrintStream target) {
    target.write(batch.toByteArray(), 0, batch.size());
    target.flush();
    batch.reset();
  }
}
