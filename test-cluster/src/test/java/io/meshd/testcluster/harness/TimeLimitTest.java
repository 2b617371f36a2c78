package io.meshd.testcluster.harness;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("core")
final class TimeLimitTest {
  private static final Instant NOW = Instant.ofEpochSecond(1000);

  @Test
  void skipsOnlyAfterTheLimit() {
    assertFalse(TimeLimit.skips(Set.of(), Optional.empty(), NOW));
    assertFalse(TimeLimit.skips(Set.of(), Optional.of("1000"), NOW));
    assertTrue(TimeLimit.skips(Set.of(), Optional.of("999"), NOW));
  }

  @Test
  void coreClassesAlwaysRun() {
    assertFalse(TimeLimit.skips(Set.of("core", "package"), Optional.of("999"), NOW));
  }
}
