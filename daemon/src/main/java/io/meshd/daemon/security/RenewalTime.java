package io.meshd.daemon.security;

import java.math.BigInteger;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;

/**
 * Decides when a certificate is renewed: after 40 to 50 % of its life. The exact time follows from
 * its serial number, which is random, so that nodes of the same age do not renew at once. More than
 * half of its life is left then, in case no manager can be reached for a while.
 */
public final class RenewalTime {
  /** Certificates are valid from an hour before they are made, because the nodes' clocks differ. */
  static final Duration BACKDATE = Duration.ofHours(1);

  /** Tolerance for certificates' times, which are whole seconds. */
  private static final Duration ROUNDING = Duration.ofSeconds(2);

  private static final double EARLIEST = 0.4;
  private static final double SPREAD = 0.1;
  private static final BigInteger STEPS = BigInteger.valueOf(1000);

  private RenewalTime() {}

  /**
   * @param life what new certificates get; one with a longer life is renewed at once
   */
  public static Instant of(X509Certificate certificate, Duration life) {
    Instant issued = issuedAt(certificate);
    Duration own = Duration.between(issued, certificate.getNotAfter().toInstant());
    if (own.compareTo(life.plus(ROUNDING)) > 0) {
      return issued;
    }
    double step = certificate.getSerialNumber().mod(STEPS).doubleValue() / STEPS.doubleValue();
    return issued.plusMillis((long) (own.toMillis() * (EARLIEST + SPREAD * step)));
  }

  static Instant issuedAt(X509Certificate certificate) {
    return certificate.getNotBefore().toInstant().plus(BACKDATE);
  }
}
