package io.meshd.daemon.security;

import io.meshd.daemon.host.disk.DataKeys;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import org.jspecify.annotations.Nullable;

/**
 * The format of {@code node.pem}: a node's keys and its certificate. In clear, the keys are the
 * blocks {@code PRIVATE KEY} and {@code MESHD DATA KEYS}. Locked, both are in one block {@code
 * MESHD LOCKED KEYS} (length of the private key, private key, data keys), sealed as {@link
 * DataKeys} does, with a key derived from the unlock key.
 */
final class NodeKeyFile {
  private static final String DATA_KEYS = "MESHD DATA KEYS";
  private static final String LOCKED = "MESHD LOCKED KEYS";
  private static final String KIND = "node keys";

  private NodeKeyFile() {}

  /** A node's private key and data keys; files of older versions have no data keys. */
  record Keys(PrivateKey own, @Nullable DataKeys data) {}

  /** Writes the file's text; {@code lock} is null for keys in clear. */
  static String text(
      PrivateKey own, DataKeys data, X509Certificate certificate, @Nullable UnlockKey lock) {
    String keys;
    if (lock == null) {
      keys = Pem.of(own) + Pem.block(DATA_KEYS, data.encoded());
    } else {
      byte[] first = own.getEncoded();
      byte[] second = data.encoded();
      byte[] both =
          ByteBuffer.allocate(4 + first.length + second.length)
              .putInt(first.length)
              .put(first)
              .put(second)
              .array();
      keys = Pem.block(LOCKED, lock.sealing().seal(KIND, both));
    }
    return keys + Pem.of(certificate);
  }

  static boolean isLocked(String text) {
    return Pem.has(LOCKED, text);
  }

  /**
   * @throws IOException in words when the text cannot be read
   */
  static Keys inClear(String text) throws IOException {
    return new Keys(
        Pem.privateKey(text),
        Pem.has(DATA_KEYS, text) ? DataKeys.of(Pem.content(DATA_KEYS, text)) : null);
  }

  /** Reads locked keys; null for a wrong unlock key. */
  static @Nullable Keys unlocked(String text, UnlockKey key) throws IOException {
    byte[] both;
    try {
      both = key.sealing().open(KIND, Pem.content(LOCKED, text));
    } catch (DataKeys.UnknownKeyException | IllegalArgumentException _) {
      return null;
    }
    try {
      ByteBuffer in = ByteBuffer.wrap(both);
      byte[] first = new byte[in.getInt()];
      in.get(first);
      byte[] second = new byte[in.remaining()];
      in.get(second);
      return new Keys(Pem.ecPrivateKey(first), DataKeys.of(second));
    } catch (BufferUnderflowException | NegativeArraySizeException e) {
      throw new IOException("cannot read the locked node keys", e);
    }
  }
}
