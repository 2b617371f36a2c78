package io.meshd.daemon.tasks.process;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import io.meshd.api.http.BulkInput;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.ThreadShortage;
import java.io.File;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Objects;

/**
 * Standard output or standard error of a command without a terminal. It ends when the command has
 * ended and all is read that was written until then, as in Docker. The JDK's own streams end only
 * when no process holds the pipe open, and a server that the command has started in the background
 * does so for as long as it runs. What such a process writes later is read and dropped: a closed
 * pipe would end it, and a full one would stop it.
 *
 * <p>To be read by one thread, and to its end, which frees the descriptors. Closing the stream does
 * nothing.
 */
final class ExecOutput extends BulkInput {
  private static final long FIONREAD = 0x541bL;
  private static final int CHUNK = 32 << 10;

  private final int pipe;

  /** The command's pidfd, which is readable from its end on; {@code -errno} if there is none. */
  private final int command;

  /** How much is left to read since the command has ended; -1 before. */
  private long left = -1;

  private boolean over;

  private ExecOutput(int pipe, int command) {
    this.pipe = pipe;
    this.command = command;
  }

  /** The pipe of a command that is being started. Closing it does not close its reader. */
  static final class Pipe implements AutoCloseable {
    private final int readEnd;
    private final int writeEnd;
    private boolean hasReader;

    private Pipe(int readEnd, int writeEnd) {
      this.readEnd = readEnd;
      this.writeEnd = writeEnd;
    }

    static Pipe open() throws IOException {
      try (Arena arena = Arena.ofConfined()) {
        MemorySegment ends = arena.allocate(JAVA_INT, 2);
        Errno.check(Libc.pipe2(ends.address(), Libc.O_CLOEXEC), "cannot create a pipe");
        return new Pipe(ends.getAtIndex(JAVA_INT, 0), ends.getAtIndex(JAVA_INT, 1));
      }
    }

    /** The file that the command gets as its output. */
    File file() {
      return new File("/proc/self/fd/" + writeEnd);
    }

    /** To be called once, after the command's start. */
    ExecOutput reader(Process started) {
      hasReader = true;
      return new ExecOutput(readEnd, Libc.pidfdOpen((int) started.pid()));
    }

    @Override
    public void close() {
      Libc.close(writeEnd);
      if (!hasReader) {
        Libc.close(readEnd);
      }
    }
  }

  @Override
  public int read(byte[] target, int offset, int length) throws IOException {
    Objects.checkFromIndexSize(offset, length, target.length);
    if (length == 0) {
      return 0;
    }
    if (over) {
      return -1;
    }
    try (Arena arena = Arena.ofConfined()) {
      if (left < 0 && awaitOutput(arena)) {
        left = unread(arena);
      }
      long most = Math.min(length, CHUNK);
      MemorySegment buffer = arena.allocate(left < 0 ? most : Math.min(most, left));
      long count = Libc.read(pipe, buffer.address(), buffer.byteSize());
      if (count < 0) {
        throw Errno.failure(count, "cannot read the output of a command");
      }
      if (count == 0) { // nobody can write any more, or nothing is left
        over = true;
        Libc.close(command);
        ThreadShortage.runEventually("exec-rest", this::dropRest);
        return -1;
      }
      if (left > 0) {
        left -= count;
      }
      MemorySegment.copy(buffer, JAVA_BYTE, 0, target, offset, (int) count);
      return (int) count;
    }
  }

  /** Waits until there is output, or its end; true if the command has ended. */
  private boolean awaitOutput(Arena arena) throws IOException {
    if (command == -Errno.ESRCH) {
      return true; // it had ended before its pidfd could be opened
    }
    MemorySegment descriptors = arena.allocate(16, 4);
    descriptors.set(JAVA_INT, 0, pipe);
    descriptors.set(JAVA_SHORT, 4, (short) Libc.POLLIN);
    descriptors.set(JAVA_INT, 8, command);
    descriptors.set(JAVA_SHORT, 12, (short) Libc.POLLIN);
    int ready;
    do {
      ready = Libc.poll(descriptors, 2, -1);
    } while (ready == -Errno.EINTR);
    Errno.check(ready, "cannot wait for the output of a command");
    return descriptors.get(JAVA_SHORT, 14) != 0;
  }

  /** The number of bytes in the pipe. */
  private int unread(Arena arena) throws IOException {
    MemorySegment count = arena.allocate(JAVA_INT);
    Errno.check(
        Libc.ioctl(pipe, FIONREAD, count), "cannot get the size of a command's pending output");
    return count.get(JAVA_INT, 0);
  }

  private void dropRest() {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment buffer = arena.allocate(CHUNK);
      while (Libc.read(pipe, buffer.address(), CHUNK) > 0) {
        // until nobody holds the pipe open
      }
    }
    Libc.close(pipe);
  }
}
