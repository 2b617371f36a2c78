package io.meshd.dataplane.sys.thread;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class AlignedSleepTest {
  @Test
  void pausesBegunAtDifferentMomentsEndTogether() {
    for (long begun : new long[] {-1_000, -999, -700, -501}) {
      assertEquals(0, begun + AlignedSleep.left(begun, 1_000));
    }
  }

  @Test
  void shortWorkAfterTickDoesNotShortenNextPause() {
    assertEquals(1_000, AlignedSleep.left(5_000, 1_000));
    assertEquals(990, AlignedSleep.left(5_010, 1_000));
  }

  @Test
  void neverPausesForLessThanHalfAnInterval() {
    assertEquals(500, AlignedSleep.left(5_500, 1_000));
    assertEquals(1_499, AlignedSleep.left(5_501, 1_000));
    assertEquals(1_001, AlignedSleep.left(5_999, 1_000));
  }
}
