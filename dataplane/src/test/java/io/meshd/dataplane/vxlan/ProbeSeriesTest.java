package io.meshd.dataplane.vxlan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.PathQuality;
import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.function.LongConsumer;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.Test;

/** Series over a simulated path, in virtual time. */
class ProbeSeriesTest {
  private static final long MILLI = 1_000_000L;
  private static final long LOST = -1;

  private long now;
  private int sent;

  private record Answer(long at, long nonce) {}

  /** {@code roundTrip}: of a probe by the time at which it is sent, or {@link #LOST}. */
  private PathQuality measure(LongUnaryOperator roundTrip) {
    ProbeSeries series = new ProbeSeries(20, -7);
    PriorityQueue<Answer> answers = new PriorityQueue<>(Comparator.comparingLong(Answer::at));
    LongConsumer sender =
        nonce -> {
          sent++;
          long delay = roundTrip.applyAsLong(now);
          if (delay != LOST) {
            answers.add(new Answer(now + delay, nonce));
          }
        };
    now = 0;
    while (series.advance(now, sender)) {
      now += 100 * MILLI;
      while (!answers.isEmpty() && answers.element().at <= now) {
        Answer answer = answers.remove();
        var _ = series.answered(answer.nonce, answer.at);
      }
    }
    assertTrue(series.measurement().responded().isDone());
    return series.measurement().result().resultNow();
  }

  @Test
  void goodPathTakesASecond() {
    assertEquals(new PathQuality(Duration.ofMillis(1), 0.0), measure(_ -> MILLI));
    assertEquals(1000 * MILLI, now);
    assertEquals(200, sent);
    assertFalse(measure(_ -> 300 * MILLI).isBad());
  }

  @Test
  void findsTwoPercentLossInEachDirectionEveryTime() {
    SplittableRandom random = new SplittableRandom(1);
    for (int i = 0; i < 100; i++) {
      PathQuality quality = measure(_ -> random.nextInt(25) == 0 ? LOST : 30 * MILLI);
      assertTrue(quality.isLossy() && !quality.isSlow(), quality.describe());
    }
  }

  @Test
  void queueThatTheProbesFillIsNoBadPath() {
    PathQuality quality =
        measure(
            at ->
                at > 700 * MILLI && sent % 4 == 0 ? LOST : Math.min(30 * MILLI + at, 1000 * MILLI));
    assertEquals("round trip 30 ms, 0 % loss", quality.describe());
  }

  @Test
  void slowPathHasNoLoss() {
    assertEquals("round trip 2000 ms, 0 % loss", measure(_ -> 2000 * MILLI).describe());
  }

  @Test
  void peerThatPausesStartsOrStopsIsNoBadPath() {
    assertFalse(measure(at -> Math.max(MILLI, 2000 * MILLI - at)).isBad());
    assertFalse(measure(at -> at < 500 * MILLI ? LOST : MILLI).isBad());
    assertFalse(measure(at -> at > 500 * MILLI ? LOST : MILLI).isBad());
    assertEquals(PathQuality.UNKNOWN, measure(_ -> LOST));
  }
}
