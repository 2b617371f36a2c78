package io.meshd.daemon.tasks.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import org.junit.jupiter.api.Test;

class LineTimesTest {
  @Test
  void readsAndWritesTimesWithinASecondAndAcrossSeconds() {
    for (String text :
        List.of(
            "2027-01-08T22:26:41.000000000Z",
            "2027-01-08T22:26:41.000000080Z",
            "2027-01-08T22:26:41.999999999Z",
            "2027-01-08T22:26:42.010000000Z",
            "1999-12-31T23:59:59.123456789Z")) {
      assertEquals(Instant.parse(text), LineTimes.parse(text));
      assertEquals(text, LineTimes.format(Instant.parse(text)));
    }
  }

  @Test
  void readsTheShorterTimesOfOlderNodes() {
    for (String text : List.of("2027-01-08T22:26:41Z", "2027-01-08T22:26:41.500Z")) {
      assertEquals(Instant.parse(text), LineTimes.parse(text));
    }
  }

  @Test
  void refusesOtherDigitsInAKnownSecond() {
    var _ = LineTimes.parse("2027-01-08T22:26:41.000000001Z");
    for (String digits : List.of("-00000001", "+00000001", "0000000x1")) {
      assertThrows(
          DateTimeParseException.class,
          () -> LineTimes.parse("2027-01-08T22:26:41." + digits + "Z"));
    }
  }
}
