package io.meshd.daemon.security;

import io.meshd.api.NodeRole;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.function.Supplier;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import org.jspecify.annotations.Nullable;

/** Trusts certificates of one cluster's CA. */
final class ClusterTrust extends ChainTrust {
  private final Supplier<TrustedRoots> roots;
  private final @Nullable String clusterId;
  private final @Nullable NodeRole required;

  /**
   * @param roots read at every handshake
   * @param clusterId null for any; an operator can give two clusters the same CA
   * @param required the role that the other side must have, or null for any
   */
  ClusterTrust(
      Supplier<TrustedRoots> roots, @Nullable String clusterId, @Nullable NodeRole required) {
    this.clusterId = clusterId;
    this.roots = roots;
    this.required = required;
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    X509Certificate leaf = chain[0];
    roots.get().requireIssued(chain);
    if (clusterId != null && !clusterId.equals(subjectPart(leaf, "O"))) {
      throw new CertificateException("the certificate belongs to another cluster");
    }
    NodeRole role = NodeRole.ofUnit(subjectPart(leaf, "OU"));
    if (role == null || (required != null && role != required)) {
      throw new CertificateException(
          "the certificate does not have the required node role: " + required);
    }
  }

  static @Nullable String subjectPart(X509Certificate certificate, String type)
      throws CertificateException {
    try {
      for (Rdn rdn : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
        if (rdn.getType().equalsIgnoreCase(type)) {
          return String.valueOf(rdn.getValue());
        }
      }
      return null;
    } catch (InvalidNameException e) {
      throw new CertificateException("cannot parse the certificate's subject", e);
    }
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    checkServerTrusted(chain, authType);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    TrustedRoots trusted = roots.get();
    return trusted.next() == null
        ? new X509Certificate[] {trusted.root()}
        : new X509Certificate[] {trusted.root(), trusted.next()};
  }
}
