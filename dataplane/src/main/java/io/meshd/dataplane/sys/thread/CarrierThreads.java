package io.meshd.dataplane.sys.thread;

import io.meshd.dataplane.sys.Netns;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Creates the threads that carry virtual threads. When all carriers are busy, the JDK lets the
 * thread that wakes a virtual thread create another one, and a new thread is in its creator's
 * network namespace. Virtual threads woken from a thread of {@link Netns} would then sometimes open
 * sockets and start programs in the wrong namespace.
 */
public final class CarrierThreads {
  /** Limits the wait on a machine whose processors are all busy. */
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  private CarrierThreads() {}

  /**
   * Creates all carriers in the caller's namespace. To be called before any thread enters another
   * namespace. Carriers end only after 30 s in which no virtual thread ran.
   */
  public static void makeAll() {
    int count =
        Integer.getInteger(
            "jdk.virtualThreadScheduler.parallelism", Runtime.getRuntime().availableProcessors());
    CountDownLatch notStarted = new CountDownLatch(count);
    long end = System.nanoTime() + TIMEOUT.toNanos();
    for (int i = 0; i < count; i++) {
      Thread.ofVirtual()
          .name("carrier-" + i)
          .start(
              () -> {
                notStarted.countDown();
                while (notStarted.getCount() > 0 && System.nanoTime() - end < 0) {
                  Thread.onSpinWait(); // a blocked thread would release its carrier
                }
                // Starts the scheduler's timer thread, which wakes virtual threads too.
                LockSupport.parkNanos(1);
              });
    }
    try {
      notStarted.await(TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
