package io.meshd.cli.swarm;

import io.meshd.cli.command.PrivateFile;
import io.meshd.cli.grammar.Failure;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Arrays;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * A backup that opens with a passphrase only: AES-256-GCM, with a key from PBKDF2-HMAC-SHA256.
 *
 * <pre>
 *  0                         21     37      49
 *  +-------------------------+------+-------+-----------------------
 *  | "MESHD SEALED BACKUP 1" | salt | nonce | encrypted backup, tag
 *  +-------------------------+------+-------+-----------------------
 * </pre>
 */
final class SealedBackup {
  private static final byte[] MAGIC = "MESHD SEALED BACKUP 1".getBytes(StandardCharsets.US_ASCII);
  private static final int SALT = 16;
  private static final int NONCE = 12;
  private static final int TAG_BITS = 128;
  private static final int HEADER = MAGIC.length + SALT + NONCE;

  /** Rounds that OWASP asks of PBKDF2-HMAC-SHA256; they take a third of a second. */
  private static final int ROUNDS = 600_000;

  private SealedBackup() {}

  static boolean isSealed(byte[] file) {
    return file.length >= HEADER && Arrays.equals(file, 0, MAGIC.length, MAGIC, 0, MAGIC.length);
  }

  static byte[] seal(byte[] backup, char[] passphrase) {
    byte[] header = new byte[HEADER];
    new SecureRandom().nextBytes(header);
    System.arraycopy(MAGIC, 0, header, 0, MAGIC.length);
    try {
      byte[] sealed = cipher(Cipher.ENCRYPT_MODE, header, passphrase).doFinal(backup);
      return ByteBuffer.allocate(HEADER + sealed.length).put(header).put(sealed).array();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("AES-GCM is not available in this JVM", e);
    }
  }

  static byte[] open(byte[] file, char[] passphrase) {
    try {
      return cipher(Cipher.DECRYPT_MODE, Arrays.copyOf(file, HEADER), passphrase)
          .doFinal(file, HEADER, file.length - HEADER);
    } catch (AEADBadTagException e) {
      throw new Failure("cannot decrypt the backup: wrong passphrase or corrupt file");
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("AES-GCM is not available in this JVM", e);
    }
  }

  /** The header is authenticated too. */
  private static Cipher cipher(int mode, byte[] header, char[] passphrase)
      throws GeneralSecurityException {
    byte[] salt = Arrays.copyOfRange(header, MAGIC.length, MAGIC.length + SALT);
    byte[] key =
        SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
            .generateSecret(new PBEKeySpec(passphrase, salt, ROUNDS, 256))
            .getEncoded();
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(
        mode,
        new SecretKeySpec(key, "AES"),
        new GCMParameterSpec(TAG_BITS, header, MAGIC.length + SALT, NONCE));
    cipher.updateAAD(header);
    return cipher;
  }

  /**
   * The first line of a file.
   *
   * @throws Failure when it is empty
   */
  static char[] passphrase(String file) {
    String text = new String(PrivateFile.read(Path.of(file)), StandardCharsets.UTF_8);
    String line = text.lines().findFirst().orElse("");
    if (line.isBlank()) {
      throw new Failure("no passphrase on the first line of %s".formatted(file));
    }
    return line.toCharArray();
  }
}
