package io.meshd.daemon.tasks.process;

import io.meshd.dataplane.sys.Pty;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A running command of {@code exec}. Its output ends with it, even if a process that it left behind
 * runs on. With a terminal, {@code stdout} has all output, {@code stderr} none; the terminal closes
 * when the command has ended and its output was read. Read both on platform threads: a blocked read
 * would hold a virtual thread's carrier.
 */
public final class ExecProcess {
  private static final long LINGER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** Docker's limit. */
  private static final long LONGEST_LINGER_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final Process process;
  private final @Nullable Pty pty;
  private final InputStream stdout;
  private final InputStream stderr;

  /** When the reader started to wait for the terminal's output, or 0 while it does not wait. */
  private final AtomicLong waitingSince = new AtomicLong();

  /** A command without a terminal. */
  ExecProcess(Process process, ExecOutput stdout, ExecOutput stderr) {
    this.process = process;
    this.pty = null;
    this.stdout = stdout;
    this.stderr = stderr;
  }

  /** {@code pty}: the command's terminal; its pipes lead nowhere. */
  ExecProcess(Process process, Pty pty) {
    this.process = process;
    this.pty = pty;
    this.stdout = new Output(pty.input());
    this.stderr = InputStream.nullInputStream();
    Thread.ofVirtual().name("exec-" + process.pid()).start(() -> closeAfterwards(pty));
  }

  public long pid() {
    return process.pid();
  }

  public OutputStream stdin() {
    return pty == null ? process.getOutputStream() : pty.output();
  }

  public InputStream stdout() {
    return stdout;
  }

  public InputStream stderr() {
    return stderr;
  }

  /** Without effect on a command without a terminal. */
  public void resize(int columns, int rows) {
    try {
      if (pty != null) {
        pty.resize(rows, columns);
      }
    } catch (IOException e) {
      // the command has ended
    }
  }

  public int waitFor() throws InterruptedException {
    return process.waitFor();
  }

  public void kill() {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly();
    if (pty != null) {
      pty.close();
    }
  }

  /**
   * Closes the terminal after the command's end, once there was nothing to read for a moment. Its
   * end alone is no sign: a process that it left behind can hold the terminal open for ever. If
   * that process writes all the time, the terminal closes two seconds after the command's end.
   */
  private void closeAfterwards(Pty terminal) {
    try {
      process.waitFor();
      long ended = System.nanoTime();
      for (; ; ) {
        long since = waitingSince.get();
        long now = System.nanoTime();
        // The reader may have waited long before the command's last output came.
        long idle = Math.min(now - since, now - ended);
        // A reader that is busy with a slow client may not have all of the command's output yet.
        if (since != 0 && (idle > LINGER_NANOS || now - ended > LONGEST_LINGER_NANOS)) {
          break;
        }
        Thread.sleep(100);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    terminal.close();
  }

  private final class Output extends FilterInputStream {
    Output(InputStream in) {
      super(in);
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      waitingSince.set(Math.max(1, System.nanoTime()));
      int count = super.read(target, offset, length);
      // At the output's end the reader counts as waiting, so that the terminal can be closed.
      if (count >= 0) {
        waitingSince.set(0);
      }
      return count;
    }
  }
}
