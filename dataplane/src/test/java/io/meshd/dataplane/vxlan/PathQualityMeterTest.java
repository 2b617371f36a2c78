package io.meshd.dataplane.vxlan;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.PathQuality;
import io.meshd.dataplane.RoundTrip;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.function.IntToLongFunction;
import org.junit.jupiter.api.Test;

/** Probes over a simulated path, in virtual time. */
class PathQualityMeterTest {
  private static final long MILLI = 1_000_000L;
  private static final long SECOND = 1000 * MILLI;
  private static final long LOST = -1;

  private final PathQualityMeter meter = new PathQualityMeter(0, Long.MAX_VALUE - 20);
  private final PriorityQueue<Answer> answers =
      new PriorityQueue<>(Comparator.comparingLong(Answer::at));
  private long longPause = SECOND;
  private long now;
  private int sent;
  private int mostSilentRounds;

  private record Answer(long at, long nonce) {}

  /** {@code roundTrip}: of each probe by its number, or {@link #LOST}. */
  private PathQuality run(int seconds, IntToLongFunction roundTrip) {
    for (long end = now + seconds * SECOND; now < end; now += 100 * MILLI) {
      while (!answers.isEmpty() && answers.element().at <= now) {
        Answer answer = answers.remove();
        meter.answered(answer.nonce, answer.at);
      }
      if (meter.isDue(now)) {
        meter.probe(
            now,
            SECOND,
            longPause,
            nonce -> {
              long delay = roundTrip.applyAsLong(sent++);
              if (delay != LOST) {
                answers.add(new Answer(now + delay, nonce));
              }
            });
      }
      while (meter.isSilent(mostSilentRounds + 1)) {
        mostSilentRounds++;
      }
    }
    return meter.quality();
  }

  private static double lossOf(PathQuality quality) {
    return requireNonNull(quality.loss());
  }

  @Test
  void measuresRoundTripWithoutLoss() {
    assertEquals(PathQuality.UNKNOWN, meter.quality());
    assertEquals(new PathQuality(Duration.ofMillis(2), 0.0), run(3, _ -> 2 * MILLI));
    assertEquals(new RoundTrip(Duration.ofMillis(2), false), meter.roundTrip());
  }

  @Test
  void fastPathIsSilentForOneRoundMoreEachSecondUntilTheNextAnswer() {
    var _ = run(3, _ -> MILLI);
    for (int rounds = 0; rounds < 8; rounds++) {
      var _ = run(1, _ -> LOST);
      assertTrue(meter.isSilent(rounds));
      assertFalse(meter.isSilent(rounds + 1));
    }
    assertFalse(meter.roundTrip().lossy(), "the limits for a dead node stay short");
    assertEquals(0.0, lossOf(run(1, _ -> MILLI)), "the outage is forgotten");
    assertFalse(meter.isSilent(1));
  }

  @Test
  void pathThatBecomesSlowIsNeitherSilentNorLossy() {
    longPause = 5 * SECOND;
    var _ = run(30, _ -> MILLI);
    assertEquals(new PathQuality(Duration.ofSeconds(2), 0.0), run(10, _ -> 2 * SECOND));
    assertEquals(1, mostSilentRounds);
    var _ = run(15, _ -> LOST);
    assertTrue(meter.isSilent(5));
  }

  @Test
  void randomLossIsMeasuredAndIsNoSilenceInADay() {
    SplittableRandom random = new SplittableRandom(1);
    double sum = 0;
    for (int minute = 0; minute < 1440; minute++) {
      sum += lossOf(run(60, _ -> random.nextInt(10) == 0 ? LOST : MILLI));
    }
    assertEquals(0.1, sum / 1440, 0.01);
    assertTrue(mostSilentRounds < 4, mostSilentRounds + " rounds");
  }

  @Test
  void shortPauseOfPeerDoesNotMoveTheRoundTrip() {
    assertEquals(Duration.ofMillis(2), run(2, n -> n == 0 ? SECOND / 2 : 2 * MILLI).roundTrip());
    assertEquals(Duration.ofMillis(2), run(5, n -> n == 5 ? SECOND / 2 : 2 * MILLI).roundTrip());
  }

  @Test
  void lossCoversTheLastProbes() {
    assertEquals(0.25, lossOf(run(200, n -> n % 4 == 0 ? LOST : MILLI)), 0.02);
    assertTrue(meter.roundTrip().lossy());
    assertEquals(0.0, lossOf(run(65, _ -> MILLI)));
    assertFalse(meter.roundTrip().lossy());
  }

  @Test
  void probesBeforeTheFirstAnswerAreNotLostAndBecomeRarer() {
    longPause = 5 * SECOND;
    assertEquals(PathQuality.UNKNOWN, run(7, _ -> LOST));
    assertEquals(3, sent);
    assertEquals(0.0, lossOf(run(1, _ -> MILLI)));
  }

  @Test
  void watchedPathThatNeverAnsweredIsSilentAfterFiveSeconds() {
    assertEquals(PathQuality.UNKNOWN, run(6, _ -> LOST));
    assertTrue(meter.isSilent(5));
    assertEquals(new PathQuality(null, 1.0), run(10, _ -> LOST));
    assertEquals(0.0, lossOf(run(1, _ -> MILLI)));
  }

  @Test
  void pathWithoutLossIsProbedRarely() {
    longPause = 5 * SECOND;
    var _ = run(60, _ -> MILLI);
    assertEquals(12, sent);
    var _ = run(30, n -> n == 12 ? LOST : MILLI);
    assertEquals(12 + 30 + 2, sent, "one a second, and two more after the lost one");
  }

  @Test
  void answerCountsOnceAndOnlyWithItsNonce() {
    List<Long> nonces = new ArrayList<>();
    meter.probe(0, SECOND, SECOND, nonces::add);
    meter.answered(nonces.getFirst() + 1, MILLI);
    meter.answered(nonces.getFirst() - 1, MILLI);
    assertEquals(PathQuality.UNKNOWN, meter.quality());
    meter.answered(nonces.getFirst(), 5 * MILLI);
    meter.answered(nonces.getFirst(), 2 * MILLI);
    assertEquals(Duration.ofMillis(5), meter.quality().roundTrip());
  }
}
