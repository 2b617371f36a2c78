package io.meshd.daemon.security;

import io.meshd.api.NodeRole;
import java.io.IOException;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Objects;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * A node's present key, certificate and trusted roots. TLS contexts read them at every handshake,
 * so a renewed certificate needs no new context, listener or restart; open connections continue.
 */
public final class NodeCredentials {
  private final NodeIdentity identity;
  private volatile TrustedRoots roots;
  private volatile CurrentKeyManager.Entry current;
  private volatile CurrentKeyManager.Entry previous;
  private volatile @Nullable SignatureCheck lastCheck;

  /** The result of a signature check. */
  private record SignatureCheck(
      X509Certificate certificate, X509Certificate root, boolean signed) {}

  /** Starts with the identity's own key, certificate and root. */
  public NodeCredentials(NodeIdentity identity) {
    this(identity, TrustedRoots.of(identity.root()));
  }

  /** {@code roots}: trusted until {@link #trust} changes them. */
  public NodeCredentials(NodeIdentity identity, TrustedRoots roots) {
    this.identity = identity;
    this.roots = roots;
    this.current = new CurrentKeyManager.Entry(identity.key(), identity.certificate());
    this.previous = current;
  }

  /** The node's identity, with its first key and certificate. */
  NodeIdentity identity() {
    return identity;
  }

  public X509Certificate certificate() {
    return current.certificate();
  }

  /** Returns an identity of this node with the present key and certificate. */
  public NodeIdentity renewed(NodeIdentity own) {
    CurrentKeyManager.Entry now = current;
    PrivateKey key = now.key();
    return key == null ? own : own.withRole(own.role(), key, now.certificate());
  }

  /** Why other nodes refuse this one's certificate now; empty while it is valid. */
  public String invalidity() {
    try {
      Validity.require(certificate(), Instant.now());
      return "";
    } catch (CertificateException e) {
      return String.valueOf(e.getMessage());
    }
  }

  /** The role in a certificate; null for a certificate without one. */
  public static @Nullable NodeRole roleOf(X509Certificate certificate) {
    try {
      return NodeRole.ofUnit(ClusterTrust.subjectPart(certificate, "OU"));
    } catch (CertificateException e) {
      return null;
    }
  }

  /**
   * Checks that a new certificate belongs to this node and the key. It may have another role: a
   * worker gets a manager's certificate while its promotion cannot be finished.
   *
   * @throws IOException in a sentence when it does not
   */
  public void check(KeyPair keys, X509Certificate certificate) throws IOException {
    try {
      roots.requireIssued(new X509Certificate[] {certificate});
      X509Certificate mine = current.certificate();
      for (String part : new String[] {"CN", "O"}) {
        if (!Objects.equals(
            ClusterTrust.subjectPart(certificate, part), ClusterTrust.subjectPart(mine, part))) {
          throw new CertificateException("the new certificate was issued to another node");
        }
      }
      if (!certificate.getPublicKey().equals(keys.getPublic())) {
        throw new CertificateException("the new certificate does not match this node's new key");
      }
    } catch (CertificateException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  public TrustedRoots roots() {
    return roots;
  }

  /** Changes the trusted roots, from the next handshake on. */
  public void trust(TrustedRoots newRoots) {
    roots = newRoots;
  }

  /** Whether the newest root has signed the node's certificate; remembered, as each state asks. */
  public boolean ofNewestRoot() {
    X509Certificate certificate = current.certificate();
    X509Certificate root = roots.newest();
    SignatureCheck check = lastCheck;
    if (check == null || !check.certificate().equals(certificate) || !check.root().equals(root)) {
      check = new SignatureCheck(certificate, root, TrustedRoots.isSignedBy(certificate, root));
      lastCheck = check;
    }
    return check.signed();
  }

  /** Changes key and certificate from the next handshake on; those under way keep the old ones. */
  public synchronized void renew(PrivateKey key, X509Certificate certificate) {
    previous = current;
    current = new CurrentKeyManager.Entry(key, certificate);
  }

  /** Whether the certificate is not valid yet: this node's clock or its issuer's was wrong. */
  public boolean isFromFuture() {
    return Instant.now().isBefore(certificate().getNotBefore().toInstant());
  }

  /** A certificate with its key. */
  public record Certified(PrivateKey key, X509Certificate certificate) {}

  /**
   * The previous certificate, if a change of the clock has left only that one valid; else null. A
   * certificate that simply expires never gives way to an older one.
   */
  public synchronized @Nullable Certified fallback() {
    PrivateKey key = previous.key();
    X509Certificate other = previous.certificate();
    boolean newer =
        other.getNotBefore().toInstant().isAfter(certificate().getNotBefore().toInstant());
    if (key == null || invalidity().isEmpty() || !(newer || isFromFuture())) {
      return null;
    }
    try {
      roots.requireIssued(new X509Certificate[] {other});
      return new Certified(key, other);
    } catch (CertificateException _) {
      return null;
    }
  }

  /** Sets the candidate for {@link #fallback}, if it has the same node, cluster and role. */
  synchronized void setPrevious(Certified stored) {
    if (stored
        .certificate()
        .getSubjectX500Principal()
        .equals(certificate().getSubjectX500Principal())) {
      previous = new CurrentKeyManager.Entry(stored.key(), stored.certificate());
    }
  }

  X509ExtendedKeyManager keyManager() {
    return new CurrentKeyManager(() -> current, () -> previous, () -> roots);
  }
}
