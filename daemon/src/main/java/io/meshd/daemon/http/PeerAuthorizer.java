package io.meshd.daemon.http;

import java.security.cert.X509Certificate;
import java.time.Instant;

/**
 * Decides whether the owner of a certificate may connect. Called after every handshake, at every
 * request and whenever the nodes have changed, on event loops too: must not block.
 */
@FunctionalInterface
public interface PeerAuthorizer {

  /** {@code certificate}: verified by TLS, possibly some time ago. */
  Verdict authorize(X509Certificate certificate);

  /** Admits every verified certificate as a user's, until it expires. */
  static Verdict anyUser(X509Certificate certificate) {
    Instant end = certificate.getNotAfter().toInstant();
    return Instant.now().isAfter(end)
        ? new Verdict.Refused(
            RefusalReason.CERTIFICATE_EXPIRED, 403, "the client certificate expired at " + end)
        : new Verdict.User();
  }

  /** The decision according to the current state. */
  sealed interface Verdict {

    /** {@code role}: worker or manager, as both the certificate and the cluster state say. */
    record Member(String nodeId, String role) implements Verdict {}

    /** A client of the API over TCP. */
    record User() implements Verdict {}

    /** {@code status} and {@code message}: the response to the peer's requests. */
    record Refused(RefusalReason reason, int status, String message) implements Verdict {}
  }
}
