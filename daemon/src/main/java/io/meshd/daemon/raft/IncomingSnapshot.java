package io.meshd.daemon.raft;

import io.atomix.protocols.raft.protocol.InstallRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Writes the chunks of a leader's snapshot to disk as they arrive, and checks the whole before it
 * becomes this member's snapshot. Atomix would collect it in memory, without a checksum, and mix
 * the chunks of different leaders. Runs on the Raft thread.
 */
final class IncomingSnapshot implements AutoCloseable {
  private final SealedContext raft;
  private final DiskSpace disk;
  private @Nullable Transfer transfer;
  private volatile int mostChunks;

  private static final class Transfer {
    final SealedSnapshots.Draft draft;
    final long term;
    final SnapshotFrame.Check check = new SnapshotFrame.Check();
    int next;

    Transfer(SealedSnapshots.Draft draft, long term) {
      this.draft = draft;
      this.term = term;
    }

    boolean includes(InstallRequest chunk) {
      return chunk.term() == term && chunk.snapshotIndex() == draft.file().index();
    }
  }

  IncomingSnapshot(SealedContext raft, DiskSpace disk) {
    this.raft = raft;
    this.disk = disk;
  }

  /** The most chunks that any transfer has reached. Callable on any thread. */
  int mostChunks() {
    return mostChunks;
  }

  /**
   * Stores a chunk of the current leader.
   *
   * @return false if earlier chunks are missing, so that the leader must begin again
   * @throws IOException when the snapshot is corrupt or cannot be stored
   */
  synchronized boolean add(InstallRequest chunk) throws IOException {
    SealedSnapshots snapshots = raft.getSnapshotStore();
    if (chunk.snapshotIndex() <= Math.max(snapshots.index(), raft.getCommitIndex())) {
      return true;
    }
    Transfer now = transfer;
    if (now == null || !now.includes(chunk)) {
      if (chunk.chunkOffset() > 0) {
        return false;
      }
      close();
      now =
          new Transfer(
              snapshots.draft("received", chunk.snapshotIndex(), chunk.snapshotTimestamp()),
              chunk.term());
      transfer = now;
    }
    if (chunk.chunkOffset() != now.next) {
      return chunk.chunkOffset() < now.next;
    }
    try {
      store(now, chunk);
    } catch (IOException e) {
      close();
      throw e;
    }
    return true;
  }

  private void store(Transfer now, InstallRequest chunk) throws IOException {
    if (disk.isFull()) {
      throw new IOException(disk.message());
    }
    now.draft.file().append(chunk.data(), 0, chunk.data().length);
    now.check.update(ByteBuffer.wrap(chunk.data()));
    now.next++;
    mostChunks = Math.max(mostChunks, now.next);
    if (chunk.complete()) {
      if (!now.check.isIntact()) {
        throw new IOException("the received snapshot is corrupt");
      }
      now.draft.file().endAppending();
      now.draft.complete();
      close();
    }
  }

  /** Deletes an unfinished transfer. Callable on any thread. */
  @Override
  public synchronized void close() {
    if (transfer != null) {
      transfer.draft.close();
      transfer = null;
    }
  }
}
