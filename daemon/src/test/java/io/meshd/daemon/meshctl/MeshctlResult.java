package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * The result of a command. Its output lacks the last line feed, and {@code took} is virtual time.
 */
record MeshctlResult(String line, int exitCode, String out, String err, Duration took) {
  /** Asserts exit code 0, and returns the output. */
  String orFail() {
    assertEquals(0, exitCode, this::toString);
    return out;
  }

  /** Asserts exit code 1, and that the error contains each of these texts. */
  void assertFails(String... texts) {
    assertTrue(
        exitCode == 1 && Stream.of(texts).allMatch(err::contains),
        () -> "expected a failure with " + List.of(texts) + ": " + this);
  }

  /** Asserts exit code 0, and that the output contains each of these texts. */
  void assertPrints(String... texts) {
    assertTrue(
        Stream.of(texts).allMatch(orFail()::contains),
        () -> "expected " + List.of(texts) + ": " + this);
  }

  void assertTookSeconds(int least, int most) {
    assertTrue(least <= took.toSeconds() && took.toSeconds() <= most, this::toString);
  }
}
