package io.meshd.daemon.tasks.process;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * When the lines of a log were written. A task writes its log without the daemon, so the daemon
 * notes how long the log was at which time. The time of a line is that of the first note behind its
 * end. Output that nobody noted, because no daemon ran or an earlier version did, has the time of
 * the last write before the next note.
 *
 * <pre>
 *   0                       8                            16
 *   +-----------------------+-----------------------------+
 *   | length of the log     | nanoseconds since 1970      |   a note, big-endian
 *   +-----------------------+-----------------------------+
 * </pre>
 */
final class LogTimes {
  private static final int NOTE = 16;

  /** Most notes in the file, 4 MiB; beyond that each second one goes. */
  static final int MOST_NOTES = 1 << 18;

  /** Most notes that are read at once. */
  private static final int BATCH = 512;

  private final Path log;
  private final Path file;
  private final int most;

  /** Length of the log at the last note, -1 before the file was read. */
  private long noted = -1;

  /** Notes in the file. */
  private long count;

  LogTimes(Path log, Path file, int most) {
    this.log = log;
    this.file = file;
    this.most = most;
  }

  /** The times of a part of the log that begins with the first note. */
  static final class Notes {
    private final ByteBuffer notes;

    private Notes(ByteBuffer notes) {
      this.notes = notes;
    }

    /** No times. */
    static Notes none() {
      return new Notes(ByteBuffer.allocate(0));
    }

    /** Whether these notes have the time of what ends there. */
    boolean reach(long end) {
      while (notes.remaining() >= NOTE && notes.getLong(notes.position()) < end) {
        notes.position(notes.position() + NOTE);
      }
      return notes.remaining() >= NOTE;
    }

    /** The time of the output that ends where {@link #reach} was asked for. */
    Instant time() {
      return Instant.EPOCH.plusNanos(notes.getLong(notes.position() + 8));
    }
  }

  /** Notes the time of the log's last write, if the log has changed its length; true if so. */
  synchronized boolean note() throws IOException {
    BasicFileAttributes now =
        log.getFileSystem().provider().readAttributesIfExists(log, BasicFileAttributes.class);
    if (now == null || now.size() == noted || (noted < 0 && now.size() == 0)) {
      return false;
    }
    makeFolder();
    try (FileChannel notes =
        FileChannel.open(
            file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      if (noted < 0) {
        // A crash of the machine may have left a part of a note.
        count = notes.size() / NOTE;
        noted = count == 0 ? 0 : read(notes, count - 1, 1).getLong(0);
        if (now.size() == noted) {
          return false;
        }
      }
      if (now.size() < noted) {
        // The task emptied its log, or a crash of the machine has shortened it.
        count = search(notes, now.size());
        notes.truncate(count * NOTE);
      }
      long nanos = now.lastModifiedTime().to(TimeUnit.NANOSECONDS);
      write(notes, ByteBuffer.allocate(NOTE).putLong(now.size()).putLong(nanos).flip(), count);
      count++;
      noted = now.size();
    }
    if (count >= most) {
      thin();
    }
    return true;
  }

  private void makeFolder() throws IOException {
    Path folder = Objects.requireNonNull(file.getParent());
    if (!Files.exists(folder)) {
      Files.createDirectory(folder); // not the task's own folder, which may be gone
    }
  }

  /** Returns the notes for the output that ends there, and for what follows it. */
  synchronized Notes from(long end) throws IOException {
    if (end > noted) {
      note();
    }
    if (count == 0) {
      return Notes.none();
    }
    try (FileChannel notes = FileChannel.open(file, StandardOpenOption.READ)) {
      long first = search(notes, end);
      return new Notes(read(notes, first, (int) Math.min(BATCH, count - first)));
    }
  }

  /** Finds the first note of at least that length. */
  private long search(FileChannel notes, long length) throws IOException {
    long low = 0;
    long high = count;
    while (low < high) {
      long middle = (low + high) >>> 1;
      if (read(notes, middle, 1).getLong(0) < length) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /** Drops each second note: its lines get the time of the next one. */
  private void thin() throws IOException {
    ByteBuffer kept;
    try (FileChannel notes = FileChannel.open(file, StandardOpenOption.READ)) {
      ByteBuffer all = read(notes, 0, (int) count);
      kept = ByteBuffer.allocate(all.capacity());
      for (int i = (int) ((count - 1) % 2); i < count; i += 2) {
        kept.put(all.slice(i * NOTE, NOTE));
      }
      kept.flip();
    }
    count = kept.remaining() / NOTE;
    Path next = file.resolveSibling(file.getFileName() + ".new");
    try (FileChannel notes =
        FileChannel.open(
            next,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE)) {
      write(notes, kept, 0);
    }
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
  }

  private static ByteBuffer read(FileChannel notes, long first, int number) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(number * NOTE);
    while (buffer.hasRemaining() && notes.read(buffer, first * NOTE + buffer.position()) >= 0) {
      // until all is there
    }
    return buffer.flip();
  }

  private static void write(FileChannel notes, ByteBuffer buffer, long first) throws IOException {
    while (buffer.hasRemaining()) {
      notes.write(buffer, first * NOTE + buffer.position());
    }
  }
}
