package io.meshd.daemon.security;

import io.meshd.api.NodeRole;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;

/**
 * The subject of a node's certificate: CN, OU and O.
 *
 * @param issuedAt by the issuer's clock, rounded down to a second
 */
public record CertifiedNode(String nodeId, NodeRole role, String clusterId, Instant issuedAt) {

  /**
   * Reads the subject. Whether the certificate is trusted is checked by TLS.
   *
   * @throws CertificateException when it is not a node's certificate
   */
  public static CertifiedNode of(X509Certificate certificate) throws CertificateException {
    String nodeId = ClusterTrust.subjectPart(certificate, "CN");
    NodeRole role = NodeRole.ofUnit(ClusterTrust.subjectPart(certificate, "OU"));
    String clusterId = ClusterTrust.subjectPart(certificate, "O");
    if (nodeId == null || role == null || clusterId == null) {
      throw new CertificateException("the certificate is not a node certificate");
    }
    return new CertifiedNode(nodeId, role, clusterId, RenewalTime.issuedAt(certificate));
  }
}
