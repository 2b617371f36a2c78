package io.meshd.daemon.raft;

import io.atomix.protocols.raft.storage.log.RaftLog;
import io.atomix.protocols.raft.storage.log.RaftLogReader;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.storage.journal.JournalReader;
import io.atomix.storage.journal.JournalSegment;
import io.atomix.storage.journal.SegmentedJournal;
import java.util.function.LongSupplier;

/** A log whose readers take the last entries from memory. {@link CheckedLogWriter} fills it. */
final class CachedLog extends RaftLog {
  private final SegmentedJournal<RaftLogEntry> journal;
  private final LongSupplier committed;
  private final EntryCache cache = new EntryCache();

  /** Counts the truncations, after which readers must not use what they have buffered. */
  private long truncations;

  /**
   * @param log as Atomix opened it
   * @param committed index of the last committed entry
   */
  CachedLog(RaftLog log, LongSupplier committed) {
    this(journal(log), committed);
  }

  private CachedLog(SegmentedJournal<RaftLogEntry> journal, LongSupplier committed) {
    super(journal, true);
    this.journal = journal;
    this.committed = committed;
  }

  /**
   * The files behind a log.
   *
   * @throws IllegalStateException when this version of Atomix has no such field
   */
  @SuppressWarnings("unchecked") // the field's type in RaftLog
  static SegmentedJournal<RaftLogEntry> journal(RaftLog log) {
    return (SegmentedJournal<RaftLogEntry>)
        AtomixInternals.get(AtomixInternals.field(RaftLog.class, "journal"), log);
  }

  EntryCache cache() {
    return cache;
  }

  long truncations() {
    return truncations;
  }

  /** Notes that the entries after this one were removed. */
  void truncated(long lastIndex) {
    truncations++;
    cache.truncate(lastIndex);
  }

  /** The index of the first entry; in an empty log, of the next one. */
  long firstIndex() {
    return journal.segments().iterator().next().index();
  }

  /** The index of the first entry in the segment that holds this one. */
  long segmentOf(long index) {
    return journal.getCompactableIndex(index);
  }

  JournalSegment<RaftLogEntry> lastSegment() {
    return journal.segments(segmentOf(Long.MAX_VALUE)).iterator().next();
  }

  /** How many segments precede the one that holds this entry. */
  int segmentsBefore(long index) {
    long start = segmentOf(index);
    return (int) journal.segments().stream().filter(segment -> segment.index() < start).count();
  }

  /** Turns Atomix' own compaction off: see {@link LogCompactor}. */
  @Override
  public boolean isCompactable(long index) {
    return false;
  }

  @Override
  public RaftLogReader openReader(long index, JournalReader.Mode mode) {
    return new CachedLogReader(
        this,
        journal,
        index,
        mode == JournalReader.Mode.COMMITS ? committed : () -> Long.MAX_VALUE);
  }
}
