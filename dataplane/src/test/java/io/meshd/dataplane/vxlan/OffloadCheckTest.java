package io.meshd.dataplane.vxlan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.vxlan.OffloadCheck.Step;
import org.junit.jupiter.api.Test;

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

  private void rounds(int... intact) {
    for (int bytes : intact) {
      probeAndAsk();
      check.answered(nonce, bytes, now);
    }
  }

  @Test
  void verdictChangesAfterThreeRoundsInARow() {
    rounds(0, BYTES - 1, BYTES, 0, 0);
    assertFalse(check.corrupts());
    rounds(BYTES - 1);
    assertTrue(check.corrupts());
    rounds(BYTES, BYTES, 0, BYTES, BYTES);
    assertTrue(check.corrupts());
    rounds(BYTES);
    assertFalse(check.corrupts());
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
