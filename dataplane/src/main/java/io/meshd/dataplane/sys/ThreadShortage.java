package io.meshd.dataplane.sys;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts platform threads and programs on a node that may be at its limit of process IDs, where the
 * JDK throws an {@link OutOfMemoryError}. Virtual threads need no ID, so they do the waiting:
 *
 * <ul>
 *   <li>Work that nobody waits for starts as soon as there is a thread.
 *   <li>A virtual thread waits for the thread that it needs.
 *   <li>A platform thread is a loop with other duties, such as stopping the task that has used up
 *       the IDs. It gets {@link Refused}, and repeats its pass.
 * </ul>
 *
 * <p>A refusal is never an IOException, which callers would blame on a device, a port or a task.
 */
public final class ThreadShortage {
  private static final Logger LOG = LoggerFactory.getLogger(ThreadShortage.class);
  private static final Duration PAUSE = Duration.ofSeconds(1);

  private ThreadShortage() {}

  /** A refused thread, which is the node's state and no bug of the loop that gets it. */
  public static final class Refused extends OutOfMemoryError {
    private static final long serialVersionUID = 1;

    private Refused(OutOfMemoryError cause) {
      super("cannot start a thread; check the node's limit of processes: " + cause.getMessage());
    }
  }

  /** Starts a thread whose result the caller needs. */
  public static Thread start(String name, Runnable work) throws InterruptedException {
    Thread thread = Thread.ofPlatform().daemon().name(name).unstarted(work);
    if (Thread.currentThread().isVirtual()) {
      retry(thread::start);
    } else {
      try {
        thread.start();
      } catch (OutOfMemoryError e) {
        throw new Refused(e);
      }
    }
    return thread;
  }

  /**
   * Starts a program, by the rules of {@link #start(String, Runnable)}. The JDK reports a refused
   * process as it does a missing file; a thread that is refused too tells them apart.
   */
  public static Process start(ProcessBuilder program) throws IOException {
    try {
      return program.start();
    } catch (IOException _) {
      try {
        start("process-check", () -> {}).join();
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException(
            "interrupted while starting " + program.command().getFirst());
      }
      return program.start();
    }
  }

  /** Runs work on a new thread, now or after the shortage. Does not block. */
  public static void runEventually(String name, Runnable work) {
    runEventually(task -> Thread.ofPlatform().daemon().name(name).start(task), work);
  }

  /** The same for a pool that starts threads on demand. */
  public static void runEventually(Executor threads, Runnable work) {
    try {
      threads.execute(work);
    } catch (OutOfMemoryError e) {
      LOG.debug("work waits for a thread: {}", e.getMessage());
      Thread.ofVirtual().name("thread-shortage").start(() -> runLater(threads, work));
    }
  }

  private static void runLater(Executor threads, Runnable work) {
    try {
      retry(() -> threads.execute(work));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private static void retry(Runnable start) throws InterruptedException {
    for (boolean first = true; ; first = false) {
      try {
        start.run();
        return;
      } catch (OutOfMemoryError e) {
        if (first) {
          LOG.warn(
              "cannot start a thread, trying again; check the node's limit of processes: {}",
              e.getMessage());
        }
        Thread.sleep(PAUSE);
      }
    }
  }
}
