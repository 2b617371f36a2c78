package io.meshd.daemon.cluster.join;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class RefusedJoinsTest {
  private long now;
  private final RefusedJoins refused = new RefusedJoins(() -> now);

  @Test
  void limitsAuditLinesAndCountsMissingOnes() {
    int lines = 0;
    long unlogged = 0;
    for (int i = 0; i < 10_000; i++) {
      now += Duration.ofMillis(10).toNanos();
      long before = refused.count(true);
      if (before >= 0) {
        lines++;
        unlogged += before;
      }
    }
    assertTrue(lines >= 10 && lines <= 27, lines + " lines in 100 s");
    assertTrue(unlogged + lines > 9_000, "all but the last joins are in the lines");
    assertEquals(10_000, refused.tokens());
    now += Duration.ofMinutes(2).toNanos();
    assertTrue(refused.count(false) >= 0);
    assertEquals(0, refused.count(false));
    assertEquals(2, refused.others());
  }
}
