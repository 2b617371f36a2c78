package io.meshd.cli.stack;

import io.meshd.api.Paths;
import io.meshd.api.Tasks;
import io.meshd.api.http.FrameReader;
import io.meshd.api.http.UnixHttp;
import io.meshd.cli.command.Session;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.stream.Collectors;

/**
 * The end of a failed task's log. It is shown only on a terminal, since CI logs are often public.
 */
final class CrashLog {
  private static final int LINES = 10;
  private static final String INDENT = "\n    ";

  private CrashLog() {}

  /** Returns indented lines, each after a line feed. */
  static String of(Session session, Tasks.Task task) {
    String command = "`meshctl service logs " + HumanText.shortId(task.id()) + "`";
    String log = session.terminal() ? read(session.api(), task) : "";
    return log.isBlank()
        ? INDENT + command + " shows the task's log"
        : INDENT
            + "The last lines of "
            + command
            + ":"
            + log.lines().map(line -> INDENT + "| " + line).collect(Collectors.joining());
  }

  private static String read(ApiClient api, Tasks.Task task) {
    String path = Paths.TASKS + "/" + task.id() + "/logs?stdout=1&stderr=1&tail=" + LINES;
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    try (UnixHttp.Answer response = api.open("GET", path, null, false)) {
      if (Boolean.TRUE.equals(task.spec().containerSpec().tty())) {
        response.body().transferTo(text);
      } else {
        FrameReader frames = new FrameReader(response.body());
        for (FrameReader.Frame frame = frames.next(); frame != null; frame = frames.next()) {
          text.write(frame.payload());
        }
      }
    } catch (IOException | Failure _) {
      // The command that is named instead reports this error.
    }
    return text.toString(StandardCharsets.UTF_8);
  }
}
