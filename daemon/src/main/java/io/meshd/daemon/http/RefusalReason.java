package io.meshd.daemon.http;

/**
 * Why a network listener refused a connection: the last part of the counter's name and the text of
 * the log line. Counter names are released: add new ones, never change one.
 */
public enum RefusalReason {
  CROWD("crowd", "too many unauthenticated connections, most of them from this address"),
  SOURCE_CROWD("source-crowd", "too many unauthenticated connections from this address"),
  SOURCE_RATE("source-rate", "too many new connections from this address in a short time"),
  HANDSHAKE_SLOW("handshake-slow", "the TLS handshake timed out"),
  HANDSHAKE_BROKEN("handshake-broken", "the TLS handshake was aborted"),
  NOT_TLS("not-tls", "the peer does not use TLS"),
  TLS_MALFORMED("tls-malformed", "the peer sent malformed TLS"),
  TLS_VERSION("tls-version", "the peer supports only older versions of TLS"),
  CERTIFICATE_MISSING(
      "certificate-missing", "the client has no certificate of a CA that this port trusts"),
  CERTIFICATE_FOREIGN(
      "certificate-foreign",
      "the certificate was not issued for a client by a CA that this port trusts"),
  CERTIFICATE_EXPIRED("certificate-expired", "the certificate has expired or is not valid yet"),
  CERTIFICATE_REJECTED("certificate-rejected", "the client rejected this node's certificate"),
  NOT_A_MEMBER("not-a-member", "the node is not, or no longer, part of this cluster"),
  ROLE("role", "the request needs a client certificate or a different node role"),
  REQUEST_SLOW("request-slow", "the request's headers did not arrive in time"),
  BODY_SLOW("body-slow", "the request's body did not arrive in time"),
  STRANGER_SLOW("stranger-slow", "the request of an unauthenticated client timed out"),
  REQUEST_MALFORMED("request-malformed", "the request was malformed or too large");

  private final String counterName;
  private final String description;

  RefusalReason(String counterName, String description) {
    this.counterName = counterName;
    this.description = description;
  }

  String counterName() {
    return counterName;
  }

  String description() {
    return description;
  }
}
