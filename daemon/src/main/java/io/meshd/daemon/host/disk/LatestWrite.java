package io.meshd.daemon.host.disk;

import com.google.common.util.concurrent.Uninterruptibles;
import io.meshd.dataplane.sys.ThreadShortage;
import io.meshd.dataplane.sys.thread.Failures;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/**
 * Writes one file for a caller that must not hang with the disk. While a write is under way, only
 * the latest of the following ones is kept. Thread-safe.
 */
public final class LatestWrite {
  private static final Duration WAIT = Duration.ofMillis(500);

  private @Nullable Runnable next;
  private boolean running;

  /** On a healthy disk, returns after the write. Does not wait while an earlier one hangs. */
  public void submit(Runnable write) {
    CountDownLatch done = new CountDownLatch(1);
    synchronized (this) {
      next = write;
      if (running) {
        return;
      }
      ThreadShortage.runEventually(DiskThreads.POOL, () -> drain(done));
      running = true;
    }
    var _ = Uninterruptibles.awaitUninterruptibly(done, WAIT);
  }

  private void drain(CountDownLatch done) {
    for (Runnable write = take(); write != null; write = take()) {
      Failures.isolate("a write to disk", write);
    }
    done.countDown();
  }

  private synchronized @Nullable Runnable take() {
    Runnable write = next;
    next = null;
    running = write != null;
    return write;
  }
}
