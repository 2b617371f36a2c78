package io.meshd.daemon.host.epoll;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.Test;

class PeerDeadlineTest {
  private static final Duration LIMIT = Duration.ofMillis(10);

  private final List<String> events = new CopyOnWriteArrayList<>();

  @Test
  void peerGetsItsTimeAgainAfterOnePauseButNotAfterTwo() {
    try (ScheduledExecutorService loop = Executors.newSingleThreadScheduledExecutor()) {
      loop.execute(
          () -> {
            PeerDeadline answered =
                new PeerDeadline(loop, LIMIT, () -> events.add("answered expired"));
            var _ = new PeerDeadline(loop, LIMIT, () -> events.add("silent expired"));
            pause();
            loop.execute(
                () -> {
                  events.add("first pause over");
                  answered.cancel();
                  pause();
                  loop.execute(() -> events.add("second pause over"));
                });
          });
      await().until(() -> events.contains("second pause over"));
    }
    assertEquals(List.of("first pause over", "silent expired", "second pause over"), events);
  }

  private static void pause() {
    long began = System.nanoTime();
    await().until(() -> System.nanoTime() - began > LIMIT.plusMillis(150).toNanos());
  }
}
