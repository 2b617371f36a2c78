package io.meshd.daemon.network.ingress;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.meshd.dataplane.sys.Libc;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/** A loop's pipes for splice(2), reused by later bulk streams. */
final class Pipes {
  /** Pipe capacity; where the kernel does not grant it, 64 KiB. */
  static final int SIZE = 256 * 1024;

  /**
   * Limit for all loops together; further bulk streams are copied. It is half of the default
   * fs.pipe-user-pages-soft, beyond which root's processes in containers get tiny pipes (pipe(7)).
   */
  private static final int MAX_PIPES = 128;

  private static final int MAX_IDLE = 32;

  record Pipe(int out, int in) {}

  private final Deque<Pipe> idle = new ArrayDeque<>();
  private final MemorySegment ends = Arena.ofAuto().allocate(8, 4);
  private final int maxPipes;
  private final int maxIdle;
  private int pipes;

  /** {@code loops}: how many share the limits. */
  Pipes(int loops) {
    maxPipes = Math.max(1, MAX_PIPES / loops);
    maxIdle = Math.max(1, MAX_IDLE / loops);
  }

  /** An empty pipe, or null at the limit or on an error. */
  @Nullable Pipe take() {
    Pipe pipe = idle.poll();
    if (pipe != null || pipes >= maxPipes) {
      return pipe;
    }
    pipe = create();
    return pipe == null ? null : adopt(pipe);
  }

  /** A new pipe of the default 64 KiB, beyond the limit; null on an error. */
  @Nullable Pipe create() {
    return Libc.pipe2(ends.address(), Libc.O_NONBLOCK | Libc.O_CLOEXEC) < 0
        ? null
        : new Pipe(ends.get(JAVA_INT, 0), ends.get(JAVA_INT, 4));
  }

  /** Counts a pipe as taken from here. */
  Pipe adopt(Pipe pipe) {
    pipes++;
    Libc.fcntl(pipe.in(), Libc.F_SETPIPE_SZ, SIZE);
    return pipe;
  }

  /** {@code empty}: whether nothing is left in the pipe; only then it can be reused. */
  void giveBack(Pipe pipe, boolean empty) {
    if (empty && idle.size() < maxIdle) {
      idle.push(pipe);
    } else {
      close(pipe);
    }
  }

  void close() {
    idle.forEach(this::close);
    idle.clear();
  }

  private void close(Pipe pipe) {
    pipes--;
    Libc.close(pipe.out());
    Libc.close(pipe.in());
  }
}
