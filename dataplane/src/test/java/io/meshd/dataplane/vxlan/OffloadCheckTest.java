package io.meshd.dataplane.vxlan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.vxlan.OffloadCheck.Step;
import java.util.SplittableRandom;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OffloadCheckTest {
  private static final int BYTES = 1000;

  private final OffloadCheck check = new OffloadCheck(0);
  private long now;
  private int nonce;

  private void probeAndAsk() {
    now += OffloadCheck.INTERVAL;
    assertEquals(Step.PROBE, check.next(now));
    check.probed(++nonce, BYTES, now);
    assertEquals(Step.NOTHING, check.next(now));
    now += OffloadCheck.UNTIL_QUESTION;
    assertEquals(Step.QUESTION, check.next(now));
  }

  /** Runs the steps that are due now, with so many intact bytes of each probe and each control. */
  private void check(IntSupplier ofProbe, IntSupplier ofControl) {
    now += OffloadCheck.INTERVAL;
    for (Step step = check.next(now); step != Step.NOTHING; step = check.next(now)) {
      check.probed(++nonce, BYTES, now);
      now += OffloadCheck.UNTIL_QUESTION;
      assertEquals(Step.QUESTION, check.next(now));
      check.answered(nonce, (step == Step.PROBE ? ofProbe : ofControl).getAsInt(), now);
    }
  }

  @Test
  void verdictChangesAfterThreeRoundsInARow() {
    check(IntStream.of(0, 0, BYTES).iterator()::nextInt, () -> BYTES);
    assertFalse(check.corrupts());
    check(IntStream.of(0, 0, 0).iterator()::nextInt, () -> BYTES);
    assertTrue(check.corrupts());
    check(IntStream.of(BYTES, BYTES, 0).iterator()::nextInt, () -> BYTES);
    assertTrue(check.corrupts());
    check(IntStream.of(BYTES, BYTES, BYTES).iterator()::nextInt, () -> BYTES);
    assertFalse(check.corrupts());
  }

  @Test
  void offloadThatAlwaysLosesOneSegmentIsCorrupt() {
    check(() -> BYTES - 1, () -> BYTES);
    assertTrue(check.corrupts());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 5, 10, 30})
  void randomLossIsNotBlamedOnOffloadsAndHidesNoFault(int percent) {
    SplittableRandom random = new SplittableRandom(percent);
    IntSupplier lossy =
        () -> BYTES / 20 * (int) random.ints(20, 0, 100).filter(n -> n >= percent).count();
    for (int minute = 0; minute < 1440; minute++) {
      check(lossy, lossy);
      assertFalse(check.corrupts());
    }
    check(() -> 0, lossy);
    assertTrue(check.corrupts());
  }

  @Test
  void earlyAnswerCountsOnlyIfItIsComplete() {
    assertEquals(Step.PROBE, check.next(now));
    check.probed(nonce, BYTES, now);
    for (int i = 0; i < 5; i++) {
      now += OffloadCheck.UNTIL_EARLY_QUESTION;
      assertEquals(Step.QUESTION, check.next(now));
      check.answered(nonce, BYTES - 1, now);
      assertEquals(Step.NOTHING, check.next(now));
    }
    assertEquals(OffloadCheck.Result.PENDING, check.result());
    check.answered(nonce, BYTES, now);
    assertEquals(OffloadCheck.Result.INTACT, check.result());
  }

  @Test
  void silentOrLatePeerChangesNothing() {
    for (int i = 0; i < 10; i++) {
      probeAndAsk();
      check.answered(nonce - 1, 0, now);
    }
    assertFalse(check.corrupts());
  }

  @Test
  void asksNothingWithoutAProbe() {
    assertEquals(Step.PROBE, check.next(0));
    check.probed(1, 0, 0);
    assertEquals(Step.PROBE, check.next(OffloadCheck.UNTIL_RETRY));
  }
}
