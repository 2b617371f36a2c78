package io.meshd.daemon.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.meshd.api.NodeRole;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks certificates with clocks that are wrong. */
class ValidityTest {
  private static final Duration LIFE = Duration.ofDays(90);

  private final Instant made = Instant.now();
  private final X509Certificate certificate =
      ClusterCa.create()
          .issue(NodeKeys.generate().getPublic(), "n", NodeRole.MANAGER, "cluster1", LIFE);

  @Test
  void acceptsClockBehindByLessThanAnHour() throws Exception {
    Validity.require(certificate, made);
    Validity.require(certificate, made.minus(Duration.ofMinutes(59)));
  }

  @ParameterizedTest
  @CsvSource({"PT1H10M, 1 hour", "PT5H, 5 hours", "PT24H, 1 day", "PT240H, 10 days"})
  void errorNamesClockThatIsBehind(Duration behind, String words) {
    assertSays(
        "this node's clock is behind by " + words + " or more: set it and try again",
        made.minus(behind));
  }

  @ParameterizedTest
  @CsvSource({"PT3M, 3 minutes", "PT48H, 2 days"})
  void errorForExpiredCertificateMentionsClock(Duration after, String words) {
    assertSays(
        "the certificate expired " + words + " ago, or this node's clock is ahead",
        made.plus(LIFE).plus(after));
  }

  private void assertSays(String sentence, Instant clock) {
    assertEquals(
        sentence,
        assertThrows(CertificateException.class, () -> Validity.require(certificate, clock))
            .getMessage());
  }
}
