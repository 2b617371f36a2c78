package io.meshd.daemon.security;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The roots that a node trusts: the cluster's and, while that is being replaced, the next one. The
 * next root's key is also signed by the old root (cross-signed) and sent with certificates of the
 * next root, so that nodes which know only the old root trust them too.
 *
 * @param root the one whose digest is in join tokens
 * @param next null unless the root is being replaced, as is {@code crossSigned}
 */
public record TrustedRoots(
    X509Certificate root, @Nullable X509Certificate next, @Nullable X509Certificate crossSigned) {

  public static TrustedRoots of(X509Certificate root) {
    return new TrustedRoots(root, null, null);
  }

  /**
   * @param next null together with {@code crossSigned}
   * @throws IOException in words when a text is no certificate
   */
  public static TrustedRoots of(String root, @Nullable String next, @Nullable String crossSigned)
      throws IOException {
    return new TrustedRoots(
        Pem.certificate(root),
        next == null ? null : Pem.certificate(next),
        crossSigned == null ? null : Pem.certificate(crossSigned));
  }

  /** Reads what {@link #toPem} wrote. */
  static TrustedRoots ofPem(String text) throws IOException {
    List<X509Certificate> all = Pem.certificates(text);
    return all.size() >= 3
        ? new TrustedRoots(all.get(0), all.get(1), all.get(2))
        : of(all.getFirst());
  }

  String toPem() {
    return Pem.of(root)
        + (next == null || crossSigned == null ? "" : Pem.of(next) + Pem.of(crossSigned));
  }

  /** The root that signs new certificates. */
  public X509Certificate newest() {
    return next == null ? root : next;
  }

  /** The certificates to send with a node's own, for a peer that knows only the old root. */
  X509Certificate[] chain(X509Certificate leaf) {
    return crossSigned == null || isSignedBy(leaf, root)
        ? new X509Certificate[] {leaf, root}
        : new X509Certificate[] {leaf, crossSigned, root};
  }

  /**
   * Checks that a certificate is a node's, valid now, and signed by a trusted root or by a CA that
   * the root has signed.
   *
   * @param chain the node's certificate first
   */
  void requireIssued(X509Certificate[] chain) throws CertificateException {
    X509Certificate leaf = chain[0];
    Validity.require(leaf, Instant.now());
    if (leaf.getBasicConstraints() >= 0) {
      throw new CertificateException("the certificate is a CA certificate, not a node certificate");
    }
    List<X509Certificate> trusted = new ArrayList<>(List.of(root));
    if (next != null) {
      trusted.add(next);
    }
    for (int i = 1; i < chain.length; i++) {
      // Nodes send the root too, whose own signature says nothing.
      if (!chain[i].equals(root)
          && chain[i].getBasicConstraints() >= 0
          && isSignedBy(chain[i], root)) {
        trusted.add(chain[i]);
      }
    }
    for (X509Certificate issuer : trusted) {
      if (isSignedBy(leaf, issuer)) {
        issuer.checkValidity();
        return;
      }
    }
    throw new CertificateException("the certificate is not signed by the cluster's CA");
  }

  public boolean haveIssued(X509Certificate leaf) {
    return isSignedBy(leaf, root) || (next != null && isSignedBy(leaf, next));
  }

  /** Checks the signature too: all roots have the same name, and only their keys differ. */
  static boolean isSignedBy(X509Certificate certificate, X509Certificate issuer) {
    if (!certificate.getIssuerX500Principal().equals(issuer.getSubjectX500Principal())) {
      return false;
    }
    try {
      certificate.verify(issuer.getPublicKey());
      return true;
    } catch (GeneralSecurityException _) {
      return false;
    }
  }
}
