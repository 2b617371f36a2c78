package io.meshd.daemon.peers;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class RoundSignalTest {
  private static final Duration HANG = Duration.ofMinutes(2);

  private final AtomicReference<Duration> pause = new AtomicReference<>(Duration.ZERO);
  private final RoundSignal signal = new RoundSignal(pause::get);
  private final AtomicInteger rounds = new AtomicInteger();
  private final Thread loop = Thread.ofPlatform().daemon().start(this::countRounds);

  private void countRounds() {
    try {
      for (; ; ) {
        signal.await();
        rounds.incrementAndGet();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @AfterEach
  void end() {
    loop.interrupt();
  }

  @Test
  void aChangeMakesOneRound() {
    signal.change();
    awaitLoop(1, Thread.State.WAITING);
  }

  @Test
  void anUrgentChangeEndsOnlyItsOwnPause() {
    pause.set(Duration.ofDays(1));
    signal.change();
    awaitLoop(0, Thread.State.TIMED_WAITING);
    signal.change();
    signal.urgentChange();
    awaitLoop(1, Thread.State.WAITING);
    signal.change();
    awaitLoop(1, Thread.State.TIMED_WAITING);
  }

  private void awaitLoop(int done, Thread.State state) {
    await().atMost(HANG).until(() -> rounds.get() >= done && loop.getState() == state);
    assertEquals(done, rounds.get());
  }
}
