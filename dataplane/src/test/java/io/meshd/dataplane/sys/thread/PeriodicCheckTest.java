package io.meshd.dataplane.sys.thread;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class PeriodicCheckTest {
  @Test
  void checkThatFailsDoesNotEndOthers() {
    AtomicInteger failures = new AtomicInteger();
    AtomicInteger runs = new AtomicInteger();
    try (PeriodicCheck _ =
            PeriodicCheck.start(
                () -> {
                  throw new IllegalStateException("failure " + failures.incrementAndGet());
                });
        PeriodicCheck _ = PeriodicCheck.start(runs::incrementAndGet)) {
      await().until(() -> failures.get() >= 2 && runs.get() >= 2);
    }
  }

  @Test
  void lastCheckRunsAfterThoseThatWereStartedLater() throws Exception {
    AtomicInteger runs = new AtomicInteger();
    List<PeriodicCheck> later = new CopyOnWriteArrayList<>();
    CompletableFuture<Integer> runsBefore = new CompletableFuture<>();
    Runnable last =
        () -> {
          if (later.isEmpty()) {
            later.add(PeriodicCheck.start(runs::incrementAndGet));
          } else {
            runsBefore.complete(runs.get());
          }
        };
    try (PeriodicCheck _ = PeriodicCheck.startLast(last)) {
      assertEquals(1, runsBefore.get(1, TimeUnit.MINUTES));
    } finally {
      later.forEach(PeriodicCheck::close);
    }
  }
}
