package io.meshd.daemon.security;

import java.io.ByteArrayOutputStream;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.spec.ECGenParameterSpec;

/** Makes a node's key pair (ECDSA P-256) and the request for its certificate. */
public final class NodeKeys {
  static final String SIGNATURE = "SHA256withECDSA";

  // Types and elements of DER (X.690).
  private static final int SEQUENCE = 0x30;
  private static final int BIT_STRING = 3;
  private static final byte[] VERSION = {2, 1, 0};
  private static final byte[] EMPTY_SUBJECT = {SEQUENCE, 0};
  private static final byte[] NO_ATTRIBUTES = {(byte) 0xa0, 0};

  /** ecdsa-with-SHA256, 1.2.840.10045.4.3.2 (RFC 5758). */
  private static final byte[] ALGORITHM = {
    SEQUENCE, 10, 6, 8, 0x2a, (byte) 0x86, 0x48, (byte) 0xce, 0x3d, 4, 3, 2
  };

  private NodeKeys() {}

  /** The signature algorithm for a CA's key, which an operator may have provided. */
  static String signatureFor(Key key) {
    return key.getAlgorithm().equals("RSA") ? "SHA256withRSA" : SIGNATURE;
  }

  public static KeyPair generate() {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"));
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JVM does not support P-256", e);
    }
  }

  /**
   * Builds a request, PKCS #10 (RFC 2986) as PEM. Its subject is empty: the CA decides which node
   * it is. Does without BouncyCastle, as {@link Pem} does: a worker needs it for nothing else.
   */
  public static String request(KeyPair keys) {
    try {
      byte[] content =
          der(SEQUENCE, VERSION, EMPTY_SUBJECT, keys.getPublic().getEncoded(), NO_ATTRIBUTES);
      Signature signature = Signature.getInstance(SIGNATURE);
      signature.initSign(keys.getPrivate());
      signature.update(content);
      byte[] allBitsUsed = {0};
      return Pem.request(
          der(SEQUENCE, content, ALGORITHM, der(BIT_STRING, allBitsUsed, signature.sign())));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("cannot create the certificate request", e);
    }
  }

  /** Encodes an element of at most 255 bytes; a whole request for a P-256 key has fewer. */
  private static byte[] der(int type, byte[]... parts) {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    for (byte[] part : parts) {
      content.writeBytes(part);
    }
    ByteArrayOutputStream element = new ByteArrayOutputStream();
    element.write(type);
    if (content.size() > 127) {
      element.write(0x81); // the length is in the next byte
    }
    element.write(content.size());
    element.writeBytes(content.toByteArray());
    return element.toByteArray();
  }
}
