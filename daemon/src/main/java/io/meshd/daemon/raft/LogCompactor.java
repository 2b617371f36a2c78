package io.meshd.daemon.raft;

import com.google.common.util.concurrent.Uninterruptibles;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.meshd.dataplane.sys.ThreadShortage;
import io.meshd.dataplane.sys.thread.Failures;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the beginning of the log by a snapshot. Atomix' own compaction is off: it builds the
 * snapshot in memory, applies no entry meanwhile, and follows a fixed timer whatever the size.
 *
 * <p>A snapshot is due when whole segments are applied, and they have an eighth of the last
 * snapshot's size or {@value #MAX_ENTRIES} entries have passed. That bounds the heap, of which each
 * segment takes twice the largest entry, and the time that a restart needs to apply the log.
 *
 * <ol>
 *   <li>The state machine's thread captures the state ({@link CapturedSnapshot}).
 *   <li>A thread of its own writes it to a draft.
 *   <li>The Raft thread completes the draft and deletes the segments. A leader first waits for
 *       members that answer and are behind the draft, because they would otherwise have to receive
 *       the whole snapshot, or begin their transfer again.
 * </ol>
 */
final class LogCompactor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LogCompactor.class);
  private static final int SNAPSHOT_PER_LOG = 8;
  private static final int MAX_ENTRIES = 10_000;

  /** The pause after a snapshot, in multiples of the time that it took to write. */
  private static final int PAUSE_FACTOR = 4;

  /** Segments from which there is no pause. */
  private static final int URGENT_SEGMENTS = 32;

  /** Segments after a draft from which no member is waited for. */
  private static final int MAX_SEGMENTS_WAITED = 48;

  private static final Duration RETRY = Duration.ofSeconds(10);

  private final SealedContext raft;
  private final MachineService machine;
  private final FollowerContact contact;
  private final DiskSpace disk;

  // All guarded by this.
  private boolean running;
  private boolean closed;

  /** Null once it has written, because an ended thread keeps its task, and so the old state. */
  private @Nullable Thread writer;

  private SealedSnapshots.@Nullable Draft written;
  private long pausedUntil = System.nanoTime();
  private long retryAt = pausedUntil;

  LogCompactor(
      SealedContext raft, MachineService machine, FollowerContact contact, DiskSpace disk) {
    this.raft = raft;
    this.machine = machine;
    this.contact = contact;
    this.disk = disk;
  }

  /** Takes the next step, if one is due. Called on the Raft thread at every heartbeat. */
  synchronized void check() {
    SealedSnapshots.Draft draft = written;
    if (draft != null) {
      if (mayComplete(draft.file().index())) {
        complete(draft);
      }
    } else if (!running && !closed && isDue()) {
      running = true;
      raft.getServiceManager().executor().execute(this::capture);
    }
  }

  private boolean isDue() {
    long applied = raft.getLastApplied();
    int segments = raft.getLog().segmentsBefore(applied);
    long now = System.nanoTime();
    if (segments == 0
        || now - retryAt < 0
        || (now - pausedUntil < 0 && segments < URGENT_SEGMENTS)) {
      return false;
    }
    SealedSnapshots snapshots = raft.getSnapshotStore();
    long logBytes = (long) segments * raft.getStorage().maxLogSegmentSize();
    return logBytes >= snapshots.bytes() / SNAPSHOT_PER_LOG
        || applied - snapshots.index() >= MAX_ENTRIES;
  }

  private void capture() {
    try {
      start(CapturedSnapshot.of(raft, machine));
    } catch (RuntimeException | Error e) {
      failed(e);
    }
  }

  private synchronized void start(@Nullable CapturedSnapshot snapshot) {
    if (snapshot == null || closed) {
      running = false;
    } else {
      ThreadShortage.runEventually(this::startWriter, () -> write(snapshot));
    }
  }

  private synchronized void startWriter(Runnable work) {
    if (!closed) {
      writer = Thread.ofPlatform().daemon().name("raft-snapshot").start(work);
    }
  }

  private void write(CapturedSnapshot snapshot) {
    long began = System.nanoTime();
    SealedSnapshots.Draft draft = null;
    try {
      draft = raft.getSnapshotStore().draft("own", snapshot.index(), System.currentTimeMillis());
      snapshot.writeTo(draft.file(), disk);
      wrote(draft, System.nanoTime() - began);
    } catch (IOException | RuntimeException | Error e) {
      if (draft != null) {
        draft.close();
      }
      failed(e);
    }
  }

  private synchronized void wrote(SealedSnapshots.Draft draft, long nanos) {
    LOG.debug("wrote a snapshot of {} bytes in {} ms", draft.file().length(), nanos / 1_000_000);
    writer = null;
    written = draft;
    pausedUntil = System.nanoTime() + PAUSE_FACTOR * nanos;
  }

  private synchronized void failed(Throwable e) {
    writer = null;
    running = false;
    retryAt = System.nanoTime() + RETRY.toNanos();
    if (!closed) {
      Failures.record("the snapshot of the Raft log", e);
    }
  }

  private boolean mayComplete(long index) {
    // Atomix restores the current snapshot before it applies the entry that follows it.
    if (closed || raft.getLastApplied() <= index) {
      return false;
    }
    CachedLog log = raft.getLog();
    return raft.getRole() != RaftServer.Role.LEADER
        || log.segmentsBefore(Long.MAX_VALUE) - log.segmentsBefore(index) >= MAX_SEGMENTS_WAITED
        || raft.getCluster().getRemoteMemberStates().stream()
            .noneMatch(member -> member.getMatchIndex() <= index && answers(member));
  }

  private boolean answers(RaftMemberContext member) {
    return contact.within(member.getMember().memberId(), raft.electionTimeout().multipliedBy(2));
  }

  private void complete(SealedSnapshots.Draft draft) {
    written = null;
    running = false;
    try (draft) {
      draft.complete();
      raft.getLog().compact(draft.file().index());
    } catch (IOException e) {
      failed(e);
    }
  }

  /** Returns when no file is being written. */
  @Override
  public void close() {
    Thread writing;
    synchronized (this) {
      closed = true;
      writing = writer;
    }
    if (writing != null) {
      writing.interrupt();
      Uninterruptibles.joinUninterruptibly(writing);
    }
    synchronized (this) {
      if (written != null) {
        written.close();
        written = null;
      }
    }
  }
}
