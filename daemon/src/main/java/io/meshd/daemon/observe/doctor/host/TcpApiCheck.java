package io.meshd.daemon.observe.doctor.host;

import io.meshd.api.FindingCode;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** Checks that the API over TCP works, and warns before one of the user's certificates expires. */
public record TcpApiCheck(@Nullable TcpApiStatus tcpApi) implements Check {
  private static final Duration NOTICE = Duration.ofDays(30);

  /** Short-lived certificates are usually renewed when a third of their life is left. */
  private static final int LAST_PART = 4;

  @Override
  public void run(Notes notes) {
    TcpApiStatus status = tcpApi;
    if (status != null) {
      judge(status, Instant.now(), notes);
    }
  }

  static void judge(TcpApiStatus status, Instant now, Notes notes) {
    if (status.problem() != null) {
      notes.error(
          FindingCode.TCP_API_FAILING,
          "the API over TCP: " + status.problem(),
          "remove the cause; meshd tries again every two seconds");
      return;
    }
    for (TcpApiStatus.InUse each : status.certificates()) {
      Instant end = each.certificate().getNotAfter().toInstant();
      Duration life = Duration.between(each.certificate().getNotBefore().toInstant(), end);
      Duration left = Duration.between(now, end);
      if (left.compareTo(NOTICE) < 0 && left.compareTo(life.dividedBy(LAST_PART)) < 0) {
        notes
            .about("file", each.file().toString())
            .warning(
                FindingCode.TCP_API_CERTIFICATE_EXPIRING,
                "the certificate %s in %s %s at %s"
                    .formatted(
                        each.certificate().getSubjectX500Principal(),
                        each.file(),
                        left.isNegative() ? "expired" : "expires",
                        end),
                "renew it and replace the file; meshd needs no restart");
      }
    }
    if (notes.isEmpty() && !status.certificates().isEmpty()) {
      notes.ok("listening on TCP %d with valid certificates".formatted(status.port()));
    }
  }
}
