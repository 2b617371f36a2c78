package io.meshd.daemon.security;

import io.meshd.api.NodeRole;
import java.io.EOFException;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.CertIOException;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.operator.jcajce.JcaContentVerifierProviderBuilder;
import org.bouncycastle.pkcs.PKCSException;
import org.bouncycastle.pkcs.jcajce.JcaPKCS10CertificationRequest;

/**
 * The cluster's own certificate authority. Its root uses ECDSA P-256 and is valid for 20 years. It
 * issues nodes' certificates with CN = node ID, OU = role, O = cluster ID (as swarmkit's
 * ca/certificates.go), valid for as long as the cluster is configured, at first 90 days.
 */
public final class ClusterCa {
  private static final Duration ROOT_LIFE = Duration.ofDays(20 * 365L);

  private static final SecureRandom RANDOM = new SecureRandom();

  private final X509Certificate root;
  private final PrivateKey key;

  ClusterCa(X509Certificate root, PrivateKey key) {
    this.root = root;
    this.key = key;
  }

  /** Creates an authority with a new key. */
  public static ClusterCa create() {
    KeyPair keys = NodeKeys.generate();
    X500Name name = new X500NameBuilder().addRDN(BCStyle.CN, "swarm-ca").build();
    Instant from = Instant.now().minus(RenewalTime.BACKDATE);
    try {
      X509v3CertificateBuilder builder =
          authority(
              new JcaX509v3CertificateBuilder(
                  name,
                  serial(),
                  Date.from(from),
                  Date.from(from.plus(ROOT_LIFE)),
                  name,
                  keys.getPublic()),
              1,
              keys.getPublic());
      return new ClusterCa(signed(builder, keys.getPrivate()), keys.getPrivate());
    } catch (GeneralSecurityException | CertIOException e) {
      throw new IllegalStateException("cannot create the cluster's CA", e);
    }
  }

  /**
   * Reads an authority that was stored.
   *
   * @param root as PEM, as is {@code key}
   * @throws IOException in words when a text cannot be read, or the key does not belong to the root
   */
  public static ClusterCa of(String root, String key) throws IOException {
    ClusterCa ca = new ClusterCa(Pem.certificate(root), PrivateKeyReader.of(key));
    try {
      var _ = subject(ca.root);
    } catch (IllegalArgumentException e) { // BouncyCastle is stricter than the JDK
      throw new IOException("the subject of the CA certificate is malformed", e);
    }
    try {
      Signature proof = Signature.getInstance(NodeKeys.signatureFor(ca.key));
      proof.initSign(ca.key);
      byte[] signed = proof.sign();
      proof.initVerify(ca.root.getPublicKey());
      if (proof.verify(signed)) {
        return ca;
      }
    } catch (GeneralSecurityException _) {
      // thrown below
    }
    throw new IOException("the CA key does not match the CA certificate");
  }

  /**
   * Reads an authority that an operator provides.
   *
   * @throws IOException in words, as {@link #of}, and when the certificate is no CA's or not valid
   *     now
   */
  public static ClusterCa given(String root, String key) throws IOException {
    ClusterCa ca = of(root, key);
    try {
      ca.root.checkValidity();
    } catch (CertificateException e) {
      throw new IOException("the CA certificate is not currently valid: " + e.getMessage(), e);
    }
    if (ca.root.getBasicConstraints() < 0) {
      throw new IOException("the certificate is not a CA certificate");
    }
    return ca;
  }

  /** Signs another authority's key, so that nodes which trust only this one trust it too. */
  public X509Certificate crossSign(ClusterCa other) {
    PublicKey holder = other.root.getPublicKey();
    try {
      return issued(
          authority(
              builder(Instant.now(), root.getNotAfter(), subject(other.root), holder), 0, holder));
    } catch (GeneralSecurityException | CertIOException e) {
      throw new IllegalStateException("cannot cross-sign the new CA with the old one", e);
    }
  }

