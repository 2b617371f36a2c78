package io.meshd.daemon.rest.container;

import io.meshd.api.Mesh;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.rest.logs.LogFrames;
import io.meshd.daemon.tasks.process.ExecProcess;
import io.meshd.daemon.tasks.process.LocalTasks;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An exec in a process task. States: created -> running -> ended; it can be started once. */
final class ExecSession {
  private static final Logger LOG = LoggerFactory.getLogger(ExecSession.class);

  /** The exit code of a command that could not be started, as in a shell. */
  private static final int NOT_STARTED = 127;

  private final String id;
  private final String taskId;
  private final Mesh.ExecCreateRequest request;
  private int columns = 80;
  private int rows = 24;
  private @Nullable ExecProcess process;
  private @Nullable Integer exitCode;
  private boolean started;

  ExecSession(String id, String taskId, Mesh.ExecCreateRequest request) {
    this.id = id;
    this.taskId = taskId;
    this.request = request;
    size(request.consoleSize());
  }

  /** {@code console}: Docker's ConsoleSize, height before width. */
  synchronized void size(@Nullable List<Integer> console) {
    if (console != null && console.size() == 2) {
      resize(console.get(1), console.get(0));
    }
  }

  synchronized void resize(int newColumns, int newRows) {
    if (newColumns > 0 && newRows > 0) {
      columns = newColumns;
      rows = newRows;
      if (process != null && exitCode == null) {
        process.resize(columns, rows);
      }
    }
  }

  boolean tty() {
    return Boolean.TRUE.equals(request.tty());
  }

  synchronized boolean ended() {
    return exitCode != null;
  }

  synchronized boolean started() {
    return started;
  }

  synchronized Mesh.ExecInspect inspect() {
    ExecProcess running = process;
    return new Mesh.ExecInspect(
        id,
        running != null && exitCode == null,
        exitCode,
        running == null ? 0 : (int) running.pid(),
        taskId);
  }

  /**
   * Starts the command.
   *
   * @return false when the exec was started before
   * @throws IOException with a complete sentence
   */
  synchronized boolean start(LocalTasks tasks) throws IOException {
    if (started) {
      return false;
    }
    started = true;
    try {
      process =
          tasks.exec(
              taskId,
              request.cmd(),
              Objects.requireNonNullElse(request.env(), List.of()),
              request.workingDir(),
              tty(),
              columns,
              rows);
    } catch (IOException | RuntimeException e) {
      exitCode = NOT_STARTED; // it is over, and makes room for others
      throw e;
    }
    return true;
  }

  private synchronized ExecProcess process() {
    return Objects.requireNonNull(process, "not started");
  }

  /** Waits until the command has ended, with its input closed and its output dropped. */
  void runDetached() throws InterruptedException {
    ExecProcess running = process();
    Thread out = pump(running.stdout(), OutputStream.nullOutputStream());
    Thread err = pump(running.stderr(), OutputStream.nullOutputStream());
    close(running.stdin());
    finish(running);
    out.join();
    err.join();
  }

  /** Connects the command's streams with the client's until all output is written. */
  void runAttached(Exchange.Upgraded client) throws InterruptedException {
    ExecProcess running = process();
    if (Boolean.TRUE.equals(request.attachStdin())) {
      thread("exec-in").start(() -> copyInput(client.in(), running.stdin()));
    } else {
      close(running.stdin());
    }
    ReentrantLock lock = new ReentrantLock();
    Thread out = pump(running.stdout(), tty() ? client.out() : framed(client.out(), lock, false));
    Thread err = pump(running.stderr(), tty() ? client.out() : framed(client.out(), lock, true));
    out.join();
    err.join();
    finish(running);
  }

  private void finish(ExecProcess running) throws InterruptedException {
    int code = running.waitFor();
    synchronized (this) {
      exitCode = code;
    }
  }

  /** Ends a command with a terminal when the client disconnects; as in Docker, others run on. */
  void onDisconnect() {
    if (tty()) {
      process().kill();
    }
  }

  private static void copyInput(InputStream from, OutputStream to) {
    try {
      byte[] buffer = new byte[16 << 10];
      for (int count = from.read(buffer); count >= 0; count = from.read(buffer)) {
        to.write(buffer, 0, count);
        to.flush();
      }
    } catch (IOException e) {
      LOG.debug("exec input stream closed: {}", e.getMessage());
    } finally {
      close(to);
    }
  }

  /** Makes a thread for a stream: reads of a command's output block a virtual thread's carrier. */
  private static Thread.Builder thread(String name) {
    return Thread.ofPlatform().daemon().name(name);
  }

  private static Thread pump(InputStream from, OutputStream to) {
    return thread("exec-out")
        .start(
            () -> {
              OutputStream target = to;
              try {
                byte[] buffer = new byte[32 << 10];
                for (int count = from.read(buffer); count >= 0; count = from.read(buffer)) {
                  target = write(target, buffer, count);
                }
              } catch (IOException e) {
                LOG.debug("exec output stream closed: {}", e.getMessage());
              }
            });
  }

  /** Writes output; after a disconnect it is dropped, so that the command does not block. */
  private static OutputStream write(OutputStream to, byte[] buffer, int count) {
    try {
      to.write(buffer, 0, count);
      return to;
    } catch (IOException _) {
      return OutputStream.nullOutputStream();
    }
  }

  private static OutputStream framed(OutputStream to, ReentrantLock lock, boolean stderr) {
    return new OutputStream() {
      @Override
      public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
      }

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        lock.lock();
        try {
          LogFrames.write(
              to, stderr, java.util.Arrays.copyOfRange(bytes, offset, offset + length), length);
        } finally {
          lock.unlock();
        }
      }
    };
  }

  private static void close(OutputStream stream) {
    try {
      stream.close();
    } catch (IOException e) {
      LOG.debug("cannot close the exec input stream: {}", e.getMessage());
    }
  }
}
