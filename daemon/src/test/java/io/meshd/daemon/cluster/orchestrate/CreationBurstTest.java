package io.meshd.daemon.cluster.orchestrate;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class CreationBurstTest {
  private static final long PAUSE = CreationBurst.PAUSE.toNanos();

  private final CreationBurst burst = new CreationBurst(0);

  @Test
  void onlyNewServicesDelayScheduling() {
    burst.count(2, 0);
    assertEquals(CreationBurst.PAUSE, burst.delay(0, 0));

    burst.count(2, PAUSE);
    burst.count(1, PAUSE);
    assertEquals(Duration.ZERO, burst.delay(0, PAUSE));
  }

  @Test
  void endlessBurstDelaysDecisionOnlyUpToLimit() {
    long now = 0;
    for (int services = 1; services < 1000; services++) {
      burst.count(services, now);
      now += burst.delay(0, now).toNanos();
    }
    assertEquals(CreationBurst.LIMIT.toNanos(), now);
  }

  @Test
  void loneServiceWaitsLessThanThoseThatFollow() {
    burst.count(1, 0);
    assertEquals(CreationBurst.FIRST_PAUSE, burst.delay(0, 0));
    burst.count(2, PAUSE);
    assertEquals(CreationBurst.PAUSE, burst.delay(PAUSE, PAUSE));
    long later = Duration.ofMinutes(1).toNanos();
    burst.count(3, later);
    assertEquals(CreationBurst.FIRST_PAUSE, burst.delay(later, later));
  }
}
