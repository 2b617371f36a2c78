package io.meshd.daemon.raft;

import io.atomix.utils.concurrent.AbstractThreadContext;
import io.atomix.utils.concurrent.Scheduled;
import io.meshd.dataplane.sys.thread.Failures;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs the tasks of Atomix' client on the threads that bring them, one task at a time and in order.
 * A thread that brings a task while another thread runs one leaves it to that thread. With a thread
 * of its own, as Atomix gives it, the client would wake that thread twice for every change.
 */
final class CallerContext extends AbstractThreadContext {
  private final Queue<Runnable> tasks = new ArrayDeque<>();

  /** The thread that runs the tasks now, or null if there are none. */
  private @Nullable Thread runner;

  private boolean closed;

  @Override
  public void execute(Runnable task) {
    synchronized (this) {
      if (closed) {
        return;
      }
      tasks.add(task);
      if (runner != null) {
        return;
      }
      runner = Thread.currentThread();
    }
    for (Runnable next = next(); next != null; next = next()) {
      try {
        next.run();
      } catch (RuntimeException | Error e) { // the tasks of other threads must run
        Failures.record("the Raft client", e);
      }
    }
  }

  private synchronized @Nullable Runnable next() {
    Runnable next = tasks.poll();
    if (next == null) {
      runner = null;
    }
    return next;
  }

  @Override
  public synchronized boolean isCurrentContext() {
    return Thread.currentThread().equals(runner);
  }

  /** Runs the task on a thread of its own, because the JDK has one thread for all timers. */
  @Override
  public Scheduled schedule(Duration delay, Runnable task) {
    CompletableFuture<Void> scheduled =
        CompletableFuture.runAsync(
            () -> execute(task),
            CompletableFuture.delayedExecutor(
                delay.toMillis(), TimeUnit.MILLISECONDS, Thread::startVirtualThread));
    return () -> scheduled.cancel(false);
  }

  @Override
  public Scheduled schedule(Duration delay, Duration interval, Runnable task) {
    throw new UnsupportedOperationException("Atomix' client has no periodic tasks");
  }

  /** Drops all later tasks: without a leader, the client would repeat some requests for ever. */
  @Override
  public synchronized void close() {
    closed = true;
  }
}
