package io.meshd.daemon.cluster.backup;

import com.google.common.hash.Hashing;
import io.meshd.daemon.host.disk.DataKeys;
import io.meshd.daemon.security.UnlockKey;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.zip.Deflater;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * The file format of a backup.
 *
 * <pre>
 *  0            8        12       16        48   49         49 + n
 *  +------------+--------+--------+---------+----+----------+-----------------------
 *  | "MESHDBAK" | format | length | SHA-256 | n  | data key | content, gzip, sealed
 *  |            |   2    |        |         |    |          |
 *  +------------+--------+--------+---------+----+----------+-----------------------
 * </pre>
 *
 * Numbers are big-endian. The length is that of all after the digest, and the digest covers that
 * and the first 16 bytes. The format number rises with every change that an older meshd would
 * misread.
 *
 * <p>A data key of the file's own seals the content, as {@link DataKeys} does. It stands in clear,
 * or sealed with the swarm's unlock key: what a manager does on its own disk. In format 1 the
 * content follows the digest, not sealed.
 */
final class BackupFile {
  static final int FORMAT = 2;
  private static final byte[] MAGIC = {'M', 'E', 'S', 'H', 'D', 'B', 'A', 'K'};
  private static final int DIGEST = 16;
  private static final int HEADER_BYTES = 48;
  private static final String KEY = "backup key";
  private static final String CONTENT = "backup";

  /** Bytes of a data key in clear; a sealed one is longer. */
  private static final int KEY_BYTES = 32;

  private static final int BLOCK_BYTES = 64 << 10;

  private BackupFile() {}

  @FunctionalInterface
  interface Content {
    void writeTo(OutputStream out) throws IOException;
  }

  /**
   * Only the compressed content is ever in memory. Files are written one at a time, so that
   * concurrent requests do not add up.
   *
   * @param lock the unlock key that opens the file, or null for a data key in clear
   */
  static synchronized byte[] write(Content content, @Nullable UnlockKey lock) throws IOException {
    DataKeys data = DataKeys.drawn();
    byte[] key = lock == null ? data.encoded() : lock.sealing().seal(KEY, data.encoded());
    BlockBuffer blocks = new BlockBuffer();
    blocks.write(new byte[HEADER_BYTES]);
    blocks.write(key.length);
    blocks.write(key);
    try (OutputStream out =
        new FastGzip(new BufferedOutputStream(data.sealing(CONTENT, blocks), BLOCK_BYTES))) {
      content.writeTo(out);
    }
    byte[] file = blocks.toArray();
    ByteBuffer header = ByteBuffer.wrap(file);
    header.put(MAGIC).putInt(FORMAT).putInt(file.length - HEADER_BYTES);
    header.put(digest(file));
    return file;
  }

  /** Secrets hardly compress, and task records do so at any level. */
  private static final class FastGzip extends GZIPOutputStream {
    FastGzip(OutputStream out) throws IOException {
      super(out, BLOCK_BYTES);
      def.setLevel(Deflater.BEST_SPEED);
    }
  }

  /**
   * @param lock the unlock key of a locked backup; else without effect
   * @throws LockedBackupException when the file is locked and this is not its key
   * @throws IOException in a sentence: no backup, of a newer format, cut short, damaged
   */
  static InputStream read(byte[] file, @Nullable UnlockKey lock) throws IOException {
    ByteBuffer header = ByteBuffer.wrap(file);
    if (file.length < MAGIC.length || !Arrays.equals(file, 0, MAGIC.length, MAGIC, 0, 8)) {
      throw new IOException("the file is not a swarm backup");
    }
    if (file.length < HEADER_BYTES) {
      throw new IOException("the backup is truncated: its header is incomplete");
    }
    int format = header.getInt(MAGIC.length);
    if (format > FORMAT) {
      throw new IOException(
          ("the backup has format %s, but this meshd supports format %s: restore it with a newer"
                  + " meshd")
              .formatted(format, FORMAT));
    }
    int length = header.getInt(12);
    int present = file.length - HEADER_BYTES;
    if (present < length) {
      throw new IOException(
          "the backup is truncated: it has " + present + " of " + length + " bytes");
    }
    byte[] expected = Arrays.copyOfRange(file, DIGEST, HEADER_BYTES);
    if (present > length || !MessageDigest.isEqual(expected, digest(file))) {
      throw new IOException("the backup is corrupt: its checksum does not match");
    }
    InputStream packed =
        format == 1
            ? new ByteArrayInputStream(file, HEADER_BYTES, length)
            : new ByteArrayInputStream(opened(file, lock));
    return new BufferedInputStream(new GZIPInputStream(packed, BLOCK_BYTES));
  }

  /** Opens what follows the digest in format 2. */
  private static byte[] opened(byte[] file, @Nullable UnlockKey lock) throws IOException {
    int start = HEADER_BYTES + 1;
    int end = start + (file.length < start ? 0 : file[HEADER_BYTES]);
    if (end - start < KEY_BYTES || end > file.length) {
      throw new IOException("the backup contains no data key");
    }
    byte[] key = Arrays.copyOfRange(file, start, end);
    if (key.length > KEY_BYTES) {
      if (lock == null) {
        throw new LockedBackupException(
            "the backup is locked: provide the unlock key that the swarm had when the backup was"
                + " taken");
      }
      try {
        key = lock.sealing().open(KEY, key);
      } catch (DataKeys.UnknownKeyException | IllegalArgumentException _) {
        throw new LockedBackupException("backup could not be unlocked: invalid key provided");
      }
    }
    try {
      return DataKeys.of(key).open(CONTENT, file, end);
    } catch (DataKeys.UnknownKeyException | IllegalArgumentException e) {
      throw new IOException("the backup cannot be decrypted with its own data key", e);
    }
  }

  private static byte[] digest(byte[] file) {
    return Hashing.sha256()
        .newHasher()
        .putBytes(file, 0, DIGEST)
        .putBytes(file, HEADER_BYTES, file.length - HEADER_BYTES)
        .hash()
        .asBytes();
  }
}
