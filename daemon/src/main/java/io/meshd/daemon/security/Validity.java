package io.meshd.daemon.security;

import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;

/**
 * Checks that a node's certificate is valid now, and names the wrong clock if not. No certificate
 * is made in the future; if one seems to be, this node's clock is behind.
 */
final class Validity {
  private static final long HOUR_MINUTES = TimeUnit.HOURS.toMinutes(1);
  private static final long DAY_HOURS = TimeUnit.DAYS.toHours(1);

  private Validity() {}

  /**
   * @param certificate made by {@link ClusterCa#issue}
   * @param now by this node's clock
   */
  static void require(X509Certificate certificate, Instant now) throws CertificateException {
    Instant begin = certificate.getNotBefore().toInstant();
    Instant end = certificate.getNotAfter().toInstant();
    if (now.isBefore(begin)) {
      Duration behind = Duration.between(now, begin.plus(RenewalTime.BACKDATE));
      throw new CertificateNotYetValidException(
          "this node's clock is behind by " + words(behind) + " or more: set it and try again");
    }
    if (now.isAfter(end)) {
      throw new CertificateExpiredException(
          "the certificate expired %s ago, or this node's clock is ahead"
              .formatted(words(Duration.between(end, now))));
    }
  }

  /** A duration in words, rounded to its largest unit. */
  private static String words(Duration duration) {
    long minutes = Math.max(1, Math.round(duration.toSeconds() / 60.0));
    long hours = Math.round((double) minutes / HOUR_MINUTES);
    long days = Math.round((double) hours / DAY_HOURS);
    if (hours >= DAY_HOURS) {
      return counted(days, "day");
    }
    return minutes >= HOUR_MINUTES ? counted(hours, "hour") : counted(minutes, "minute");
  }

  private static String counted(long number, String unit) {
    return number + " " + unit + (number == 1 ? "" : "s");
  }
}
