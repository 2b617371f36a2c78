package io.meshd.daemon.raft;

import io.atomix.protocols.raft.storage.snapshot.Snapshot;
import io.atomix.protocols.raft.storage.snapshot.SnapshotReader;
import io.atomix.storage.StorageException;
import io.atomix.storage.buffer.Bytes;
import io.atomix.storage.buffer.HeapBuffer;
import io.atomix.storage.buffer.HeapBytes;
import io.atomix.storage.buffer.SlicedBuffer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/** Lets Atomix read a {@link SealedFile} as if it were in memory. Closes the file. */
final class SealedFileReader extends SnapshotReader {
  private final FileContent content;

  /** {@code onFailure}: told about a failed read, which Atomix would only log. */
  SealedFileReader(SealedFile file, Snapshot snapshot, Consumer<IOException> onFailure) {
    FileContent bytes = new FileContent(file, onFailure);
    super(
        new SlicedBuffer(HeapBuffer.wrap(new byte[0]), bytes, 0, bytes.size(), bytes.size()),
        snapshot);
    this.content = bytes;
  }

  /** False after a failure: Atomix would try each remaining position. */
  @Override
  public boolean hasRemaining() {
    return !content.failed && super.hasRemaining();
  }

  @Override
  public void close() {
    try {
      content.file.close();
    } catch (IOException e) {
      throw new StorageException(e);
    }
  }

  /** Has the read methods that snapshots need; the others throw, as the buffer is empty. */
  private static final class FileContent extends HeapBytes {
    private final SealedFile file;
    private final Consumer<IOException> onFailure;
    private boolean failed;

    FileContent(SealedFile file, Consumer<IOException> onFailure) {
      super(ByteBuffer.allocate(0));
      this.file = file;
      this.onFailure = onFailure;
    }

    @Override
    public int size() {
      return Math.toIntExact(file.length());
    }

    @Override
    public Bytes read(int position, byte[] into, int offset, int length) {
      try {
        file.read(position, into, offset, length);
        return this;
      } catch (IOException e) {
        failed = true;
        onFailure.accept(e);
        throw new StorageException(e);
      }
    }

    private ByteBuffer at(int position, int length) {
      byte[] bytes = new byte[length];
      read(position, bytes, 0, length);
      return ByteBuffer.wrap(bytes);
    }

    @Override
    public int readByte(int position) {
      return at(position, Byte.BYTES).get();
    }

    @Override
    public short readShort(int position) {
      return at(position, Short.BYTES).getShort();
    }

    @Override
    public int readInt(int position) {
      return at(position, Integer.BYTES).getInt();
    }

    @Override
    public long readLong(int position) {
      return at(position, Long.BYTES).getLong();
    }
  }
}
