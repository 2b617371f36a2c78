package io.meshd.daemon.raft;

import io.atomix.protocols.raft.storage.RaftStorage;
import io.atomix.protocols.raft.storage.system.Configuration;
import io.atomix.protocols.raft.storage.system.MetaStore;
import io.atomix.storage.StorageException;
import io.atomix.utils.serializer.Serializer;
import io.meshd.daemon.host.disk.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Stores the members of the log in {@code meshd.conf}, atomically and with a checksum. Atomix
 * overwrites the file in place and checks nothing.
 *
 * <pre>
 *  0   1        5
 *  +---+--------+---------------------------+--------+--------+
 *  | 1 | length | configuration (LogFormat) | CRC32C | "MCNF" |
 *  +---+--------+---------------------------+--------+--------+
 * </pre>
 *
 * The checksum covers all before it. Files of earlier versions lack the last two fields until the
 * members change.
 */
final class ConfigurationFile extends MetaStore {
  private static final int MAGIC = 0x4d434e46;
  private static final int HEADER_BYTES = 5;
  private static final int TRAILER_BYTES = 8;
  private static final Serializer SERIALIZER = Serializer.using(LogFormat.STORAGE);

  private final Path file;

  /** Encoded, because Atomix changes the members of a configuration that it was given. */
  private byte @Nullable [] stored;

  /**
   * Handles the configuration only; term and vote stay with Atomix' own store.
   *
   * @throws StorageException when the file is corrupt
   */
  ConfigurationFile(RaftStorage storage) {
    super(storage, SERIALIZER);
    super.close();
    this.file = path(storage.directory().toPath());
    this.stored = read(file);
  }

  static Path path(Path directory) {
    return directory.resolve("meshd.conf");
  }

  private static byte @Nullable [] read(Path file) {
    ByteBuffer in;
    try {
      in = ByteBuffer.wrap(Files.readAllBytes(file));
    } catch (IOException e) {
      throw new StorageException(e);
    }
    int end = in.limit() - TRAILER_BYTES;
    boolean checked = end >= 0 && in.getInt(end + 4) == MAGIC;
    if (!checked && in.get(0) == 0) {
      return null; // as Atomix creates it
    }
    int length = in.getInt(1);
    if ((checked && in.getInt(end) != checksum(in.array(), end))
        || length <= 0
        || length > in.limit() - HEADER_BYTES) {
      throw corrupt(file);
    }
    byte[] encoded = Arrays.copyOfRange(in.array(), HEADER_BYTES, HEADER_BYTES + length);
    try {
      Configuration _ = SERIALIZER.decode(encoded);
    } catch (RuntimeException _) {
      throw corrupt(file);
    }
    return encoded;
  }

  private static StorageException corrupt(Path file) {
    return new StorageException(describeCorrupt(file));
  }

  static String describeCorrupt(Path file) {
    return "the list of managers in "
        + file
        + " is corrupt. If other managers have a quorum, remove this node and join it again;"
        + " otherwise restore a backup";
  }

  @Override
  public synchronized @Nullable Configuration loadConfiguration() {
    return stored == null ? null : SERIALIZER.decode(stored);
  }

  @Override
  public synchronized void storeConfiguration(Configuration configuration) {
    byte[] encoded = SERIALIZER.encode(configuration);
    ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + encoded.length + TRAILER_BYTES);
    out.put((byte) 1).putInt(encoded.length).put(encoded);
    out.putInt(checksum(out.array(), out.position())).putInt(MAGIC);
    try {
      DurableFiles.write(file, out.array());
    } catch (IOException e) {
      throw new StorageException(e);
    }
    stored = encoded;
  }

  private static int checksum(byte[] bytes, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, length);
    return (int) crc.getValue();
  }
}
