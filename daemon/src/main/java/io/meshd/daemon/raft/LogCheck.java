package io.meshd.daemon.raft;

import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.storage.journal.Indexed;
import io.atomix.storage.journal.JournalSegmentDescriptor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Checks before the start that a log lacks no acknowledged entry. Atomix takes the first damaged
 * entry for the end of the log, and does not check snapshots.
 */
final class LogCheck {
  private LogCheck() {}

  /**
   * Checks that the log reaches the last entry applied here ({@code applied}) and the last one
   * acknowledged to a leader, that it has no gap, and that the snapshot is undamaged.
   */
  static void requireComplete(
      SealedContext raft, long applied, PersistentVote persistentVote, Path directory)
      throws IOException {
    long base = raft.getSnapshotStore().index();
    long last = raft.getLogWriter().getLastIndex();
    long end = Math.max(last, base);
    if (!raft.getSnapshotStore().isIntact()) {
      throw new DamagedLogException(SealedSnapshots.unusable(directory));
    }
    if (end > 0 && raft.getCluster().getConfiguration() == null) {
      // This member would start a cluster of its own, beside the others.
      throw new DamagedLogException(
          ConfigurationFile.describeCorrupt(ConfigurationFile.path(directory)));
    }
    long acknowledged =
        Math.max(applied, isReplaced(raft, persistentVote) ? 0 : persistentVote.index());
    if (end < acknowledged) {
      throw new DamagedLogException(
          ("the Raft log in %s ends at entry %s, but entry %s was acknowledged: the log is"
                  + " corrupt")
              .formatted(directory, end, acknowledged));
    }
    long first = raft.getLog().firstIndex();
    if (first > base + 1) {
      throw new DamagedLogException(
          ("the Raft log in %s begins at entry %s and there is no snapshot of the earlier"
                  + " entries")
              .formatted(directory, first));
    }
  }

  /** Whether a leader of a later term replaced acknowledged but uncommitted entries. */
  private static boolean isReplaced(RaftContext raft, PersistentVote persistentVote) {
    Indexed<RaftLogEntry> entry = raft.getLogWriter().getLastEntry();
    return entry != null && entry.entry().term() > persistentVote.term();
  }

  /** Removes segments of interrupted creation: they hold zeros, and Atomix cannot open them. */
  static void removeEmptySegments(Path directory) throws IOException {
    try (DirectoryStream<Path> segments = Files.newDirectoryStream(directory, "*.log")) {
      for (Path segment : segments) {
        ByteBuffer head = ByteBuffer.allocate(JournalSegmentDescriptor.BYTES);
        try (FileChannel channel = FileChannel.open(segment)) {
          while (head.hasRemaining() && channel.read(head) >= 0) {
            // reads until the header is complete or the file ends
          }
        }
        if (head.flip().mismatch(ByteBuffer.allocate(head.limit())) < 0) {
          Files.delete(segment);
        }
      }
    }
  }
}
