package io.meshd.daemon.rest.container;

import io.meshd.api.Json;
import io.meshd.api.Mesh;
import io.meshd.api.Paths;
import io.meshd.api.http.ExecFrames;
import io.meshd.api.http.FrameReader;
import io.meshd.api.http.HttpWire;
import io.meshd.api.http.UnixHttp;
import io.meshd.daemon.cluster.control.ErrorText;
import io.meshd.daemon.cluster.control.FanIn;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A command that a manager runs in a task of this node. It makes Docker's exec calls on this
 * daemon's own socket, so it behaves like a local one, and translates them to {@link ExecFrames}.
 */
final class RelayedExec {
  private static final Duration HEARTBEAT = Duration.ofSeconds(2);

  private final UnixHttp api;
  private final Mesh.ExecCreateRequest request;
  private final boolean tty;
  private final String path;
  private volatile @Nullable String withdrawn;

  /** Creates the exec, without starting it. */
  RelayedExec(Path socket, String container, Mesh.ExecCreateRequest request) throws IOException {
    if (Boolean.TRUE.equals(request.privileged())) {
      throw new ApiException(400, "a privileged exec must be started on the task's node");
    }
    api = new UnixHttp(socket, "meshd");
    this.request = request;
    tty = Boolean.TRUE.equals(request.tty());
    try (UnixHttp.Answer created =
        call(api, "POST", Paths.CONTAINERS + "/" + container + "/exec", request, false)) {
      path = Paths.EXEC + "/" + Json.MAPPER.readValue(created.body(), Mesh.IdResponse.class).id();
    }
  }

  void run(Exchange.Upgraded client, TaskPermission permission) throws InterruptedException {
    ExecFrames out = new ExecFrames(client.out());
    boolean attached = Boolean.TRUE.equals(request.attachStdout());
    FanIn timers = new FanIn();
    FanIn input = new FanIn();
    timers.add("exec-heartbeat", () -> beat(out), _ -> {});
    try (UnixHttp.Answer command =
        call(
            api,
            "POST",
            path + "/start",
            new Mesh.ExecStartRequest(!attached, tty, request.consoleSize()),
            attached)) {
      if (attached) {
        timers.add("exec-check", () -> check(permission, command), _ -> {});
        input.add("exec-in", () -> copyInput(new FrameReader(client.in()), command), _ -> {});
        copyOutput(command.body(), tty, out);
      }
      out.write(ExecFrames.EXIT, attached ? exitCode() : "0");
    } catch (IOException | ApiException e) {
      fail(out, Objects.requireNonNullElse(withdrawn, String.valueOf(e.getMessage())));
    } finally {
      timers.stop();
    }
    input.await(); // closing with unread input would discard the last output
  }

  static void fail(ExecFrames out, String why) {
    try {
      out.write(ExecFrames.ERROR, why);
    } catch (IOException _) {
      // The client has gone.
    }
  }

  static void beat(ExecFrames out) throws IOException, InterruptedException {
    while (true) {
      Thread.sleep(HEARTBEAT);
      out.write(ExecFrames.STDOUT, "");
    }
  }

  private void check(TaskPermission permission, UnixHttp.Answer command)
      throws IOException, InterruptedException {
    withdrawn = permission.awaitWithdrawal();
    try (command) {
      kill();
    }
  }

  private void copyInput(FrameReader frames, UnixHttp.Answer command) throws IOException {
    try (command) {
      for (var frame = frames.next(); frame != null; frame = frames.next()) {
        if (withdrawn == null) {
          pass(frame, api, path, command.wire());
        }
      }
      if (tty) {
        kill(); // the Engine would leave the shell running
      }
    }
  }

  /** {@code path}: of the exec or the container. */
  static void pass(FrameReader.Frame frame, UnixHttp api, String path, HttpWire command) {
    try {
      if (frame.stream() == ExecFrames.RESIZE && frame.text().matches("h=\\d{1,5}&w=\\d{1,5}")) {
        call(api, "POST", path + "/resize?" + frame.text(), null, false).close();
      } else if (frame.stream() == ExecFrames.INPUT && frame.payload().length == 0) {
        command.outputEnd().close();
      } else if (frame.stream() == ExecFrames.INPUT) {
        command.out().write(frame.payload());
      }
    } catch (IOException | ApiException _) {
      // The command has ended first.
    }
  }

  static void copyOutput(InputStream command, boolean tty, ExecFrames out) throws IOException {
    if (tty) {
      out.copy(command, ExecFrames.STDOUT);
      return;
    }
    FrameReader frames = new FrameReader(command);
    for (var frame = frames.next(); frame != null; frame = frames.next()) {
      if (frame.stream() == ExecFrames.ERROR) {
        throw new IOException(frame.text());
      }
      out.write(
          frame.stream() == ExecFrames.STDOUT ? ExecFrames.STDOUT : ExecFrames.STDERR,
          frame.payload());
    }
  }

  private String exitCode() throws IOException {
    Mesh.ExecInspect state = inspect();
    if (state.running() || state.exitCode() == null || withdrawn != null) {
      throw new IOException("the command's output has ended before the command");
    }
    return state.exitCode().toString();
  }

  private void kill() throws IOException {
    Mesh.ExecInspect state = inspect();
    if (state.running() && state.pid() > 1) {
      ProcessHandle.of(state.pid()).stream()
          .flatMap(first -> Stream.concat(Stream.of(first), first.descendants()))
          .toList()
          .forEach(ProcessHandle::destroyForcibly);
    }
  }

  private Mesh.ExecInspect inspect() throws IOException {
    try (UnixHttp.Answer answer = call(api, "GET", path + "/json", null, false)) {
      return Json.MAPPER.readValue(answer.body(), Mesh.ExecInspect.class);
    }
  }

  static UnixHttp.Answer call(
      UnixHttp api, String method, String target, @Nullable Object body, boolean upgrade)
      throws IOException {
    UnixHttp.Answer answer =
        api.send(method, target, body == null ? null : Json.bytes(body), upgrade);
    if (answer.status() < 400) {
      return answer;
    }
    try (answer) {
      throw new ApiException(409, ErrorText.of(answer.status(), answer.body()));
    }
  }
}
