package io.meshd.daemon.host.disk;

import com.google.common.util.concurrent.Uninterruptibles;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Runs the file operations of virtual threads on platform threads. A virtual thread keeps its
 * carrier during such a call, so on a hung disk a few of them would stop all others, including the
 * API and the health checks. There is one thread for each waiting caller, so a hung file system
 * delays no other.
 */
public final class DiskThreads {
  static final Executor POOL =
      new ThreadPoolExecutor(
          0,
          Integer.MAX_VALUE,
          2,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          Thread.ofPlatform().daemon().name("disk").factory());

  private DiskThreads() {}

  /** An operation with a result. It must not need a lock that its caller holds. */
  @FunctionalInterface
  public interface FileCall<T> {
    T call() throws IOException;
  }

  /** The same without a result. */
  @FunctionalInterface
  public interface FileAction {
    void run() throws IOException;
  }

  /** Returns when the operation has ended, even after an interrupt, so writes keep their order. */
  public static <T> T call(FileCall<T> operation) throws IOException {
    if (!Thread.currentThread().isVirtual()) {
      return operation.call();
    }
    FutureTask<T> task = new FutureTask<>(operation::call);
    try {
      POOL.execute(task);
    } catch (OutOfMemoryError _) {
      task.run(); // without a thread to spare, the caller may hold a lock and should not wait
    }
    try {
      return Objects.requireNonNull(Uninterruptibles.getUninterruptibly(task));
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException cause) {
        throw cause;
      }
      if (e.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw new IllegalStateException(e);
    }
  }

  /** Like {@link #call}. */
  public static void run(FileAction operation) throws IOException {
    var _ =
        call(
            () -> {
              operation.run();
              return true;
            });
  }
}
