package io.meshd.dataplane.vxlan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.PathTiming;
import io.meshd.dataplane.vxlan.OffloadCheck.Step;
import java.util.SplittableRandom;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BatchCheckTest {
  private static final int DATAGRAMS = 8;

  private final BatchCheck check = new BatchCheck(PathTiming.DEFAULT);
  private final SplittableRandom random = new SplittableRandom(4789);
  private long now;

  /** Runs one check, and returns the number of its rounds. */
  private int run(IntSupplier lostInBatch, IntSupplier lostSingles, double lostQuestions) {
    check.start(now);
    int rounds = 0;
    while (check.next(now) == Step.PROBE) {
      rounds++;
      assertEquals(Step.NOTHING, check.next(now));
      now += BatchCheck.UNTIL_QUESTION;
      assertEquals(Step.QUESTION, check.next(now));
      if (random.nextDouble() < lostQuestions) {
        now += PathTiming.DEFAULT.answerWithin().toNanos();
      } else {
        check.answered(
            lostInBatch.getAsInt(), check.withSingles() ? lostSingles.getAsInt() : 0, now);
      }
    }
    assertFalse(check.isRunning());
    return rounds;
  }

  private int lost(double rate) {
    return (int) random.doubles(DATAGRAMS).filter(each -> each < rate).count();
  }

  @Test
  void healthyPathTakesOneRound() {
    assertEquals(1, run(() -> 0, () -> 0, 0));
    assertFalse(check.isBroken());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, DATAGRAMS})
  void pathIsBrokenUntilItsBatchesArriveAgain(int lost) {
    assertEquals(1 + BatchCheck.ROUNDS_TO_CHANGE, run(() -> lost, () -> 0, 0));
    assertTrue(check.isBroken());
    assertEquals(1, run(() -> lost, () -> 0, 0));
    assertEquals(1, run(() -> 0, () -> 0, 1));
    assertTrue(check.isBroken());
    assertEquals(BatchCheck.ROUNDS_TO_CHANGE, run(() -> 0, () -> 0, 0));
    assertFalse(check.isBroken());
  }

  @Test
  void outageChangesNothing() {
    assertEquals(1, run(() -> DATAGRAMS, () -> 0, 1));
    check.answered(DATAGRAMS, 0, now);
    assertEquals(Step.NOTHING, check.next(now));
    assertEquals(2, run(() -> DATAGRAMS, () -> DATAGRAMS, 0));
    assertFalse(check.isBroken());
  }

  /** A wire loses each datagram by itself, and a virtual link loses a batch as a whole. */
  @ParameterizedTest
  @ValueSource(doubles = {0.01, 0.04, 0.1, 0.3, 0.6})
  void ordinaryLossIsNotBlamedOnBatches(double rate) {
    for (int i = 0; i < 3000; i++) {
      run(() -> lost(rate), () -> lost(rate), rate);
      assertFalse(check.isBroken());
      run(() -> random.nextDouble() < rate ? DATAGRAMS : 0, () -> lost(rate), rate);
      assertFalse(check.isBroken());
    }
  }

  @Test
  void findsAFaultThatHitsHalfOfTheBatchesOfALossyPath() {
    for (int i = 0; i < 100 && !check.isBroken(); i++) {
      run(() -> random.nextBoolean() ? DATAGRAMS : lost(0.01), () -> lost(0.01), 0.01);
    }
    assertTrue(check.isBroken());
  }

  @Test
  void pathIsNotBrokenIfTheKernelRefusesBatches() {
    run(() -> DATAGRAMS, () -> 0, 0);
    check.start(now);
    assertEquals(Step.PROBE, check.next(now));
    check.refused();
    assertFalse(check.isBroken() || check.isRunning());
  }
}
