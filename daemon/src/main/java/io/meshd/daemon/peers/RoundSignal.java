package io.meshd.daemon.peers;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Tells a loop when its next round is due: after a change and a pause, in which more changes
 * gather. An urgent change ends the pause.
 */
final class RoundSignal {
  private final Supplier<Duration> pauses;

  // Guarded by this.
  private boolean changed;
  private boolean urgent;

  /** {@code pauses}: asked once for each round. */
  RoundSignal(Supplier<Duration> pauses) {
    this.pauses = pauses;
  }

  synchronized void change() {
    if (!changed) {
      changed = true;
      notifyAll();
    }
  }

  synchronized void urgentChange() {
    changed = true;
    urgent = true;
    notifyAll();
  }

  /** Waits until a round is due. That round must take all changes up to now. */
  synchronized void await() throws InterruptedException {
    while (!changed) {
      wait();
    }
    long end = System.nanoTime() + pauses.get().toNanos();
    while (!urgent && end - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
    }
    changed = false;
    urgent = false;
  }
}
