package io.meshd.daemon.security;

import io.meshd.api.NodeRole;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;

/**
 * Trusts a manager before the cluster's CA is known. The manager sends the root with its
 * certificate, and the root must have the digest in the join token.
 */
final class JoinTrust extends ChainTrust {
  private final JoinToken token;

  JoinTrust(JoinToken token) {
    this.token = token;
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    X509Certificate root = chain[chain.length - 1];
    if (chain.length < 2 || !JoinToken.digestOf(root).equals(token.digest())) {
      // swarmkit ca/certificates.go, GetRemoteCA
      throw new CertificateException(
          "remote CA does not match fingerprint. Expected: " + token.digest());
    }
    TrustedRoots trusted = TrustedRoots.of(root);
    new ClusterTrust(() -> trusted, null, NodeRole.MANAGER).checkServerTrusted(chain, "ECDSA");
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    throw new CertificateException("a joining node does not accept client connections");
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return new X509Certificate[0];
  }
}
