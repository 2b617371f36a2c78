package io.meshd.daemon.raft;

import io.meshd.daemon.host.disk.DataKeys;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.Set;
import java.util.function.Consumer;

/**
 * A snapshot's file, encrypted in blocks so that any part can be read or written without the rest.
 *
 * <pre>
 *  0          8       16     24
 *  +----------+-------+------+---------+---------+-----
 *  | ff MSNAP | index | time | block 0 | block 1 | ...
 *  | 00 02    |       |      |         |         |
 *  +----------+-------+------+---------+---------+-----
 * </pre>
 *
 * Each block is a piece of {@link DataKeys} with {@value #BLOCK_BYTES} bytes of content; the last
 * may have fewer. Index, time and the block's number are authenticated with it. Missing blocks at
 * the end are detected by {@link SnapshotFrame}. Used by one thread at a time.
 */
final class SealedFile implements Closeable {
  /** Negative, unlike the index with which the files of earlier versions begin. */
  static final long MAGIC = 0xff4d534e41500002L;

  /** The size of the chunks in which Atomix sends a snapshot. */
  private static final int BLOCK_BYTES = 32 << 10;

  private static final int SEALED_BYTES = BLOCK_BYTES + DataKeys.OVERHEAD_BYTES;
  private static final int HEADER_BYTES = 24;

  /**
   * One fsync of a whole large file would delay the fsyncs of the log, and with them heartbeats.
   */
  private static final int BLOCKS_PER_FSYNC = 128;

  private final FileChannel channel;
  private final DataKeys keys;
  private final long index;
  private final long time;
  private long length;

  /** The content of block {@link #number}: the one that was read last, or is being filled. */
  private byte[] block = new byte[0];

  private long number = -1;

  private SealedFile(FileChannel channel, DataKeys keys, long index, long time, long length) {
    this.channel = channel;
    this.keys = keys;
    this.index = index;
    this.time = time;
    this.length = length;
  }

  /** Creates a file for {@link #append}. It can be read after {@link #endAppending}. */
  static SealedFile create(Path file, DataKeys keys, long index, long time) throws IOException {
    Files.deleteIfExists(file);
    FileChannel channel =
        FileChannel.open(
            file,
            Set.of(
                StandardOpenOption.CREATE_NEW, StandardOpenOption.READ, StandardOpenOption.WRITE),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    SealedFile created = new SealedFile(channel, keys, index, time, 0);
    created.block = new byte[BLOCK_BYTES];
    return created;
  }

  /** Opens a file for reading. */
  static SealedFile open(Path file, DataKeys keys) throws IOException {
    FileChannel channel = FileChannel.open(file);
    try {
      ByteBuffer header = ByteBuffer.wrap(readFully(channel, 0, HEADER_BYTES));
      if (header.getLong(0) != MAGIC) {
        throw new IOException(file + " is not a snapshot");
      }
      long sealed = channel.size() - HEADER_BYTES;
      long length = sealed - Math.ceilDiv(sealed, SEALED_BYTES) * DataKeys.OVERHEAD_BYTES;
      return new SealedFile(channel, keys, header.getLong(8), header.getLong(16), length);
    } catch (IOException e) {
      channel.close();
      throw e;
    }
  }

  /** The last entry that the snapshot covers. */
  long index() {
    return index;
  }

  /** When the snapshot was taken, in milliseconds since 1970. */
  long time() {
    return time;
  }

  /** Bytes of content. */
  long length() {
    return length;
  }

  void append(byte[] bytes, int offset, int count) throws IOException {
    for (int done = 0; done < count; ) {
      int filled = (int) (length % BLOCK_BYTES);
      int part = Math.min(count - done, BLOCK_BYTES - filled);
      System.arraycopy(bytes, offset + done, block, filled, part);
      done += part;
      length += part;
      if (length % BLOCK_BYTES == 0) {
        long full = length / BLOCK_BYTES;
        writeBlock(full - 1, block);
        if (full % BLOCKS_PER_FSYNC == 0) {
          force();
        }
      }
    }
  }

  /** Writes the last block and the header. */
  void endAppending() throws IOException {
    int filled = (int) (length % BLOCK_BYTES);
    if (filled > 0) {
      writeBlock(length / BLOCK_BYTES, Arrays.copyOf(block, filled));
    }
    writeFully(
        0, ByteBuffer.allocate(HEADER_BYTES).putLong(MAGIC).putLong(index).putLong(time).flip());
  }

  /** Replaces the beginning of the content, after {@link #endAppending}. */
  void overwriteStart(byte[] bytes) throws IOException {
    for (int at = 0; at < bytes.length; at += BLOCK_BYTES) {
      load(at / BLOCK_BYTES);
      System.arraycopy(bytes, at, block, 0, Math.min(bytes.length - at, BLOCK_BYTES));
      writeBlock(number, block);
    }
  }

  void force() throws IOException {
    channel.force(true);
  }

  /**
   * @throws IOException also when a block is corrupt or the content ends earlier
   */
  void read(long position, byte[] into, int offset, int count) throws IOException {
    if (position + count > length) {
      throw new EOFException("the snapshot ends after " + length + " bytes");
    }
    for (int done = 0; done < count; ) {
      load((position + done) / BLOCK_BYTES);
      int from = (int) ((position + done) % BLOCK_BYTES);
      int part = Math.min(count - done, block.length - from);
      System.arraycopy(block, from, into, offset + done, part);
      done += part;
    }
  }

  /** Passes the content from that position on to the consumer, in parts. */
  void readFrom(long position, Consumer<ByteBuffer> consumer) throws IOException {
    for (long at = position; at < length; at = (number + 1) * BLOCK_BYTES) {
      load(at / BLOCK_BYTES);
      consumer.accept(ByteBuffer.wrap(block).position((int) (at % BLOCK_BYTES)));
    }
  }

  private void load(long wanted) throws IOException {
    if (wanted == number) {
      return;
    }
    int bytes = (int) Math.min(BLOCK_BYTES, length - wanted * BLOCK_BYTES);
    byte[] sealed = readFully(channel, positionOf(wanted), bytes + DataKeys.OVERHEAD_BYTES);
    try {
      block = keys.open(kind(wanted), sealed);
    } catch (IllegalArgumentException | DataKeys.UnknownKeyException e) {
      throw new IOException(
          "block " + wanted + " of the snapshot is corrupt: " + e.getMessage(), e);
    }
    number = wanted;
  }

  private void writeBlock(long which, byte[] content) throws IOException {
    writeFully(positionOf(which), ByteBuffer.wrap(keys.seal(kind(which), content)));
  }

  private String kind(long which) {
    return "snapshot " + index + " " + time + " block " + which;
  }

  private static long positionOf(long which) {
    return HEADER_BYTES + which * SEALED_BYTES;
  }

  private void writeFully(long position, ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      channel.write(bytes, position + bytes.position());
    }
  }

  private static byte[] readFully(FileChannel channel, long position, int count)
      throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(count);
    while (bytes.hasRemaining()) {
      if (channel.read(bytes, position + bytes.position()) < 0) {
        throw new EOFException("the snapshot is truncated");
      }
    }
    return bytes.array();
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
