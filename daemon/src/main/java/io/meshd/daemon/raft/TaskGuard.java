package io.meshd.daemon.raft;

import io.atomix.storage.StorageException;
import io.atomix.utils.concurrent.SingleThreadContext;
import io.atomix.utils.concurrent.ThreadContext;
import io.meshd.dataplane.sys.thread.Failures;
import java.io.IOException;
import java.lang.reflect.Field;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Reports what the tasks of Atomix' threads throw. Its executors drop every {@link Error}, and all
 * that a timer throws, so no uncaught-exception handler sees them.
 *
 * <p>A failed task that is repeated, by its timer or by the member that sent the request, is
 * recorded in {@link Failures}. This member stops until its log is reopened after an {@link Error},
 * a failure of the storage, and the failure of a task that runs only once, such as the election
 * timer.
 */
final class TaskGuard {
  private static final String SUBJECT = "the Raft server";
  private static final Field EXECUTOR =
      AtomixInternals.field(SingleThreadContext.class, "wrappedExecutor");

  private final Consumer<String> onFailure;
  private final AtomicBoolean failed = new AtomicBoolean();

  /** {@code onFailure}: receives the reason why the log must be reopened, once. */
  TaskGuard(Consumer<String> onFailure) {
    this.onFailure = onFailure;
  }

  /** Guards all tasks that are passed to the {@code execute} method of one of Atomix' threads. */
  void install(ThreadContext thread) {
    Executor own = (Executor) AtomixInternals.get(EXECUTOR, thread);
    Executor guarded = task -> own.execute(repeated(task));
    AtomixInternals.set(EXECUTOR, thread, guarded);
  }

  Runnable repeated(Runnable task) {
    return () -> run(task, this::report);
  }

  Runnable once(Runnable task) {
    return () -> run(task, this::fail);
  }

  private static void run(Runnable task, Consumer<Throwable> handler) {
    try {
      task.run();
    } catch (RuntimeException | Error e) {
      handler.accept(e);
    }
  }

  /** Reports the failure of a task that is repeated. */
  void report(Throwable error) {
    if (error instanceof Error
        || (error instanceof StorageException
            && !(error instanceof StorageException.OutOfDiskSpace))) {
      fail(error);
    } else if (!failed.get()) {
      Failures.record(SUBJECT, error);
    }
  }

  /** Reports a failure after which this member cannot go on. */
  void fail(Throwable error) {
    if (failed.compareAndSet(false, true)) {
      // A failed disk is no bug.
      if (!(error instanceof StorageException && error.getCause() instanceof IOException)) {
        Failures.record(SUBJECT, error);
      }
      onFailure.accept("a task of the Raft server failed: " + error);
    }
  }

  /** Ignores later failures: closing the server interrupts its tasks and closes their files. */
  void close() {
    failed.set(true);
  }
}
