package io.meshd.daemon.rest.container;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import io.meshd.api.http.ExecFrames;
import io.meshd.api.http.FrameReader;
import io.meshd.api.http.UnixHttp;
import io.meshd.daemon.cluster.control.FanIn;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.tasks.runtime.TaskStatus;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Connects a manager's user with a one-off task of this node, in the frames of a {@link
 * RelayedExec}. The command does not depend on that connection: without it, only its input ends.
 */
final class RelayedAttach implements AutoCloseable {
  private static final Duration CHECK = Duration.ofMillis(50);

  /** How long after the end of its output a task may take to end. */
  private static final Duration END_LIMIT = Duration.ofSeconds(30);

  /** Ctrl-U and Ctrl-D. Without the first, a shell would execute a half-typed line. */
  private static final byte[] END_OF_TERMINAL_INPUT = {0x15, 0x04};

  private final UnixHttp api;
  private final String path;
  private final boolean tty;
  private final Supplier<@Nullable TaskStatus> status;
  private final UnixHttp.Answer command;
  private final CountDownLatch over = new CountDownLatch(1);

  /** Kept here, because the node forgets the task while a slow client may still read. */
  private volatile @Nullable TaskStatus end;

  private volatile @Nullable String withdrawn;

  /** The terminal's newest size, until the container runs and can take it. */
  private final AtomicReference<FrameReader.@Nullable Frame> size = new AtomicReference<>();

  /** Attaches to the container. {@code status}: the task's, or null once it is removed. */
  RelayedAttach(Path socket, String container, boolean tty, Supplier<@Nullable TaskStatus> status)
      throws IOException {
    this.api = new UnixHttp(socket, "meshd");
    this.path = Paths.CONTAINERS + "/" + container;
    this.tty = tty;
    this.status = status;
    command = attach();
  }

  private UnixHttp.Answer attach() throws IOException {
    return RelayedExec.call(
        api, "POST", path + "/attach?stream=1&stdin=1&stdout=1&stderr=1", null, true);
  }

  void run(Exchange.Upgraded client, TaskPermission permission) throws InterruptedException {
    ExecFrames out = new ExecFrames(client.out());
    FanIn timers = new FanIn();
    FanIn input = new FanIn();
    timers.add("attach-heartbeat", () -> RelayedExec.beat(out), _ -> {});
    timers.add("attach-check", () -> check(permission), _ -> {});
    timers.add("attach-task", this::followTask, _ -> {});
    input.add("attach-in", () -> copyInput(new FrameReader(client.in())), _ -> {});
    try (command) {
      copyOutput(out);
      var _ = over.await(END_LIMIT.toNanos(), TimeUnit.NANOSECONDS);
      writeResult(out);
    } catch (IOException | ApiException e) {
      RelayedExec.fail(out, Objects.requireNonNullElse(withdrawn, String.valueOf(e.getMessage())));
    } finally {
      timers.stop();
    }
    if (tty && end == null) {
      Thread.ofVirtual().name("attach-hang-up").start(this::endTerminalInput);
    }
    input.await(); // closing with unread input would discard the last output
  }

  private void check(TaskPermission permission) throws IOException, InterruptedException {
    withdrawn = permission.awaitWithdrawal();
    close();
  }

  /** Passes the terminal's size on once the container runs, and keeps the task's result. */
  private void followTask() throws IOException, InterruptedException {
    while (withdrawn == null && !endedWithoutExit()) {
      Thread.sleep(CHECK);
      TaskStatus now = status.get();
      FrameReader.Frame resize = now == null || now.pid() == null ? null : size.getAndSet(null);
      if (resize != null) {
        RelayedExec.pass(resize, api, path, command.wire());
      }
      if (end == null && now != null && now.phase().terminal()) {
        end = now;
        over.countDown();
      }
      if (end == null && now == null) {
        withdrawn = "the task was removed";
      }
    }
    close();
  }

  /** The Engine does not end the output of a container that was never started. */
  private boolean endedWithoutExit() {
    TaskStatus last = end;
    return last != null && last.exitCode() == null;
  }

  private void copyOutput(ExecFrames out) throws IOException {
    try {
      RelayedExec.copyOutput(command.body(), tty, out);
    } catch (IOException e) {
      if (!endedWithoutExit()) {
        throw e;
      }
    }
  }

  private void copyInput(FrameReader frames) throws IOException {
    try {
      for (var frame = frames.next(); frame != null; frame = frames.next()) {
        // With a terminal, the Engine would take the end of the input for a detach.
        boolean detaches = tty && frame.payload().length == 0;
        if (frame.stream() == ExecFrames.RESIZE) {
          size.set(frame);
        } else if (withdrawn == null && !detaches) {
          RelayedExec.pass(frame, api, path, command.wire());
        }
      }
    } finally {
      close();
    }
  }

  private void writeResult(ExecFrames out) throws IOException {
    TaskStatus last = end;
    if (last == null || withdrawn != null) {
      throw new IOException("the command's output has ended before the command");
    }
    Integer code = last.exitCode();
    String error = Objects.requireNonNullElse(last.err(), "the task was stopped");
    if (code == null && last.phase() == TaskStatus.Phase.FAILED) {
      // For a program that cannot be started, only the Engine has the shell's 126 or 127.
      try (UnixHttp.Answer answer = RelayedExec.call(api, "GET", path + "/json", null, false)) {
        JsonNode state = Json.MAPPER.readTree(answer.body()).path("State");
        code = state.path("ExitCode").asInt();
      } catch (ApiException _) {
        throw new IOException(error);
      }
      if (code != 0) {
        out.write(ExecFrames.STDERR, error + "\n");
      }
    }
    // A command that was stopped has not done its work, even if it exits with 0.
    if (last.phase() != TaskStatus.Phase.COMPLETE
        && (last.phase() != TaskStatus.Phase.FAILED || code == null || code == 0)) {
      throw new IOException(error);
    }
    out.write(ExecFrames.EXIT, String.valueOf(code));
  }

  /** A terminal's input cannot be closed, so a shell would wait for its lost user for ever. */
  private void endTerminalInput() {
    try (UnixHttp.Answer terminal = attach()) {
      FanIn output = new FanIn();
      output.add(
          "attach-discard",
          () -> terminal.body().transferTo(OutputStream.nullOutputStream()),
          _ -> {});
      for (TaskStatus now = status.get();
          now != null && !now.phase().terminal();
          now = status.get()) {
        terminal.wire().out().write(END_OF_TERMINAL_INPUT);
        Thread.sleep(Duration.ofSeconds(1));
      }
    } catch (IOException | ApiException _) {
      // The command has ended, or the Engine with it.
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /** Detaches. The Engine then closes the input of a command without a terminal. */
  @Override
  public void close() throws IOException {
    over.countDown();
    command.close();
  }
}
