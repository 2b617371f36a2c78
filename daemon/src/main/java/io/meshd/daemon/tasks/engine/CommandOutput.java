package io.meshd.daemon.tasks.engine;

import io.meshd.api.http.ExecFrames;
import io.meshd.daemon.http.ApiException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Copies the Engine's response to an exec or an attach, so that a slow client loses none of it.
 *
 * <p>Two seconds after a command has exited, the Engine discards the output that does not fit into
 * its own buffer, and reports no error (moby daemon/monitor.go). So a slow client holds the command
 * back only while that runs. Once its process is gone, the rest is read into memory.
 */
final class CommandOutput {
  private static final Duration ENGINE_WAIT = Duration.ofSeconds(2);
  private static final Duration POLL = Duration.ofMillis(100);

  /** The Engine does not respond to an inspect while it waits for an exited command's output. */
  private static final Duration SLOW_LOOKUP = Duration.ofMillis(300);

  private static final int CHUNK = 64 << 10;

  /** Most bytes that are read ahead of the client while the command runs. */
  private static final int WINDOW = 2 * CHUNK;

  /** More than can be left at the exit: up to 2 MB for each of two streams, and the pipes. */
  private static final int REST = 8 << 20;

  /** Less than the Engine's buffer holds when it blocks (moby bytespipe, blockThreshold). */
  private static final int FULL_BUFFER = 900_000;

  private static final byte[] END = {};

  private static final String CUT =
      "the output may be incomplete: the Docker Engine stopped waiting before meshd had read it";

  /** Asks the Engine for the command's process ID, which is 0 if it has none. */
  @FunctionalInterface
  interface PidLookup {
    long pid() throws IOException;
  }

  private final PidLookup lookup;
  private final BlockingQueue<byte[]> chunks = new LinkedBlockingQueue<>();
  private final Semaphore capacity = new Semaphore(WINDOW);

  /** The bytes that were read after the Engine may have stopped waiting. */
  private final AtomicLong late = new AtomicLong();

  /** The bytes that were read after the exit, while the Engine still waited. */
  private long inTime;

  private volatile boolean exited;
  private volatile long aliveNanos = System.nanoTime();

  CommandOutput(PidLookup lookup) {
    this.lookup = lookup;
  }

  /**
   * Returns false if the Engine may have discarded output nevertheless, as on an overloaded node. A
   * stream of frames then ends with an error frame.
   */
  boolean copy(InputStream engine, OutputStream client) throws IOException, InterruptedException {
    Thread reader = Thread.ofVirtual().name("from-engine").start(() -> read(engine));
    try {
      byte[] chunk = chunks.take();
      String head = new String(chunk, StandardCharsets.ISO_8859_1).split("\r\n\r\n", 2)[0];
      for (; chunk.length > 0; chunk = chunks.take()) {
        client.write(chunk);
        capacity.release(chunk.length);
      }
      boolean whole = late.get() < FULL_BUFFER;
      if (!whole && head.contains("multiplexed-stream")) {
        new ExecFrames(client).write(ExecFrames.ERROR, CUT);
      }
      return whole;
    } finally {
      reader.interrupt();
    }
  }

  private void read(InputStream engine) {
    Thread watch = Thread.ofVirtual().name("command-exit").unstarted(this::watch);
    byte[] buffer = new byte[CHUNK];
    long total = 0;
    try {
      for (int count = engine.read(buffer); count > 0; count = engine.read(buffer)) {
        chunks.add(Arrays.copyOf(buffer, count));
        if (total <= WINDOW && total + count > WINDOW) {
          noteAlive();
          watch.start(); // most commands print less, and cost no inspect
        }
        total += count;
        if (System.nanoTime() - aliveNanos > ENGINE_WAIT.toNanos()) {
          // Once all that the command left has been read, only its background children still write.
          late.addAndGet(inTime < REST ? count : 0);
        } else if (exited) {
          inTime += count;
        }
        capacity.acquire(count);
      }
    } catch (IOException | InterruptedException _) {
      // The client has gone, or the Engine has closed the connection with unread input.
    } finally {
      watch.interrupt();
      chunks.add(END);
    }
  }

  private void watch() {
    try {
      Optional<ProcessHandle> process = findProcess();
      while (process.filter(ProcessHandle::isAlive).isPresent()) {
        noteAlive();
        Thread.sleep(POLL);
      }
      exited = process.isPresent(); // a process that was never found may still run
      capacity.release(REST);
    } catch (InterruptedException _) {
      // The output has ended.
    }
  }

  private void noteAlive() {
    aliveNanos = System.nanoTime();
    late.set(0);
  }

  private Optional<ProcessHandle> findProcess() {
    Thread timer = Thread.ofVirtual().start(this::readOnAfterSlowLookup);
    try {
      long pid = lookup.pid();
      return pid > 0 ? ProcessHandle.of(pid) : Optional.empty();
    } catch (IOException | ApiException _) {
      return Optional.empty(); // its container was removed, or the Engine has stopped
    } finally {
      timer.interrupt();
    }
  }

  private void readOnAfterSlowLookup() {
    try {
      Thread.sleep(SLOW_LOOKUP);
      capacity.release(REST);
    } catch (InterruptedException _) {
      // The Engine has responded.
    }
  }
}
