package io.meshd.daemon.cluster.certs;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RenewalHoldTest {
  @ParameterizedTest
  @CsvSource({"0, 0", "60, 24", "89, 12", "100, 0"})
  void jumpPostponesRenewalButNotBeyondExpiry(int jumpDays, int heldHours) {
    RenewalHold hold = new RenewalHold(Instant.EPOCH, 0);
    Instant expiry = Instant.EPOCH.plus(Duration.ofDays(90));
    for (int hour = 0; hour < 48; hour++) {
      Duration passed = Duration.ofHours(hour);
      assertEquals(
          hour < heldHours,
          hold.holds(Instant.EPOCH.plus(passed.plusDays(jumpDays)), passed.toNanos(), expiry));
    }
  }
}
