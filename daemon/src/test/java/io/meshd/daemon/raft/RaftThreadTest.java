package io.meshd.daemon.raft;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.atomix.utils.concurrent.SingleThreadContext;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class RaftThreadTest {
  private static final Duration INTERVAL = Duration.ofMillis(10);

  private final CompletableFuture<String> failure = new CompletableFuture<>();
  private final RaftThread thread =
      new RaftThread(
          new SingleThreadContext("raft-thread-test"), new TaskGuard(failure::complete), () -> {});
  private final List<Long> runs = new CopyOnWriteArrayList<>();

  @AfterEach
  void close() {
    thread.close();
  }

  @Test
  void tasksRunRarelyWhileManagerIsAlone() {
    thread.setAlone(true);
    var _ = thread.schedule(Duration.ZERO, INTERVAL, () -> runs.add(System.nanoTime()));
    await().until(() -> runs.size() >= 3);
    assertTrue(runs.get(2) - runs.get(0) > 20 * INTERVAL.toNanos());

    thread.setAlone(false);
    // While it is alone, ten intervals take ten seconds.
    await().until(() -> runs.size() > 10 && lastTen().compareTo(Duration.ofSeconds(5)) < 0);
  }

  /** The time of the last ten intervals. */
  private Duration lastTen() {
    List<Long> all = List.copyOf(runs);
    return Duration.ofNanos(all.getLast() - all.get(all.size() - 11));
  }

  @Test
  void cancelledTaskDoesNotRunAgain() {
    var task = thread.schedule(Duration.ZERO, INTERVAL, () -> runs.add(System.nanoTime()));
    await().until(() -> runs.size() >= 3);
    thread.execute(task::cancel);
    thread.execute(runs::clear);
    await().during(INTERVAL.multipliedBy(10)).until(runs::isEmpty);
  }

  @Test
  void failedTimerStopsTheMember() {
    var _ =
        thread.schedule(
            Duration.ZERO,
            () -> {
              throw new IllegalStateException("no election");
            });
    await().until(() -> failure.getNow("").contains("no election"));
  }

  @Test
  void errorInTaskStopsTheMember() {
    thread.execute(
        () -> {
          throw new NoClassDefFoundError("gone");
        });
    await().until(() -> failure.getNow("").contains("gone"));
  }

  @Test
  void periodicTaskRunsAgainAfterException() {
    var _ =
        thread.schedule(
            Duration.ZERO,
            INTERVAL,
            () -> {
              runs.add(System.nanoTime());
              if (runs.size() == 1) {
                throw new IllegalStateException("once");
              }
            });
    await().until(() -> runs.size() >= 2);
    assertFalse(failure.isDone());
  }
}
