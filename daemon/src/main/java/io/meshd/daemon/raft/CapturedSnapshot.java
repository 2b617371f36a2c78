package io.meshd.daemon.raft;

import io.atomix.protocols.raft.service.RaftServiceContext;
import io.atomix.protocols.raft.storage.snapshot.Snapshot;
import io.atomix.protocols.raft.storage.snapshot.SnapshotWriter;
import io.atomix.storage.buffer.Buffer;
import io.atomix.storage.buffer.HeapBuffer;
import io.atomix.utils.time.WallClockTimestamp;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A member's sessions and state at one entry, captured on the state machine's thread and written on
 * another. The content is what Atomix would write, so that every version can install it: the length
 * of the rest (4 bytes), the service with its sessions, and a {@link SnapshotFrame}.
 */
final class CapturedSnapshot {
  private final long index;
  private final byte[] service;
  private final long machineIndex;
  private final ReplicatedLog.Image image;

  private CapturedSnapshot(
      long index, byte[] service, long machineIndex, ReplicatedLog.Image image) {
    this.index = index;
    this.service = service;
    this.machineIndex = machineIndex;
    this.image = image;
  }

  /** Null while the machine has no state, or is behind the snapshot that the member has. */
  static @Nullable CapturedSnapshot of(SealedContext raft, MachineService machine) {
    RaftServiceContext service = raft.getServices().getService(MachineType.NAME);
    long index = raft.getLastApplied();
    if (service == null || machine.failure() != null || index <= raft.getSnapshotStore().index()) {
      return null;
    }
    return new CapturedSnapshot(
        index, encode(raft, service), machine.lastApplied(), machine.image());
  }

  private static byte[] encode(SealedContext raft, RaftServiceContext service) {
    Buffer buffer = HeapBuffer.allocate();
    byte[] config = service.serializer().encode(service.serviceConfig());
    buffer
        .writeLong(service.serviceId().id())
        .writeString(service.serviceType().name())
        .writeString(service.serviceName())
        .writeInt(config.length)
        .write(config);
    // The writer needs a snapshot, and does not use it.
    Snapshot unused = raft.getSnapshotStore().newTemporarySnapshot(0, new WallClockTimestamp());
    service.takeSnapshot(new SnapshotWriter(buffer, unused));
    byte[] bytes = new byte[buffer.position()];
    buffer.flip().read(bytes);
    return bytes;
  }

  /** The last entry that the snapshot covers. */
  long index() {
    return index;
  }

  /** Writes the snapshot into an empty file. Lengths and checksum are filled in at the end. */
  void writeTo(SealedFile file, DiskSpace disk) throws IOException {
    ByteBuffer start =
        ByteBuffer.allocate(Integer.BYTES + service.length + SnapshotFrame.HEADER_BYTES);
    file.append(start.array(), 0, start.capacity());
    OutputStream out = new BufferedOutputStream(new Appender(file, disk), 32 << 10);
    image.writeTo(out);
    out.flush();
    file.endAppending();
    int length = (int) file.length() - start.capacity();
    CRC32C checksum = SnapshotFrame.beginChecksum(machineIndex, length);
    file.readFrom(start.capacity(), checksum::update);
    start
        .putInt((int) file.length() - Integer.BYTES)
        .put(service)
        .put(SnapshotFrame.header(machineIndex, length, checksum));
    file.overwriteStart(start.array());
    file.force();
  }

  private static final class Appender extends OutputStream {
    private final SealedFile file;
    private final DiskSpace disk;

    Appender(SealedFile file, DiskSpace disk) {
      this.file = file;
      this.disk = disk;
    }

    @Override
    public void write(int one) throws IOException {
      write(new byte[] {(byte) one}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      if (disk.isFull()) {
        throw new IOException(disk.message());
      }
      if (file.length() + length > Integer.MAX_VALUE) {
        throw new IOException("a snapshot cannot exceed 2 GiB");
      }
      file.append(bytes, offset, length);
    }
  }
}
