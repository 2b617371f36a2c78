package io.meshd.gossip.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class TokenBucketTest {
  /** System.nanoTime may wrap around. */
  private static final long START = Long.MAX_VALUE - 150;

  private final TokenBucket bucket = new TokenBucket(2, Duration.ofNanos(100), START);

  @Test
  void burstPassesAtOnceAndTheRestInIntervals() {
    assertEquals(0, bucket.take(START));
    assertEquals(0, bucket.take(START));
    assertEquals(100, bucket.take(START));
    assertEquals(100, bucket.take(START + 100));
  }

  @Test
  void refusalTakesNoToken() {
    assertTrue(bucket.tryTake(START));
    assertTrue(bucket.tryTake(START));
    assertFalse(bucket.tryTake(START + 99));
    assertTrue(bucket.tryTake(START + 100));
  }

  @Test
  void longRestSavesNoMoreThanTheBurst() {
    long later = Long.MIN_VALUE + 1_000_000;
    assertTrue(bucket.tryTake(later));
    assertTrue(bucket.tryTake(later));
    assertFalse(bucket.tryTake(later));
  }
}
