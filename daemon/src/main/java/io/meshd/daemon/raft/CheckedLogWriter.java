package io.meshd.daemon.raft;

import io.atomix.protocols.raft.storage.log.RaftLogWriter;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.storage.StorageException;
import io.atomix.storage.journal.Indexed;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Writes an entry only if there is disk space for all of it. Atomix does not notice a partial write
 * and continues after it, but no reader gets past it. {@link ServerRules} checks the space earlier.
 * If an entry still fails here, this member stops until its log is reopened. What is written goes
 * into the log's {@link EntryCache}.
 */
final class CheckedLogWriter extends RaftLogWriter {
  private final CachedLog log;
  private final EntryCache cache;
  private final DiskSpace disk;
  private final Consumer<String> onFailure;

  /**
   * Whether entries may not be on the disk yet. True at first, for the entries of an earlier
   * process.
   */
  private boolean unforced = true;

  /** The last entry that is on the disk for certain; 0 until something was forced. */
  private long forced;

  private final AtomicLong longestSync = new AtomicLong();

  /** The last entry of an earlier process, which may have acknowledged it. */
  private long inherited;

  /** The first index of the newest segment whose name is on the disk for certain, or 0. */
  private long syncedSegment;

  /** Whether the disk has refused something. Later attempts may only seem to succeed. */
  private boolean failed;

  /** {@code onFailure}: receives the reason why the log must be reopened. */
  CheckedLogWriter(CachedLog log, DiskSpace disk, Consumer<String> onFailure) {
    super(CachedLog.journal(log).writer(), log);
    this.log = log;
    this.cache = log.cache();
    this.inherited = log.writer().getLastIndex();
    this.disk = disk;
    this.onFailure = onFailure;
  }

  @Override
  public <T extends RaftLogEntry> Indexed<T> append(T entry) {
    Indexed<T> appended = checked(() -> super.append(entry));
    cache.add(new Indexed<>(appended.index(), entry, appended.size()));
    return appended;
  }

  @Override
  public void append(Indexed<RaftLogEntry> entry) {
    checked(
        () -> {
          super.append(entry);
          return entry;
        });
    cache.clear();
  }

  /**
   * Removes what a crash left after the last entry. With an empty last segment, Atomix would take
   * the whole log for empty and vote for any candidate. Call once, after {@link LogCheck}.
   */
  void removeTornTail() {
    truncate(getLastIndex());
  }

  @Override
  public void truncate(long index) {
    log.truncated(index);
    unforced = true;
    forced = Math.min(forced, index);
    inherited = Math.min(inherited, index);
    syncedSegment = 0;
    onDisk(
        "cannot truncate the Raft log",
        () -> {
          super.truncate(index);
          SegmentFiles.eraseAfterLastEntry(log.lastSegment());
        });
  }

  /** Deletes all entries, and continues with this index, which must be above the first one. */
  @Override
  public void reset(long index) {
    // Atomix deletes all segments only if the last one begins before the index.
    truncate(index - 1);
    cache.clear();
    onDisk("cannot reset the Raft log", () -> super.reset(index));
  }

  /**
   * Forces all that was written to the disk, unless it is there already. A failure stops this
   * member: the system drops what it could not write, and another attempt would seem to succeed.
   */
  @Override
  public void flush() {
    if (failed) {
      throw new StorageException("an earlier write to the Raft log failed");
    }
    if (unforced) {
      long began = System.nanoTime();
      onDisk(
          "cannot sync the Raft log to disk",
          () -> {
            super.flush();
            syncDirectory();
          });
      longestSync.accumulateAndGet(System.nanoTime() - began, Math::max);
      unforced = false;
    }
    forced = getLastIndex();
  }

  /** Without this, a power failure may lose a new segment with its entries, or undo a deletion. */
  private void syncDirectory() throws IOException {
    long segment = log.segmentOf(Long.MAX_VALUE);
    if (segment != syncedSegment) {
      SegmentFiles.syncDirectory(CachedLog.journal(log).directory().toPath());
      syncedSegment = segment;
    }
  }

  private interface DiskOperation {
    void run() throws IOException;
  }

  private void onDisk(String failure, DiskOperation operation) {
    try {
      operation.run();
    } catch (IOException | StorageException e) {
      if (!failed) {
        failed = true;
        onFailure.accept(failure + ": " + e.getMessage());
      }
      throw new StorageException(failure + ": " + e.getMessage(), e);
    }
  }

  /** Forces the entries up to this one to the disk, unless they are there already. */
  void force(long index) {
    if (index > forced) {
      flush();
    }
  }

  /**
   * Removes the entries that a failed disk may lack; none of them was acknowledged. The system may
   * still show them, and a reopened log would count them as stored. Call when this member takes no
   * part any more.
   */
  void dropUnforced() {
    if (failed) {
      truncate(Math.max(forced, inherited));
    }
  }

  private <R> R checked(Supplier<R> append) {
    if (disk.isFull()) {
      onFailure.accept(disk.message());
      throw new StorageException(disk.message());
    }
    unforced = true;
    try {
      return append.get();
    } catch (StorageException e) {
      if (e.getCause() instanceof IOException) {
        failed = true;
        onFailure.accept(
            "a Raft log entry was not written completely: " + e.getCause().getMessage());
      }
      throw e;
    }
  }

  /** The longest sync since the last call. Callable on any thread. */
  Duration takeLongestSync() {
    return Duration.ofNanos(longestSync.getAndSet(0));
  }
}
