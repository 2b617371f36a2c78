package io.meshd.daemon.observe.doctor.host;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.security.UserCertificate;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class TcpApiCheckTest {
  private static final TcpApiStatus.InUse CA =
      new TcpApiStatus.InUse(
          Path.of("/ca.pem"),
          UserCertificate.root("CN=ca", Instant.parse("2030-12-31T00:00:00Z")).certificate());

  private static List<String> findings(@Nullable String problem, String day) {
    Notes notes = new Notes("n1", "api");
    TcpApiCheck.judge(
        new TcpApiStatus(2376, problem, List.of(CA)), Instant.parse(day + "T00:00:00Z"), notes);
    return notes.findings().stream().map(one -> one.code() + ": " + one.text()).toList();
  }

  @Test
  void warnsThirtyDaysBeforeExpiry() {
    assertEquals(
        List.of("ok: listening on TCP 2376 with valid certificates"), findings(null, "2030-12-01"));
    assertEquals(
        List.of(
            "tcp_api_certificate_expiring: the certificate CN=ca in /ca.pem expires at"
                + " 2030-12-31T00:00:00Z"),
        findings(null, "2030-12-02"));
  }

  @Test
  void reportsProblem() {
    assertEquals(
        List.of("tcp_api_failing: the API over TCP: no key"), findings("no key", "2030-06-01"));
  }
}
