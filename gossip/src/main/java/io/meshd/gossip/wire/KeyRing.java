package io.meshd.gossip.wire;

import io.meshd.gossip.wire.WireException.Reason;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's gossip keys (memberlist security.go). The first key encrypts; all are tried for
 * decryption, so that keys can be replaced one node after the other. For any number of threads.
 *
 * <pre>
 * +---------+--------------+------------------------+--------+
 * | version | nonce (12 B) | AES-GCM of the message | tag    |
 * | 0 or 1  |              |                        | (16 B) |
 * +---------+--------------+------------------------+--------+
 * </pre>
 *
 * <p>Version 0 pads the message as PKCS#7 does; it is read but never written.
 */
public final class KeyRing {
  private static final int NONCE_BYTES = 12;
  private static final int TAG_BYTES = 16;
  private static final int HEADER_BYTES = 1 + NONCE_BYTES;
  private static final int AES_BLOCK_BYTES = 16;

  /** Bytes that encryption adds to a message. */
  static final int OVERHEAD_BYTES = HEADER_BYTES + TAG_BYTES;

  private static final SecureRandom RANDOM = new SecureRandom();

  private final List<Key> keys;

  private KeyRing(List<Key> keys) {
    this.keys = keys;
  }

  /**
   * A key and its two ciphers, for encrypting and decrypting. They are kept between messages: the
   * JDK's search for a provider, and the key's schedule, cost more than a small message. While one
   * thread uses the cipher, others make their own.
   */
  private record Key(
      SecretKeySpec secret,
      AtomicReference<@Nullable Cipher> encrypting,
      AtomicReference<@Nullable Cipher> decrypting) {

    static Key of(Bytes secret) {
      return new Key(
          new SecretKeySpec(secret.array(), "AES"),
          new AtomicReference<>(),
          new AtomicReference<>());
    }

    byte[] encrypt(byte[] message, byte[] associated, byte[] nonce)
        throws GeneralSecurityException {
      Cipher cipher = taken(encrypting);
      cipher.init(Cipher.ENCRYPT_MODE, secret, parameters(nonce, 0));
      cipher.updateAAD(associated);
      byte[] sealed = Arrays.copyOf(new byte[] {1}, OVERHEAD_BYTES + message.length);
      System.arraycopy(nonce, 0, sealed, 1, NONCE_BYTES);
      cipher.doFinal(message, 0, message.length, sealed, HEADER_BYTES);
      encrypting.set(cipher);
      return sealed;
    }

    byte[] decrypt(byte[] sealed, byte[] associated) throws GeneralSecurityException {
      Cipher cipher = taken(decrypting);
      cipher.init(Cipher.DECRYPT_MODE, secret, parameters(sealed, 1));
      cipher.updateAAD(associated);
      byte[] message = cipher.doFinal(sealed, HEADER_BYTES, sealed.length - HEADER_BYTES);
      decrypting.set(cipher);
      return message;
    }

    private static Cipher taken(AtomicReference<@Nullable Cipher> spare)
        throws GeneralSecurityException {
      Cipher cipher = spare.getAndSet(null);
      return cipher == null ? Cipher.getInstance("AES/GCM/NoPadding") : cipher;
    }

    private static GCMParameterSpec parameters(byte[] nonce, int offset) {
      return new GCMParameterSpec(8 * TAG_BYTES, nonce, offset, NONCE_BYTES);
    }
  }

  /**
   * Creates a ring.
   *
   * @param keys at least one, the primary first; 16, 24 or 32 bytes each
   */
  public static KeyRing of(List<Bytes> keys) {
    if (keys.isEmpty()) {
      throw new IllegalArgumentException("a key ring needs at least one key");
    }
    for (Bytes key : keys) {
      if (key.length() != 16 && key.length() != 24 && key.length() != 32) {
        throw new IllegalArgumentException("a key must be 16, 24 or 32 bytes, not " + key.length());
      }
    }
    return new KeyRing(keys.stream().map(Key::of).toList());
  }

  byte[] encrypt(byte[] message, byte[] associated) {
    byte[] nonce = new byte[NONCE_BYTES];
    RANDOM.nextBytes(nonce);
    return encrypt(message, associated, nonce);
  }

  /** Encrypts with a given nonce, which must never be used twice. */
  byte[] encrypt(byte[] message, byte[] associated, byte[] nonce) {
    try {
      return keys.getFirst().encrypt(message, associated, nonce);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("AES-GCM is part of every JDK", e);
    }
  }

  byte[] decrypt(byte[] sealed, byte[] associated) throws WireException {
    if (sealed.length < OVERHEAD_BYTES) {
      throw new WireException(Reason.TRUNCATED, "encrypted message is too short");
    }
    int version = sealed[0];
    if (version != 0 && version != 1) {
      throw new WireException(
          Reason.NOT_DECRYPTED, "unsupported encryption version " + (version & 0xff));
    }
    for (Key key : keys) {
      try {
        byte[] message = key.decrypt(sealed, associated);
        return version == 0 ? unpad(message) : message;
      } catch (AEADBadTagException e) {
        // Another key may fit.
      } catch (GeneralSecurityException e) {
        throw new IllegalStateException("AES-GCM is part of every JDK", e);
      }
    }
    throw new WireException(
        Reason.NOT_DECRYPTED, "none of the " + keys.size() + " keys decrypts the message");
  }

  private static byte[] unpad(byte[] padded) throws WireException {
    int pad = padded.length == 0 ? 0 : padded[padded.length - 1] & 0xff;
    if (pad < 1 || pad > AES_BLOCK_BYTES || pad > padded.length) {
      throw new WireException(Reason.NOT_DECRYPTED, "invalid padding of " + pad + " bytes");
    }
    return Arrays.copyOf(padded, padded.length - pad);
  }
}
