package io.meshd.daemon.observe.doctor.cluster;

import io.meshd.api.FindingCode;
import io.meshd.daemon.cluster.certs.CertificateRenewal;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.ClusterState;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;

/**
 * Checks that the node's certificate is renewed, which happens before half of its life is over. It
 * warns when a tenth of the time between then and the expiry has passed without a renewal.
 */
public record CertificateCheck(ClusterState state, X509Certificate certificate) implements Check {
  private static final int TOLERATED_PART = 10;

  @Override
  public void run(Notes notes) {
    judge(
        certificate.getNotBefore().toInstant(),
        CertificateRenewal.dueAt(certificate, state),
        certificate.getNotAfter().toInstant(),
        Instant.now(),
        notes);
  }

  static void judge(Instant begin, Instant due, Instant end, Instant now, Notes notes) {
    Duration left = Duration.between(now, end);
    String fix =
        "see this node's log for the cause; the certificate is renewed as soon as the node"
            + " can reach the leader (TCP 2377)";
    if (now.isBefore(begin)) {
      notes.error(
          FindingCode.CERTIFICATE_INVALID,
          "this node's certificate is not valid before %s".formatted(begin),
          "correct this node's clock; if it is right, the certificate was issued while a clock was ahead: unless meshd replaces it within a minute, leave the swarm and join again");
    } else if (left.isNegative()) {
      notes.error(
          FindingCode.CERTIFICATE_INVALID,
          "this node's certificate expired at %s".formatted(end),
          fix);
    } else if (now.isAfter(due.plus(Duration.between(due, end).dividedBy(TOLERATED_PART)))) {
      notes.warning(
          FindingCode.CERTIFICATE_NOT_RENEWED,
          "this node's certificate expires in %s and has not been renewed".formatted(words(left)),
          fix);
    } else {
      notes.ok("valid for another " + words(left));
    }
  }

  private static String words(Duration left) {
    return left.toDays() > 1
        ? left.toDays() + " days"
        : left.toHours() > 1 ? left.toHours() + " hours" : left.toMinutes() + " minutes";
  }
}
