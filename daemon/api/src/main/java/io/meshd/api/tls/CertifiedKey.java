package io.meshd.api.tls;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.ProviderException;
import java.security.PublicKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * A private key with its certificate, as openssl writes them: RSA, ECDSA or Ed25519, in PKCS #8,
 * PKCS #1 or SEC 1, without a passphrase.
 *
 * @param file that has the chain
 * @param chain the key's certificate, followed by those of intermediate CAs
 */
public record CertifiedKey(Path file, List<X509Certificate> chain, PrivateKey key) {
  /** Signature algorithms by the algorithm of the key. */
  private static final Map<String, String> SIGNATURES =
      Map.of("RSA", "SHA256withRSA", "EC", "SHA256withECDSA", "EdDSA", "EdDSA");

  // Extended key usages (RFC 5280, section 4.2.1.12).
  private static final String SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
  private static final String ANY_USE = "2.5.29.37.0";

  // Tags and a value of DER (X.690).
  private static final int OCTET_STRING = 0x04;
  private static final int SEQUENCE = 0x30;
  private static final byte[] VERSION_0 = {0x02, 1, 0};

  /** Parses both files, and checks that the key belongs to the first certificate. */
  public static CertifiedKey of(PemFile certificates, PemFile key) throws IOException {
    List<X509Certificate> chain = certificates.certificates();
    PublicKey certified = chain.getFirst().getPublicKey();
    String signature = SIGNATURES.get(certified.getAlgorithm());
    if (signature == null) {
      throw unsupported(certificates, certified.getAlgorithm());
    }
    try {
      PrivateKey parsed =
          KeyFactory.getInstance(certified.getAlgorithm())
              .generatePrivate(new PKCS8EncodedKeySpec(pkcs8(key, certified)));
      if (matches(parsed, certified, signature)) {
        return new CertifiedKey(certificates.path(), chain, parsed);
      }
    } catch (InvalidKeySpecException | ProviderException _) {
      // a corrupt key, or one of another algorithm
    } catch (GeneralSecurityException e) {
      throw unsupported(certificates, String.valueOf(e.getMessage()));
    }
    throw key.error("is not the key of the first certificate in " + certificates.path());
  }

  private static IOException unsupported(PemFile file, String detail) {
    return file.error(
        "has an unsupported type of key (%s): use RSA, P-256, P-384, P-521 or Ed25519"
            .formatted(detail));
  }

  /** Throws if the key's certificate has expired at that time, or is not valid yet. */
  public void requireValid(Instant now) throws IOException {
    String reason = PemFile.whyInvalid(chain.getFirst(), now);
    if (reason != null) {
      throw new IOException("the certificate in " + file + " " + reason);
    }
  }

  /** Throws if clients would refuse the certificate because it is meant for other uses. */
  public void requireForServers() throws IOException {
    List<String> uses;
    try {
      uses = chain.getFirst().getExtendedKeyUsage();
    } catch (CertificateParsingException e) {
      throw new IOException("the certificate in " + file + " has an invalid extendedKeyUsage", e);
    }
    if (uses != null && !uses.contains(SERVER_AUTH) && !uses.contains(ANY_USE)) {
      throw new IOException(
          "the certificate in "
              + file
              + " is not for servers: its extendedKeyUsage lacks serverAuth");
    }
  }

  private static boolean matches(PrivateKey key, PublicKey certified, String algorithm)
      throws GeneralSecurityException {
    Signature signer = Signature.getInstance(algorithm);
    signer.initSign(key);
    signer.update(VERSION_0);
    byte[] signature = signer.sign();
    Signature verifier = Signature.getInstance(algorithm);
    verifier.initVerify(certified);
    verifier.update(VERSION_0);
    try {
      return verifier.verify(signature);
    } catch (SignatureException _) {
      return false; // keys of different sizes
    }
  }

  /**
   * The file's key in PKCS #8 (RFC 5208), which is all that the JDK reads. That is a key in PKCS #1
   * or SEC 1 with a version and the algorithm in front, which the certificate has too.
   */
  private static byte[] pkcs8(PemFile file, PublicKey certified) throws IOException {
    if (file.text().contains("BEGIN ENCRYPTED PRIVATE KEY")
        || file.text().contains("Proc-Type: 4,ENCRYPTED")) {
      throw file.error("has a passphrase: remove it with openssl pkey");
    }
    List<byte[]> keys = file.blocks("PRIVATE KEY");
    if (!keys.isEmpty()) {
      return keys.getFirst();
    }
    keys = file.blocks("RSA PRIVATE KEY");
    if (keys.isEmpty()) {
      keys = file.blocks("EC PRIVATE KEY");
    }
    if (keys.isEmpty()) {
      throw file.error("has no private key in PEM format");
    }
    return der(SEQUENCE, VERSION_0, algorithmOf(certified), der(OCTET_STRING, keys.getFirst()));
  }

  /** The first element of a SubjectPublicKeyInfo (RFC 5280), which is shorter than 128 bytes. */
  private static byte[] algorithmOf(PublicKey key) {
    byte[] info = key.getEncoded();
    int start = info[1] < 0 ? 2 + (info[1] & 0x7f) : 2;
    return Arrays.copyOfRange(info, start, start + 2 + (info[start + 1] & 0x7f));
  }

  private static byte[] der(int tag, byte[]... parts) {
    int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(tag);
    int lengthBytes = Integer.BYTES - Integer.numberOfLeadingZeros(length | 1) / Byte.SIZE;
    if (length >= 0x80) {
      out.write(0x80 | lengthBytes);
    }
    byte[] number = ByteBuffer.allocate(Integer.BYTES).putInt(length).array();
    out.write(number, Integer.BYTES - lengthBytes, lengthBytes);
    for (byte[] part : parts) {
      out.writeBytes(part);
    }
    return out.toByteArray();
  }

  /** Leaves out the key. */
  @Override
  public String toString() {
    return file.toString();
  }
}
