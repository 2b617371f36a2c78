package io.meshd.cli.container;

import io.meshd.api.Mesh;
import io.meshd.api.Paths;
import io.meshd.api.PlainText;
import io.meshd.api.http.ExecFrames;
import io.meshd.api.http.FrameReader;
import io.meshd.api.http.UnixHttp;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.SignalHandler;
import io.meshd.cli.command.TerminalMode;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.EnvSpec;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.http.ApiFailure;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    description = {
      "Execute a command in a running task",
      "",
      "On a manager, the task may run on any node. Name it by its ID, as web.2, or by its service. The exact name of a container on this node comes first, and a prefix of an ID last."
    })
public final class ContainerExec extends CliCommand {
  @Mixin CommandFlags flags = new CommandFlags();

  @Option(
      names = {"-d", "--detach"},
      description = "Detached mode: run command in the background")
  boolean detach;

  @Option(
      names = {"-w", "--workdir"},
      paramLabel = "string",
      description = "Working directory inside the container")
  @Nullable String workdir;

  @Option(
      names = {"-u", "--user"},
      paramLabel = "string",
      description = "Username or UID (format: \"<name|uid>[:<group|gid>]\")")
  @Nullable String user;

  @Override
  public Arguments rule() {
    return Arguments.atLeast(2, "[OPTIONS] CONTAINER COMMAND [ARG...]").afterOptions();
  }

  @Override
  public Set<String> unsupportedFlags() {
    return Set.of("detach-keys", "env-file", "privileged");
  }

  @Override
  public int run() {
    if (!detach) {
      flags.checkTerminal();
    }
    List<Integer> size = flags.tty && !detach ? TerminalMode.size() : null;
    Mesh.ExecCreateRequest request =
        new Mesh.ExecCreateRequest(
            flags.interactive && !detach,
            !detach,
            !detach,
            flags.tty,
            List.copyOf(arguments.subList(1, arguments.size())),
            flags.env.stream().map(EnvSpec::text).toList(),
            workdir,
            user,
            false,
            null,
            size,
            null);
    Mesh.IdResponse created;
    try {
      created =
          api()
              .post(
                  Paths.CONTAINERS + "/" + ApiClient.encode(argument(0)) + "/exec",
                  request,
                  Mesh.IdResponse.class);
    } catch (ApiFailure e) {
      return new ClusterExec(session(), flags.tty && !detach, flags.interactive && !detach)
          .run(argument(0), request, e);
    }
    String path = Paths.EXEC + "/" + ApiClient.encode(created.id());
    Mesh.ExecStartRequest start = new Mesh.ExecStartRequest(detach, flags.tty, size);
    if (detach) {
      api().call("POST", path + "/start", start);
      return 0;
    }
    try (SignalHandler _ =
            flags.tty ? new SignalHandler(SignalHandler.WINDOW_CHANGE, () -> resize(path)) : null;
        UnixHttp.Answer answer = api().open("POST", path + "/start", start, true);
        TerminalMode _ = flags.tty && flags.interactive ? TerminalMode.raw() : null) {
      if (flags.tty) {
        resize(path); // Engines before 23 ignore the size in the request
      }
      if (flags.interactive) {
        sendInput(answer);
      }
      copyOutput(answer);
    } catch (IOException e) {
      throw new Failure("connection to the task failed: " + e.getMessage());
    }
    Integer code = api().get(path + "/json", Mesh.ExecInspect.class).exitCode();
    if (code == null) {
      throw new Failure("the command's output has ended before the command");
    }
    return code;
  }

  /** Synchronized, so that the size that is sent last is the newest. */
  private synchronized void resize(String path) {
    List<Integer> size = TerminalMode.size();
    if (size == null) {
      return;
    }
    String target = "%s/resize?h=%d&w=%d".formatted(path, size.getFirst(), size.getLast());
    try {
      api().call("POST", target, null);
    } catch (Failure e) {
      // The command keeps its size, or has ended.
    }
  }

  /** Sends what the user types, on a daemon thread: meshctl ends when the command does. */
  private void sendInput(UnixHttp.Answer answer) {
    InputStream in = session().in();
    Thread thread =
        new Thread(
            () -> {
              try {
                answer.send(in);
              } catch (IOException e) {
                // The command ended first; its output says why.
              }
            },
            "stdin");
    thread.setDaemon(true);
    thread.start();
  }

  private void copyOutput(UnixHttp.Answer answer) throws IOException {
    if (flags.tty) {
      copy(answer.body());
      return;
    }
    FrameReader frames = new FrameReader(answer.body());
    for (FrameReader.Frame frame = frames.next(); frame != null; frame = frames.next()) {
      if (frame.stream() == ExecFrames.ERROR) {
        throw new Failure("Error response from daemon: " + PlainText.line(frame.text()));
      }
      session().pass(frame.stream() != ExecFrames.STDOUT, frame.payload());
    }
  }
}
