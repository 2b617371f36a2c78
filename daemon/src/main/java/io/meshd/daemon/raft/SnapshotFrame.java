package io.meshd.daemon.raft;

import io.atomix.primitive.service.BackupInput;
import io.meshd.api.http.BulkInput;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Frames a machine's state in a snapshot with a checksum. Atomix has none and ignores exceptions of
 * a restore, so a damaged snapshot would become a wrong or empty state.
 *
 * <pre>
 *  0        4         8               16       20       24
 *  +--------+---------+----------------+--------+--------+-----------
 *  | "MSNP" | version | index of the   | length | CRC32C | state ...
 *  |        |    1    | last entry     |        |        |
 *  +--------+---------+----------------+--------+--------+-----------
 * </pre>
 *
 * The checksum covers index, length and state.
 */
final class SnapshotFrame {
  private static final int MAGIC = 0x4d534e50;
  private static final int VERSION = 1;
  private static final long START = (long) MAGIC << 32 | VERSION;
  static final int HEADER_BYTES = 24;

  private SnapshotFrame() {}

  /** A checksum that lacks only the state. {@code index}: last entry that the state contains. */
  static CRC32C beginChecksum(long index, int length) {
    CRC32C crc = new CRC32C();
    crc.update(ByteBuffer.allocate(12).putLong(index).putInt(length).flip());
    return crc;
  }

  static byte[] header(long index, int length, CRC32C checksum) {
    return ByteBuffer.allocate(HEADER_BYTES)
        .putInt(MAGIC)
        .putInt(VERSION)
        .putLong(index)
        .putInt(length)
        .putInt((int) checksum.getValue())
        .array();
  }

  /** The state of the frame that comes next in Atomix' input. Its last read checks the checksum. */
  static final class StateStream extends BulkInput {
    private final BackupInput input;
    private final ByteBuffer header;
    private final CRC32C crc;
    private int remaining;

    StateStream(BackupInput input) throws IOException {
      this.input = input;
      this.header = ByteBuffer.wrap(input.readBytes(HEADER_BYTES));
      this.remaining = header.getInt(16);
      if (header.getLong(0) != START || remaining < 0) {
        throw new IOException("the snapshot has no state of version " + VERSION);
      }
      this.crc = beginChecksum(header.getLong(8), remaining);
    }

    /** The last entry that the state contains. */
    long index() {
      return header.getLong(8);
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      int part = Math.min(length, remaining);
      input.read(into, offset, part);
      crc.update(into, offset, part);
      remaining -= part;
      if (remaining == 0 && (int) crc.getValue() != header.getInt(20)) {
        throw new IOException("the snapshot is corrupt (checksum)");
      }
      return part == 0 && length > 0 ? -1 : part;
    }
  }

  /** Checks that Atomix' snapshot, given in parts, contains an intact frame at any position. */
  static final class Check {
    private final ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
    private long lastEightBytes;
    private CRC32C crc = new CRC32C();
    private int remaining = -1;

    void update(ByteBuffer part) {
      while (header.hasRemaining() && part.hasRemaining()) {
        addToHeader(part.get());
      }
      if (remaining > 0) {
        int count = Math.min(remaining, part.remaining());
        crc.update(part.slice(part.position(), count));
        remaining -= count;
      }
    }

    private void addToHeader(byte next) {
      if (header.position() == 0) {
        lastEightBytes = lastEightBytes << 8 | (next & 0xff);
        if (lastEightBytes == START) {
          header.putLong(START);
        }
      } else if (!header.put(next).hasRemaining()) {
        remaining = header.getInt(16);
        crc = beginChecksum(header.getLong(8), remaining);
      }
    }

    boolean isIntact() {
      return remaining == 0 && (int) crc.getValue() == header.getInt(20);
    }
  }
}
