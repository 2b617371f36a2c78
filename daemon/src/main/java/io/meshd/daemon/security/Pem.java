package io.meshd.daemon.security;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/**
 * Converts certificates, keys and requests to text and back (RFC 7468). It does without
 * BouncyCastle, which loads slowly: every start of meshd reads PEM, but only managers sign.
 */
public final class Pem {
  private Pem() {}

  private static final String CERTIFICATE = "CERTIFICATE";
  private static final String PRIVATE_KEY = "PRIVATE KEY";
  private static final String REQUEST = "CERTIFICATE REQUEST";

  /** Four times a node's request. BouncyCastle recurses for each level of nesting in it. */
  private static final int MAX_REQUEST_BYTES = 1024;

  public static String of(X509Certificate certificate) {
    try {
      return block(CERTIFICATE, certificate.getEncoded());
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException("the certificate cannot be encoded", e);
    }
  }

  /** Writes a private key, PKCS #8 and unencrypted: only for files that root alone can read. */
  public static String of(PrivateKey key) {
    return block(PRIVATE_KEY, key.getEncoded());
  }

  static String request(byte[] pkcs10) {
    return block(REQUEST, pkcs10);
  }

  /**
   * @throws IOException in words when the text has none
   */
  public static X509Certificate certificate(String text) throws IOException {
    try {
      return (X509Certificate)
          CertificateFactory.getInstance("X.509")
              .generateCertificate(new ByteArrayInputStream(content(CERTIFICATE, text)));
    } catch (GeneralSecurityException e) {
      throw new IOException("not a certificate: " + e.getMessage());
    }
  }

  /** Reads all certificates of a text, at least one. */
  static List<X509Certificate> certificates(String text) throws IOException {
    List<X509Certificate> all = new ArrayList<>();
    String end = "-----END " + CERTIFICATE + "-----";
    for (int from = 0, to = text.indexOf(end);
        all.isEmpty() || to >= 0;
        to = text.indexOf(end, from)) {
      int after = to < 0 ? text.length() : to + end.length();
      all.add(certificate(text.substring(from, after)));
      from = after;
    }
    return all;
  }

  /** Reads an elliptic-curve key. */
  static PrivateKey privateKey(String text) throws IOException {
    return ecPrivateKey(content(PRIVATE_KEY, text));
  }

  static PrivateKey ecPrivateKey(byte[] pkcs8) throws IOException {
    try {
      return KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
    } catch (GeneralSecurityException e) {
      throw new IOException("not a private key: " + e.getMessage());
    }
  }

  static byte[] request(String text) throws IOException {
    byte[] request = content(REQUEST, text);
    if (request.length > MAX_REQUEST_BYTES) {
      throw new IOException(
          "the certificate request is larger than " + MAX_REQUEST_BYTES + " bytes");
    }
    return request;
  }

  static boolean has(String label, String text) {
    return text.contains("-----BEGIN " + label + "-----");
  }

  static String block(String label, byte[] content) {
    String body =
        Base64.getMimeEncoder(64, "\n".getBytes(StandardCharsets.US_ASCII)).encodeToString(content);
    return "-----BEGIN " + label + "-----\n" + body + "\n-----END " + label + "-----\n";
  }

  static byte[] content(String label, String text) throws IOException {
    String begin = "-----BEGIN " + label + "-----";
    int from = text.indexOf(begin);
    int to = text.indexOf("-----END " + label + "-----", from + begin.length());
    if (from < 0 || to < 0) {
      throw new IOException("no " + label + " block in PEM text");
    }
    try {
      return Base64.getMimeDecoder().decode(text.substring(from + begin.length(), to));
    } catch (IllegalArgumentException e) {
      throw new IOException("the " + label + " block is not valid base64");
    }
  }
}
