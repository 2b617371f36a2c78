package io.meshd.dataplane.sys.thread;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;

/**
 * Lets threads wait for a condition, with a time limit. It replaces {@link Object#wait}, whose
 * timeout a virtual thread can miss before JDK 25.0.4 (JDK-8373120). No lock is held while the
 * condition is checked, so it must read volatile fields or take its own lock.
 */
public final class ChangeSignal {
  private final AtomicReference<CountDownLatch> next = new AtomicReference<>(new CountDownLatch(1));

  /** Makes all waiting threads check their conditions. Call it after the change. */
  public void signal() {
    next.getAndSet(new CountDownLatch(1)).countDown();
  }

  /** Returns whether the condition held within the limit. Releases no lock of the caller. */
  public boolean await(Duration limit, BooleanSupplier condition) throws InterruptedException {
    long end = System.nanoTime() + TimeUnit.NANOSECONDS.convert(limit);
    while (true) {
      CountDownLatch change = Objects.requireNonNull(next.get());
      if (condition.getAsBoolean()) {
        return true;
      }
      long left = end - System.nanoTime();
      if (left <= 0) {
        return false;
      }
      var _ = change.await(left, TimeUnit.NANOSECONDS);
    }
  }
}
