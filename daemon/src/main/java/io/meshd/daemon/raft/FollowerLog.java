package io.meshd.daemon.raft;

import io.atomix.protocols.raft.impl.RaftServiceManager;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.atomix.protocols.raft.storage.log.RaftLogReader;
import io.atomix.protocols.raft.storage.log.RaftLogWriter;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.storage.journal.Indexed;
import java.io.IOException;
import java.lang.reflect.Field;

/**
 * Adds the current leader's entries to this member's log (Raft paper, figure 2, AppendEntries).
 * Runs on the Raft thread.
 *
 * <p>A leader whose log begins after a snapshot does not know the term of the entry before, and
 * sends 0. Atomix' follower then compares nothing: on a heartbeat it commits its own stale entries,
 * and on entries it deletes those that it has acknowledged. Here the logs match at the previous
 * index if
 *
 * <ul>
 *   <li>that entry is committed here or compacted, as every leader has the committed entries;
 *   <li>it has the term that the leader sent; or
 *   <li>the leader sent no term, and its first entry is here with the same term.
 * </ul>
 *
 * A log that does not match is discarded only if this member's snapshot reaches the leader's
 * entries. Success is reported when the entries are on disk.
 */
final class FollowerLog {
  private static final Field LAST_ENQUEUED =
      AtomixInternals.field(RaftServiceManager.class, "lastEnqueued");

  private final SealedContext raft;
  private final PersistentVote persistentVote;
  private final RaftLogWriter writer;
  private final RaftLogReader reader;

  /** The index up to which this log was known to be committed before it was opened. */
  private final long storedCommit;

  /** {@code applied}: the index of the {@link AcknowledgedMark}. */
  FollowerLog(SealedContext raft, PersistentVote persistentVote, long applied) {
    // A log may have stale entries below a leader's snapshot, until a later entry is applied.
    this.storedCommit = applied > raft.getSnapshotStore().index() ? applied : 0;
    this.raft = raft;
    this.persistentVote = persistentVote;
    this.writer = raft.getLogWriter();
    this.reader = raft.getLog().openReader(1, RaftLogReader.Mode.ALL);
  }

  AppendResponse append(AppendRequest request) throws IOException {
    long previous = request.prevLogIndex();
    requireAgreement(previous, request.prevLogTerm());
    long settled = Math.max(raft.getCommitIndex(), raft.getLog().firstIndex() - 1);
    if (previous > settled && !matches(request)) {
      if (request.prevLogTerm() != 0) {
        return response(false, Math.min(previous - 1, writer.getLastIndex()));
      }
      if (request.entries().isEmpty() || raft.getSnapshotStore().index() < previous) {
        return response(false, settled);
      }
      discardLog(request);
    }

    long index = previous;
    for (RaftLogEntry entry : request.entries()) {
      index++;
      requireAgreement(index, entry.term());
      if (index > settled && !has(index, entry.term())) {
        if (index <= writer.getLastIndex()) {
          writer.truncate(index - 1);
        }
        writer.append(entry);
      }
    }
    reader.close();
    acknowledge(index);
    commit(request, Math.min(request.commitIndex(), index));
    return response(true, index);
  }

  private boolean matches(AppendRequest request) {
    if (request.prevLogTerm() != 0) {
      return has(request.prevLogIndex(), request.prevLogTerm());
    }
    return !request.entries().isEmpty()
        && has(request.prevLogIndex() + 1, request.entries().getFirst().term());
  }

  /** Fails if the leader has another entry than the one that is committed here. */
  private void requireAgreement(long index, long term) {
    if (term != 0
        && index >= raft.getLog().firstIndex()
        && index <= Math.max(raft.getCommitIndex(), storedCommit)
        && !has(index, term)) {
      throw new ReplicatedLog.HaltException(
          "the leader's log differs from committed entry "
              + index
              + ": a quorum of the managers has lost data. To keep this manager's data, stop the others, restart it and run `meshctl swarm init --force-new-cluster`; to discard it, stop meshd and delete its directory raft");
    }
  }

  private boolean has(long index, long term) {
    if (index >= writer.getLastIndex()) {
      return index == writer.getLastIndex() && writer.getLastEntry().entry().term() == term;
    }
    reader.reset(index);
    return reader.next().entry().term() == term;
  }

  private void discardLog(AppendRequest request) throws IOException {
    long previous = request.prevLogIndex();
    // A crash may leave the log empty. Elections then compares candidates with this term.
    persistentVote.acknowledge(previous, request.entries().getFirst().term());
    persistentVote.force();
    writer.reset(previous + 1);
    // Atomix would queue a task for each index since the beginning of the cluster.
    AtomixInternals.set(LAST_ENQUEUED, raft.getServiceManager(), previous);
  }

  /** Also for a heartbeat: the leader counts the entries that it confirms as stored. */
  private void acknowledge(long index) throws IOException {
    writer.flush();
    Indexed<RaftLogEntry> last = writer.getLastEntry();
    if (last != null && last.index() == index) {
      persistentVote.acknowledge(index, last.entry().term());
    }
  }

  private void commit(AppendRequest request, long index) {
    raft.setFirstCommitIndex(request.commitIndex());
    if (raft.setCommitIndex(index) < index) {
      raft.getServiceManager().applyAll(index);
    }
  }

  /** {@code lastIndex}: the entry after which the leader shall continue. */
  private AppendResponse response(boolean succeeded, long lastIndex) {
    return AppendResponse.builder()
        .withStatus(RaftResponse.Status.OK)
        .withTerm(raft.getTerm())
        .withSucceeded(succeeded)
        .withLastLogIndex(lastIndex)
        .build();
  }
}
