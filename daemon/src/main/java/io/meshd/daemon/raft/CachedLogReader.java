package io.meshd.daemon.raft;

import io.atomix.protocols.raft.storage.log.RaftLogReader;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.storage.StorageException;
import io.atomix.storage.journal.Indexed;
import io.atomix.storage.journal.SegmentedJournal;
import io.atomix.storage.journal.SegmentedJournalReader;
import java.util.NoSuchElementException;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the log from an {@link EntryCache}, and from the files only what is not in there. Its
 * position is an index, which is kept within the log when that is truncated or compacted.
 *
 * <p>Atomix' own reader is used within one segment and between two truncations only. It keeps
 * truncated entries in its buffer, leaves a file and half a megabyte behind in each segment that it
 * passes, and at the end of the log copies as much each time that it is asked for another entry.
 */
final class CachedLogReader extends RaftLogReader {
  private final CachedLog log;
  private final SegmentedJournal<RaftLogEntry> journal;
  private final LongSupplier limit;
  private long next;
  private long truncations;

  /** The entry that was read last. */
  private @Nullable Indexed<RaftLogEntry> read;

  private @Nullable SegmentedJournalReader<RaftLogEntry> file;
  private long fileSegment;

  /**
   * @param index of the first entry to read
   * @param limit index of the last entry that may be read
   */
  CachedLogReader(
      CachedLog log, SegmentedJournal<RaftLogEntry> journal, long index, LongSupplier limit) {
    super(null, log, Mode.ALL); // every method that would use the delegate is overridden
    this.log = log;
    this.journal = journal;
    this.limit = limit;
    this.next = index;
    this.truncations = log.truncations();
  }

  @Override
  public long getFirstIndex() {
    return log.firstIndex();
  }

  @Override
  public long getNextIndex() {
    next = Math.clamp(next, log.firstIndex(), journal.writer().getNextIndex());
    return next;
  }

  /** 0 at the beginning of the log. */
  @Override
  public long getCurrentIndex() {
    return getNextIndex() > log.firstIndex() ? next - 1 : 0;
  }

  @Override
  public @Nullable Indexed<RaftLogEntry> getCurrentEntry() {
    long current = getCurrentIndex();
    return current == 0 ? null : entry(current);
  }

  @Override
  public boolean hasNext() {
    return getNextIndex() <= Math.min(journal.writer().getLastIndex(), limit.getAsLong());
  }

  /**
   * @throws StorageException when the entry cannot be read from its file
   */
  @Override
  public Indexed<RaftLogEntry> next() {
    if (!hasNext()) {
      throw new NoSuchElementException();
    }
    Indexed<RaftLogEntry> entry = entry(next);
    next++;
    return entry;
  }

  private Indexed<RaftLogEntry> entry(long index) {
    if (truncations != log.truncations()) {
      truncations = log.truncations();
      close();
    }
    if (read != null && read.index() == index) {
      return read;
    }
    Indexed<RaftLogEntry> entry = log.cache().get(index);
    if (entry == null) {
      entry = fromFile(index);
    } else {
      close();
    }
    read = entry;
    return entry;
  }

  private Indexed<RaftLogEntry> fromFile(long index) {
    long segment = log.segmentOf(index);
    SegmentedJournalReader<RaftLogEntry> open = file;
    if (open == null || segment != fileSegment || index == segment) {
      close();
      open = journal.openReader(index);
      file = open;
      fileSegment = segment;
    } else if (open.getNextIndex() != index) {
      open.reset(index);
    }
    if (open.getNextIndex() != index || !open.hasNext()) {
      throw new StorageException("entry " + index + " of the Raft log is corrupt");
    }
    return open.next();
  }

  @Override
  public void reset() {
    reset(0);
  }

  @Override
  public void reset(long index) {
    next = index;
    next = getNextIndex();
  }

  /** Releases the file and its buffer. The reader opens it again if it is used further. */
  @Override
  public void close() {
    read = null;
    if (file != null) {
      file.close();
      file = null;
    }
  }

  @Override
  public String toString() {
    return "reader at entry " + next;
  }
}
