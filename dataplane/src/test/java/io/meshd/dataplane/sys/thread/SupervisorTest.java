package io.meshd.dataplane.sys.thread;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class SupervisorTest {
  @Test
  void restartsLoopAfterExceptionAndErrorAndRecordsBoth() throws Exception {
    AtomicInteger runs = new AtomicInteger();
    Runnable loop =
        () -> {
          switch (runs.incrementAndGet()) {
            case 1 -> throw new ArithmeticException("long overflow");
            case 2 -> throw new StackOverflowError();
            default -> {}
          }
        };
    Thread.ofVirtual().name("failing").start(Supervisor.restarting(loop)).join();
    assertEquals(3, runs.get());
    assertEquals(
        List.of("2 java.lang.StackOverflowError"),
        Failures.recent().stream()
            .filter(failure -> failure.subject().equals("thread failing"))
            .map(failure -> failure.count() + " " + failure.error())
            .toList());
  }

  @Test
  void interruptEndsLoopThatAlwaysFails() throws Exception {
    Runnable loop =
        () -> {
          throw new IllegalStateException("closed");
        };
    Thread thread = Thread.ofVirtual().name("closing").start(Supervisor.restarting(loop));
    thread.interrupt();
    thread.join();
    assertFalse(thread.isAlive());
  }
}
