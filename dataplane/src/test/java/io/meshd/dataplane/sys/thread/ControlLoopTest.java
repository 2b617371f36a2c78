package io.meshd.dataplane.sys.thread;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ControlLoopTest {
  private final AtomicInteger passes = new AtomicInteger();

  private static LoopStatus statusIn(ControlLoop loop, Duration time) {
    return loop.status(System.nanoTime() + time.toNanos());
  }

  private static boolean isListed(String name) {
    return ControlLoop.all().stream().anyMatch(loop -> loop.name().equals(name));
  }

  @Test
  void persistentFailureIsReportedUntilPassSucceeds() {
    AtomicBoolean full = new AtomicBoolean(true);
    ControlLoop.Pass write =
        () -> {
          passes.incrementAndGet();
          if (full.get()) {
            throw new IOException("disk full");
          }
        };
    try (ControlLoop loop = new ControlLoop("writer", "write", write)) {
      loop.start();
      await().until(() -> passes.get() >= 2);

      assertEquals(LoopStatus.State.OK, statusIn(loop, Duration.ofHours(-1)).state());
      LoopStatus failing = statusIn(loop, Duration.ofSeconds(11));
      assertEquals(LoopStatus.State.FAILING, failing.state());
      assertEquals("cannot write: disk full", failing.problem());
      assertNull(failing.lastSuccess());

      full.set(false);
      await().until(() -> statusIn(loop, Duration.ofHours(1)).state() == LoopStatus.State.OK);
      assertNotNull(loop.status().lastSuccess());
    }
  }

  @Test
  void passThatHangsIsStuckAndCloseInterruptsIt() {
    ControlLoop.Pass hang =
        () -> {
          passes.incrementAndGet();
          new CountDownLatch(1).await();
        };
    try (ControlLoop loop = new ControlLoop("hanging", "read", hang)) {
      loop.start();
      await().until(() -> passes.get() == 1);

      assertEquals(LoopStatus.State.STUCK, statusIn(loop, Duration.ofMinutes(3)).state());
      assertTrue(isListed("hanging"));
    }
    await().until(() -> !isListed("hanging"));
  }

  @Test
  void bugsAreRecordedAndRetried() {
    ControlLoop.Pass buggy =
        () -> {
          switch (passes.incrementAndGet()) {
            case 1 -> throw new ArithmeticException("long overflow");
            case 2 -> throw new StackOverflowError();
            default -> {}
          }
        };
    new ControlLoop("failing", "count", buggy).untilSuccess().start();
    await().until(() -> !isListed("failing"));

    assertEquals(3, passes.get());
    assertEquals(
        List.of("2 java.lang.StackOverflowError"),
        Failures.recent().stream()
            .filter(failure -> failure.subject().equals("thread failing"))
            .map(failure -> failure.count() + " " + failure.error())
            .toList());
  }

  @Test
  void wakesDuringPassCauseOneMoreAndFinishRunsLastAction() {
    Semaphore proceed = new Semaphore(0);
    AtomicBoolean flushed = new AtomicBoolean();
    ControlLoop.Pass slow =
        () -> {
          passes.incrementAndGet();
          proceed.acquire();
        };
    ControlLoop loop = new ControlLoop("slow", "wait", slow).atEnd(() -> flushed.set(true));
    loop.start();
    await().until(() -> passes.get() == 1);
    loop.wake();
    loop.wake();
    proceed.release();
    await().until(() -> passes.get() == 2);

    assertFalse(loop.finish(Duration.ofMillis(1)));
    proceed.release();
    loop.finish();
    assertEquals(2, passes.get());
    assertTrue(flushed.get());
  }

  @Test
  void conditionWakesLoop() {
    try (ControlLoop loop =
        new ControlLoop("polled", "count", passes::incrementAndGet).when(() -> passes.get() < 2)) {
      loop.start();
      await().until(() -> passes.get() == 2);
    }
  }

  @Test
  void backoffDoublesUpToItsLimitWithJitter() {
    Backoff backoff = new Backoff(Duration.ofMillis(400), Duration.ofMillis(1000));
    Set<Duration> pauses = new HashSet<>();
    for (long nominal : new long[] {400, 800, 1000, 1000, 1000, 1000}) {
      Duration pause = backoff.next();
      pauses.add(pause);
      assertTrue(pause.toMillis() >= nominal * 3 / 4 && pause.toMillis() <= nominal, "" + pause);
    }
    assertTrue(pauses.size() > 3, pauses.toString());
    backoff.reset();
    assertTrue(backoff.next().toMillis() <= 400);
  }
}
