package io.meshd.dataplane.loop;

import static io.meshd.dataplane.LightTraffic.BUCKETS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The light loop of a machine with many CPUs, in virtual time. */
class LightShareTest {
  private static final long WINDOWS_PER_SECOND =
      Duration.ofSeconds(1).toNanos() / SchedulingPolicy.WINDOW;

  private final LightShare share = new LightShare();
  private long now = -Duration.ofMinutes(3).toNanos();

  /**
   * Runs light traffic that would take so many percent of a CPU on one loop.
   *
   * @return the windows in which the loop was saturated
   */
  private int run(int seconds, int percent) {
    int saturated = 0;
    for (int second = 0; second < seconds; second++) {
      for (int window = 0; window < WINDOWS_PER_SECOND; window++) {
        now += SchedulingPolicy.WINDOW;
        if (percent * share.buckets() / BUCKETS > LightShare.SATURATED_PERCENT) {
          share.saturated(now);
          saturated++;
        }
      }
      var _ = share.grow(now);
    }
    return saturated;
  }

  @Test
  void loopKeepsAllTrafficThatItCanForward() {
    assertEquals(0, run(60, LightShare.SATURATED_PERCENT));
    assertEquals(BUCKETS, share.buckets());
  }

  @ParameterizedTest
  @ValueSource(ints = {80, 200, 800, 2400})
  void excessLeavesWithinHalfASecondAndRarelyComesBack(int percent) {
    assertTrue(run(1, percent) <= WINDOWS_PER_SECOND / 2);
    assertEquals(0, run(1, percent));
    var _ = run(180, percent);
    int saturated = run(600, percent);
    assertTrue(saturated <= 20, saturated + " windows in ten minutes");
  }

  @Test
  void loopKeepsAPartOfModerateOverload() {
    var _ = run(1, 200);
    assertEquals(4, share.buckets());
  }

  @Test
  void trafficIsCompactedAgainAfterAPeak() {
    assertReturnAfterAPeak();
  }

  private void assertReturnAfterAPeak() {
    var _ = run(1, 2400);
    assertEquals(0, share.buckets());
    var _ = run(10, 20);
    assertEquals(BUCKETS, share.buckets());
  }

  @Test
  void longOverloadDoesNotDelayTheReturnAfterALaterPeak() {
    var _ = run(600, 2400);
    var _ = run(70, 20);
    assertEquals(BUCKETS, share.buckets());
    var _ = run(60, 20);
    assertReturnAfterAPeak();
  }
}
