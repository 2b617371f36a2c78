package io.meshd.dataplane.vxlan;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.PathQuality;
import java.time.Duration;
import java.util.function.LongPredicate;
import org.junit.jupiter.api.Test;

/** Probes over a simulated path with a fixed round trip time, in virtual time. */
class PathQualityMeterTest {
  private static final long SECOND = 1_000_000_000L;
  private static final long ROUND_TRIP = 2_000_000L;

  private final PathQualityMeter meter = new PathQualityMeter(0);
  private long now;
  private long sent;

  private PathQuality run(int probes, LongPredicate lost) {
    for (int i = 0; i < probes; i++) {
      assertTrue(meter.isDue(now));
      meter.sent(++sent, now, SECOND, SECOND);
      assertFalse(meter.isDue(now));
      if (!lost.test(sent)) {
        meter.answered(sent, now + ROUND_TRIP);
      }
      now += SECOND;
    }
    return meter.quality();
  }

  private static double lossOf(PathQuality quality) {
    return requireNonNull(quality.loss());
  }

  @Test
  void isSilentAfterTwoLostProbesInARowUntilTheNextAnswer() {
    var _ = run(3, n -> n > 1);
    assertFalse(meter.isSilent(2));
    var _ = run(1, n -> true);
    assertTrue(meter.isSilent(2));
    var _ = run(1, n -> false);
    assertFalse(meter.isSilent(2));
  }

  @Test
  void measuresRoundTripWithoutLoss() {
    assertEquals(PathQuality.UNKNOWN, meter.quality());
    assertEquals(new PathQuality(Duration.ofMillis(2), 0.0), run(3, n -> false));
  }

  @Test
  void slowFirstProbeDoesNotDistortTheRoundTrip() {
    meter.sent(++sent, now, SECOND, SECOND);
    meter.answered(sent, now + SECOND / 2);
    now += SECOND;
    assertEquals(new PathQuality(Duration.ofMillis(2), 0.0), run(1, n -> false));
  }

  @Test
  void lossCoversTheLastMinute() {
    assertEquals(0.25, lossOf(run(200, n -> n % 4 == 0)), 0.02);
    assertEquals(0.0, lossOf(run(65, n -> false)));
  }

  @Test
  void probesBeforeTheFirstAnswerAreNotLost() {
    early(3);
    assertEquals(PathQuality.UNKNOWN, meter.quality());
    now += 8 * SECOND;
    assertEquals(0.0, lossOf(run(1, n -> false)));
  }

  @Test
  void silentVtepHasFullLoss() {
    early(5);
    assertEquals(new PathQuality(null, 1.0), meter.quality());
  }

  @Test
  void watchedPathThatNeverAnsweredIsSilentAfterFiveSeconds() {
    assertEquals(PathQuality.UNKNOWN, run(6, n -> true));
    assertTrue(meter.isSilent(5));
    assertEquals(new PathQuality(null, 1.0), run(10, n -> true));
    assertEquals(0.0, lossOf(run(1, n -> false)));
  }

  @Test
  void pathWithoutLossIsProbedRarely() {
    meter.sent(1, 0, SECOND, 5 * SECOND);
    meter.answered(1, ROUND_TRIP);
    assertEquals(5 * SECOND, meter.next());
    meter.sent(2, 5 * SECOND, SECOND, 5 * SECOND);
    assertEquals(6 * SECOND, meter.next(), "a probe without an answer is followed by another soon");
    meter.sent(3, 6 * SECOND, SECOND, 5 * SECOND);
    meter.answered(3, 6 * SECOND + ROUND_TRIP);
    assertEquals(7 * SECOND, meter.next(), "one of the last probes was lost");
  }

  /** Sends probes without an answer; the pauses between them grow. */
  private void early(int probes) {
    for (int i = 0; i < probes; i++) {
      while (!meter.isDue(now)) {
        now += SECOND / 10;
      }
      meter.sent(++sent, now, SECOND, 5 * SECOND);
    }
    assertFalse(meter.isDue(now + 2 * SECOND));
  }

  @Test
  void answerCountsOnceAndOnlyInTime() {
    run(1, n -> false);
    meter.sent(2, now, SECOND, SECOND);
    meter.answered(1, now + 1);
    meter.answered(2, now + 1);
    meter.answered(2, now + 1);
    meter.sent(3, now + SECOND, SECOND, SECOND);
    meter.sent(4, now + 2 * SECOND, SECOND, SECOND);
    meter.answered(3, now + 2 * SECOND);
    assertEquals(1.0 / 3, lossOf(meter.quality()));
  }
}
