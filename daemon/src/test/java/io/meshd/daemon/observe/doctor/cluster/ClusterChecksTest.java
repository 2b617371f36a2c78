package io.meshd.daemon.observe.doctor.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Checkups.Result;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.observe.doctor.check.OnlyFinding;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How checks judge measurements that a test cannot produce on the machine. */
class ClusterChecksTest {
  private static final Instant BEGIN = Instant.parse("2026-01-01T00:00:00Z");
  private static final Instant END = BEGIN.plus(Duration.ofDays(90));
  private final Notes notes = new Notes("n1", "check");

  @ParameterizedTest
  @CsvSource({
    "-1, ERROR, not valid before",
    "0, OK, valid for another 90 days",
    "45, OK, 45 days",
    "50, WARNING, expires in 40 days",
    "89, WARNING, expires in 24 hours",
    "91, ERROR, expired at",
  })
  void reportsCertificateThatWasNotRenewed(int day, Result result, String words) {
    CertificateCheck.judge(
        BEGIN, BEGIN.plus(Duration.ofDays(45)), END, BEGIN.plus(Duration.ofDays(day)), notes);
    assertEquals(result, OnlyFinding.of(notes).result());
    assertTrue(OnlyFinding.of(notes).text().contains(words), OnlyFinding.of(notes).text());
  }
}
