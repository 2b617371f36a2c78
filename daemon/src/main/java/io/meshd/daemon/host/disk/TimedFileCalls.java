package io.meshd.daemon.host.disk;

import io.meshd.dataplane.sys.ThreadShortage;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Reads from file systems that may hang, such as NFS without its server, with a time limit. Such a
 * system call cannot be cancelled, so callers with an equal key share one call, and one thread.
 */
public final class TimedFileCalls<T> {
  /** Leaves an automounter enough time. */
  public static final Duration LIMIT = Duration.ofSeconds(10);

  private final Map<Object, Future<T>> running = new ConcurrentHashMap<>();
  private final Duration limit;

  public TimedFileCalls(Duration limit) {
    this.limit = limit;
  }

  /**
   * @throws InterruptedIOException if the caller is interrupted
   * @throws IOException if the operation fails in any way, or takes too long
   */
  public T call(Object key, DiskThreads.FileCall<T> operation) throws IOException {
    Future<T> result = running.computeIfAbsent(key, _ -> start(key, operation));
    try {
      return result.get(limit.toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      throw new IOException("its file system does not respond", e);
    } catch (ExecutionException e) {
      throw new IOException(String.valueOf(e.getCause()), e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    }
  }

  private Future<T> start(Object key, DiskThreads.FileCall<T> operation) {
    FutureTask<T> task =
        new FutureTask<>(
            () -> {
              try {
                return operation.call();
              } finally {
                running.remove(key);
              }
            });
    ThreadShortage.runEventually(DiskThreads.POOL, task);
    return task;
  }
}
