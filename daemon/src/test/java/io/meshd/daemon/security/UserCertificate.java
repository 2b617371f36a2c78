package io.meshd.daemon.security;

import io.meshd.api.tls.CertifiedKey;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;

/**
 * A key and certificate of a user's own CA, for tests. Each has the serial 0ABC, and is valid for a
 * year before its end.
 *
 * @param chain its certificate, then those of its issuers
 */
public record UserCertificate(KeyPair keys, List<X509Certificate> chain) {
  private static final Duration LIFE = Duration.ofDays(365);

  public static UserCertificate root(String subject, Instant end) {
    return issue(null, subject, end, null, null);
  }

  public UserCertificate intermediate(String subject, Instant end) {
    return issue(this, subject, end, null, null);
  }

  public UserCertificate client(String subject, Instant end) {
    return issue(this, subject, end, KeyPurposeId.id_kp_clientAuth, null);
  }

  public UserCertificate server(String address, Instant end) {
    return issue(this, "CN=server", end, KeyPurposeId.id_kp_serverAuth, address);
  }

  private static UserCertificate issue(
      @Nullable UserCertificate issuer,
      String subject,
      Instant end,
      @Nullable KeyPurposeId purpose,
      @Nullable String address) {
    KeyPair keys = NodeKeys.generate();
    X500Principal name = new X500Principal(subject);
    X509v3CertificateBuilder builder =
        new JcaX509v3CertificateBuilder(
            issuer == null ? name : issuer.certificate().getSubjectX500Principal(),
            BigInteger.valueOf(0xABC),
            Date.from(end.minus(LIFE)),
            Date.from(end),
            name,
            keys.getPublic());
    try {
      builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(purpose == null));
      if (purpose != null) {
        builder.addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purpose));
      }
      if (address != null) {
        GeneralNames names = new GeneralNames(new GeneralName(GeneralName.iPAddress, address));
        builder.addExtension(Extension.subjectAlternativeName, false, names);
      }
      var signer =
          new JcaContentSignerBuilder("SHA256withECDSA")
              .build((issuer == null ? keys : issuer.keys).getPrivate());
      List<X509Certificate> chain = new ArrayList<>(issuer == null ? List.of() : issuer.chain);
      chain.addFirst(new JcaX509CertificateConverter().getCertificate(builder.build(signer)));
      return new UserCertificate(keys, chain);
    } catch (IOException | OperatorCreationException | CertificateException e) {
      throw new IllegalStateException(e);
    }
  }

  public X509Certificate certificate() {
    return chain.getFirst();
  }

  public String chainPem() {
    return String.join("", chain.stream().map(Pem::of).toList());
  }

  public String keyPem() {
    return Pem.of(keys.getPrivate());
  }

  public CertifiedKey certifiedKey() {
    return new CertifiedKey(Path.of("cert.pem"), chain, keys.getPrivate());
  }
}
