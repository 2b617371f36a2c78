package io.meshd.daemon.host.disk;

import com.google.common.hash.Hashing;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.CipherOutputStream;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * The keys that seal the files on this node's disk. Drawn by the node and told to no other. The
 * newest key seals; the older ones open what they sealed.
 *
 * <pre>
 *  0         4        16
 *  +---------+--------+-------------------+-----+
 *  | key's   | nonce, | AES-256-GCM       | tag |
 *  | number  | random | (SP 800-38D)      | 16  |
 *  +---------+--------+-------------------+-----+
 * </pre>
 *
 * <p>Nonces are 96 random bits, so a key is good for 2^32 pieces: 49 days at a thousand pieces a
 * second. A key's number is the start of its SHA-256. The {@code kind} of a piece is authenticated
 * with it, so that one cannot pass for another.
 *
 * <p>Thread-safe.
 */
public final class DataKeys {
  /** Bytes that sealing adds to each piece. */
  public static final int OVERHEAD_BYTES = 32;

  private static final int KEY_BYTES = 32;
  private static final int NONCE_BYTES = 12;
  private static final int HEADER_BYTES = 4 + NONCE_BYTES;
  private static final int TAG_BITS = 128;
  private static final SecureRandom RANDOM = new SecureRandom();

  private volatile List<Key> ring;

  /** The key that sealed the piece is not in the ring. */
  public static final class UnknownKeyException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    UnknownKeyException() {
      super("the data is encrypted with a key that this node does not have");
    }
  }

  private record Key(int number, SecretKeySpec secret) {
    static Key of(byte[] bytes) {
      byte[] digest = Hashing.sha256().hashBytes(bytes).asBytes();
      return new Key(ByteBuffer.wrap(digest).getInt(), new SecretKeySpec(bytes, "AES"));
    }

    static Key drawn() {
      byte[] bytes = new byte[KEY_BYTES];
      RANDOM.nextBytes(bytes);
      return of(bytes);
    }
  }

  private DataKeys(List<Key> ring) {
    this.ring = List.copyOf(ring);
  }

  /** Draws a ring of one new key. */
  public static DataKeys drawn() {
    return new DataKeys(List.of(Key.drawn()));
  }

  /**
   * @param encoded as {@link #encoded} gave it
   * @throws IllegalArgumentException when it is no whole number of keys
   */
  public static DataKeys of(byte[] encoded) {
    if (encoded.length == 0 || encoded.length % KEY_BYTES != 0) {
      throw new IllegalArgumentException(
          "invalid length of encoded data keys: " + encoded.length + " bytes");
    }
    List<Key> keys = new ArrayList<>();
    ByteBuffer in = ByteBuffer.wrap(encoded);
    while (in.hasRemaining()) {
      byte[] bytes = new byte[KEY_BYTES];
      in.get(bytes);
      keys.add(Key.of(bytes));
    }
    return new DataKeys(keys);
  }

  /** All keys, the newest first. Secret. */
  public byte[] encoded() {
    List<Key> now = ring;
    ByteBuffer out = ByteBuffer.allocate(now.size() * KEY_BYTES);
    now.forEach(key -> out.put(key.secret.getEncoded()));
    return out.array();
  }

  /** Returns the ring with a new key in front. */
  public DataKeys withNew() {
    List<Key> next = new ArrayList<>(List.of(Key.drawn()));
    next.addAll(ring);
    return new DataKeys(next);
  }

  /** Takes over another ring's keys; call it once they are on the disk. */
  public void become(DataKeys next) {
    ring = next.ring;
  }

  /** Encrypts a piece; {@code kind} must be the same at {@link #open}. */
  public byte[] seal(String kind, byte[] clear) {
    Key key = ring.getFirst();
    byte[] nonce = new byte[NONCE_BYTES];
    RANDOM.nextBytes(nonce);
    try {
      byte[] closed = cipher(Cipher.ENCRYPT_MODE, key, nonce, kind).doFinal(clear);
      return ByteBuffer.allocate(HEADER_BYTES + closed.length)
          .putInt(key.number)
          .put(nonce)
          .put(closed)
          .array();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("encryption failed in this JVM", e);
    }
  }

  /** Writes what {@link #seal} returns for the bytes of the returned stream, once it is closed. */
  public OutputStream sealing(String kind, OutputStream sealed) throws IOException {
    Key key = ring.getFirst();
    byte[] nonce = new byte[NONCE_BYTES];
    RANDOM.nextBytes(nonce);
    sealed.write(ByteBuffer.allocate(HEADER_BYTES).putInt(key.number).put(nonce).array());
    try {
      return new CipherOutputStream(sealed, cipher(Cipher.ENCRYPT_MODE, key, nonce, kind));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("encryption failed in this JVM", e);
    }
  }

  /**
   * @throws UnknownKeyException when none of the keys has sealed it
   * @throws IllegalArgumentException when it was changed, or is of another kind
   */
  public byte[] open(String kind, byte[] sealed) {
    return open(kind, sealed, 0);
  }

  /** Opens the piece from that offset to the array's end. */
  public byte[] open(String kind, byte[] sealed, int offset) {
    int length = sealed.length - offset;
    if (length < OVERHEAD_BYTES) {
      throw new IllegalArgumentException("encrypted data is too short: " + length + " bytes");
    }
    int number = ByteBuffer.wrap(sealed).getInt(offset);
    byte[] nonce = new byte[NONCE_BYTES];
    ByteBuffer.wrap(sealed).get(offset + 4, nonce);
    Key key =
        ring.stream()
            .filter(each -> each.number == number)
            .findFirst()
            .orElseThrow(UnknownKeyException::new);
    try {
      return cipher(Cipher.DECRYPT_MODE, key, nonce, kind)
          .doFinal(sealed, offset + HEADER_BYTES, length - HEADER_BYTES);
    } catch (AEADBadTagException e) {
      throw new IllegalArgumentException("encrypted data is corrupt or was modified", e);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("decryption failed in this JVM", e);
    }
  }

  private static Cipher cipher(int mode, Key key, byte[] nonce, String kind)
      throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(mode, key.secret, new GCMParameterSpec(TAG_BITS, nonce));
    cipher.updateAAD(kind.getBytes(StandardCharsets.US_ASCII));
    return cipher;
  }
}
