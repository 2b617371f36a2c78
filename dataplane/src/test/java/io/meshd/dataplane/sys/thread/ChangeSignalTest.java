package io.meshd.dataplane.sys.thread;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ChangeSignalTest {
  private static final Duration FOREVER = ChronoUnit.FOREVER.getDuration();
  private final ChangeSignal changed = new ChangeSignal();

  @Test
  void seesChangeBetweenCheckAndWait() throws InterruptedException {
    AtomicInteger checks = new AtomicInteger();

    assertTrue(changed.await(FOREVER, () -> signalAnd(checks.incrementAndGet() == 2)));
  }

  @Test
  void endsAtLimitWithAndWithoutSignals() throws InterruptedException {
    assertFalse(changed.await(Duration.ofMillis(10), () -> false));
    assertFalse(changed.await(Duration.ofMillis(10), () -> signalAnd(false)));
  }

  private boolean signalAnd(boolean holds) {
    changed.signal();
    return holds;
  }
}
