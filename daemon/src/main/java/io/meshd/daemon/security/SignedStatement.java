package io.meshd.daemon.security;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.Signature;
import java.security.cert.X509Certificate;

/**
 * A statement that the cluster's CA has signed, and that any node may pass on:
 *
 * <pre>
 *   length of the signature, 2 bytes big-endian | signature | content
 * </pre>
 *
 * The signature covers {@value #CONTEXT}, the cluster's ID, a newline and the content. So it is
 * valid neither for a certificate, nor in another cluster with the same CA.
 */
public final class SignedStatement {
  private static final String CONTEXT = "meshd statement 1 ";

  private final byte[] signature;
  private final byte[] content;

  private SignedStatement(byte[] signature, byte[] content) {
    this.signature = signature;
    this.content = content;
  }

  /** Returns the encoded statement. */
  public static byte[] sign(ClusterCa ca, String clusterId, byte[] content) {
    try {
      Signature signer = Signature.getInstance(NodeKeys.signatureFor(ca.key()));
      signer.initSign(ca.key());
      update(signer, clusterId, content);
      byte[] signature = signer.sign();
      byte[] encoded = new byte[Short.BYTES + signature.length + content.length];
      ByteBuffer.wrap(encoded).putShort((short) signature.length).put(signature).put(content);
      return encoded;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("cannot sign with the cluster's CA", e);
    }
  }

  /** Splits an encoded statement, without checking its signature. */
  public static SignedStatement parse(byte[] encoded) throws IOException {
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(encoded));
    return new SignedStatement(in.readNBytes(in.readUnsignedShort()), in.readAllBytes());
  }

  public byte[] content() {
    return content.clone();
  }

  /** Needs no clock: the roots are those that the node's state names. */
  public boolean isSignedBy(X509Certificate root, String clusterId) {
    try {
      Signature verifier = Signature.getInstance(NodeKeys.signatureFor(root.getPublicKey()));
      verifier.initVerify(root.getPublicKey());
      update(verifier, clusterId, content);
      return verifier.verify(signature);
    } catch (GeneralSecurityException _) {
      return false;
    }
  }

  private static void update(Signature signature, String clusterId, byte[] content)
      throws GeneralSecurityException {
    signature.update((CONTEXT + clusterId + "\n").getBytes(StandardCharsets.UTF_8));
    signature.update(content);
  }
}