  /** Makes the certificate one of a CA, below which there may be {@code depth} others. */
  private static X509v3CertificateBuilder authority(
      X509v3CertificateBuilder builder, int depth, PublicKey holder)
      throws GeneralSecurityException, CertIOException {
    return builder
        .addExtension(Extension.basicConstraints, true, new BasicConstraints(depth))
        .addExtension(
            Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign))
        .addExtension(
            Extension.subjectKeyIdentifier,
            false,
            new JcaX509ExtensionUtils().createSubjectKeyIdentifier(holder));
  }

  /** The root's certificate as PEM. */
  public String rootPem() {
    return Pem.of(root);
  }

  /** The private key as PEM, unencrypted. */
  public String keyPem() {
    return Pem.of(key);
  }

  public X509Certificate root() {
    return root;
  }

  PrivateKey key() {
    return key;
  }

  /**
   * Signs a node's request.
   *
   * @param request PKCS #10 as PEM; its subject is ignored
   * @param life validity, from now on
   * @throws IOException in words when it is no request, or not signed by its own key
   */
  public X509Certificate sign(
      String request, String nodeId, NodeRole role, String clusterId, Duration life)
      throws IOException {
    try {
      JcaPKCS10CertificationRequest csr = new JcaPKCS10CertificationRequest(Pem.request(request));
      PublicKey publicKey = csr.getPublicKey();
      if (!csr.isSignatureValid(new JcaContentVerifierProviderBuilder().build(publicKey))) {
        throw new IOException("the certificate request is not signed by its own key");
      }
      return issue(publicKey, nodeId, role, clusterId, life);
    } catch (EOFException e) { // may have no message
      throw new IOException("the certificate request is truncated", e);
    } catch (GeneralSecurityException
        | OperatorCreationException
        | PKCSException
        | RuntimeException e) { // BouncyCastle throws many kinds
      throw new IOException("cannot parse the certificate request: " + e.getMessage());
    }
  }

  /** Issues a certificate without a request: the first manager's own. */
  public X509Certificate issue(
      PublicKey holder, String nodeId, NodeRole role, String clusterId, Duration life) {
    return issue(holder, nodeId, role, clusterId, life, Instant.now());
  }

  X509Certificate issue(
      PublicKey holder,
      String nodeId,
      NodeRole role,
      String clusterId,
      Duration life,
      Instant now) {
    X500Name subject =
        new X500NameBuilder()
            .addRDN(BCStyle.O, clusterId)
            .addRDN(BCStyle.OU, role.unit())
            .addRDN(BCStyle.CN, nodeId)
            .build();
    try {
      return issued(
          builder(now, Date.from(now.plus(life)), subject, holder)
              .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
              .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
              .addExtension(
                  Extension.extendedKeyUsage,
                  false,
                  new ExtendedKeyUsage(
                      new KeyPurposeId[] {
                        KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth
                      }))
              .addExtension(
                  Extension.subjectAlternativeName,
                  false,
                  new GeneralNames(
                      new GeneralName[] {
                        new GeneralName(GeneralName.dNSName, role.unit()),
                        new GeneralName(GeneralName.dNSName, nodeId)
                      })));
    } catch (GeneralSecurityException | CertIOException e) {
      throw new IllegalStateException("cannot issue the certificate", e);
    }
  }

  /** Begins a certificate from this authority. */
  private X509v3CertificateBuilder builder(
      Instant now, Date until, X500Name subject, PublicKey holder) {
    Date from = Date.from(now.minus(RenewalTime.BACKDATE));
    return new JcaX509v3CertificateBuilder(subject(root), serial(), from, until, subject, holder);
  }

  private static X500Name subject(X509Certificate certificate) {
    return X500Name.getInstance(certificate.getSubjectX500Principal().getEncoded());
  }

  /** Signs a certificate, which names this authority's key. */
  private X509Certificate issued(X509v3CertificateBuilder builder)
      throws GeneralSecurityException, CertIOException {
    return signed(
        builder.addExtension(
            Extension.authorityKeyIdentifier,
            false,
            new JcaX509ExtensionUtils().createAuthorityKeyIdentifier(root.getPublicKey())),
        key);
  }

  private static X509Certificate signed(X509v3CertificateBuilder builder, PrivateKey key)
      throws GeneralSecurityException {
    try {
      return new JcaX509CertificateConverter()
          .getCertificate(
              builder.build(new JcaContentSignerBuilder(NodeKeys.signatureFor(key)).build(key)));
    } catch (OperatorCreationException e) {
      throw new GeneralSecurityException(e);
    }
  }

  private static BigInteger serial() {
    return new BigInteger(127, RANDOM).add(BigInteger.ONE);
  }
}
