package io.meshd.daemon.state.format;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.google.common.io.CountingInputStream;
import com.google.common.io.CountingOutputStream;
import io.meshd.daemon.raft.ReplicatedLog;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import java.io.ByteArrayOutputStream;
import java.io.CharConversionException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;

/**
 * A state as bytes with a checksum, because Atomix stores none with its snapshots.
 *
 * <pre>
 *  0       4        8          12        16
 *  | "MSHD" | format | CRC-32C  | length  | JSON of the state (UTF-8) ...
 * </pre>
 *
 * All numbers big-endian; the CRC (RFC 3720) covers the format and the JSON, and the length is that
 * of the JSON. The format is a {@link CommandFormat}, because the state holds content of log
 * entries.
 */
public final class Snapshot {
  private Snapshot() {}

  private static final int MAGIC = 0x4d534844;
  private static final int HEADER_BYTES = 16;

  /** Encodes the state twice, first for the header, and so keeps no copy of it in memory. */
  public static void write(ClusterState state, OutputStream out) throws IOException {
    // The state has no content above the agreed format.
    int format = Math.min(CommandFormat.agreed(state), CommandFormat.CURRENT);
    CRC32C crc = crc(format);
    CountingOutputStream json =
        new CountingOutputStream(new CheckedOutputStream(OutputStream.nullOutputStream(), crc));
    StateCodec.encode(state, json);
    if (json.getCount() > Integer.MAX_VALUE) {
      throw new IOException("the cluster state exceeds the snapshot size limit of 2 GiB");
    }
    out.write(
        ByteBuffer.allocate(HEADER_BYTES)
            .putInt(MAGIC)
            .putInt(format)
            .putInt((int) crc.getValue())
            .putInt((int) json.getCount())
            .array());
    StateCodec.encode(state, out);
  }

  public static byte[] write(ClusterState state) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try {
      write(state, bytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }

  /**
   * Reads the stream to its end.
   *
   * @throws SnapshotException when the bytes are not exactly what {@link #write} made
   * @throws ReplicatedLog.LaterFormatException when a later version made them
   * @throws Heap.TooSmallException when the state does not fit into this process
   */
  public static ClusterState read(InputStream in) throws IOException {
    ByteBuffer header = ByteBuffer.wrap(in.readNBytes(HEADER_BYTES));
    if (header.remaining() < HEADER_BYTES || header.getInt() != MAGIC) {
      throw new SnapshotException("the data is not a meshd snapshot");
    }
    int format = header.getInt();
    int expectedCrc = header.getInt();
    int length = header.getInt();
    CRC32C crc = crc(format);
    CountingInputStream json = new CountingInputStream(new CheckedInputStream(in, crc));
    ClusterState state = null;
    IOException unreadable = null;
    try {
      state = format > CommandFormat.CURRENT ? null : StateCodec.decode(json);
    } catch (JsonProcessingException | CharConversionException e) {
      unreadable = e; // the checksum says whether corruption is the reason
    }
    json.transferTo(OutputStream.nullOutputStream());
    if (length != json.getCount()) {
      throw new SnapshotException(
          "the snapshot has " + json.getCount() + " bytes, but " + length + " were expected");
    }
    if ((int) crc.getValue() != expectedCrc) {
      throw new SnapshotException("the snapshot is corrupt: its checksum does not match");
    }
    CommandFormat.requireKnown("the cluster state snapshot", format);
    if (state == null) {
      throw new SnapshotException(
          "the snapshot contains no readable cluster state", Objects.requireNonNull(unreadable));
    }
    return state;
  }

  private static CRC32C crc(int format) {
    CRC32C crc = new CRC32C();
    crc.update(ByteBuffer.allocate(Integer.BYTES).putInt(0, format));
    return crc;
  }
}
