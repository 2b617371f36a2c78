package io.meshd.daemon.raft;

import io.atomix.storage.journal.JournalSegment;
import io.atomix.storage.journal.JournalSegmentDescriptor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Operations on the log's files that Atomix leaves out. */
final class SegmentFiles {
  /** Each record begins with its length and its checksum. */
  private static final int RECORD_HEADER_BYTES = 8;

  private SegmentFiles() {}

  /** Makes the creation, deletion and renaming of the directory's files durable. */
  static void syncDirectory(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory)) {
      channel.force(true);
    }
  }

  /**
   * Overwrites what follows a segment's last entry with zeros. Atomix erases only the first part of
   * truncated entries, and nothing after a torn one. If a new entry ended where an old one begins,
   * the old one would be part of the log again after a restart.
   */
  static void eraseAfterLastEntry(JournalSegment<?> segment) throws IOException {
    Path file = segment.file().file().toPath();
    ByteBuffer content = ByteBuffer.wrap(Files.readAllBytes(file));
    int start = JournalSegmentDescriptor.BYTES;
    for (long i = 0; i < segment.length(); i++) {
      start += RECORD_HEADER_BYTES + content.getInt(start);
    }
    int end = content.limit();
    while (end > start && content.get(end - 1) == 0) {
      end--;
    }
    if (end <= start) {
      return;
    }
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      ByteBuffer zeros = ByteBuffer.allocate(end - start);
      while (zeros.hasRemaining()) {
        channel.write(zeros, (long) start + zeros.position());
      }
      channel.force(false);
    }
  }
}
