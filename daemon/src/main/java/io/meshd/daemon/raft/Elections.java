package io.meshd.daemon.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftError;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.PollRequest;
import io.atomix.protocols.raft.protocol.PollResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.atomix.protocols.raft.protocol.VoteRequest;
import io.atomix.protocols.raft.protocol.VoteResponse;
import io.atomix.protocols.raft.storage.snapshot.Snapshot;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Refuses candidates that must not become leader, before Atomix decides. Runs on the Raft thread.
 *
 * <p>Atomix polls before it votes (Raft thesis 9.6), but its followers accept a poll even while
 * they hear a leader, and accept removed members. So a member that was removed, or that cannot
 * receive, could unseat a leader that all others hear. This class refuses a candidate while the
 * leader is heard (4.2.3), unless the leader has handed over, and always if it is not in the
 * configuration. A candidate that was not elected becomes a follower and must poll again, so that
 * an isolated member does not raise its term.
 */
final class Elections {
  private static final long HANDOVER_NANOS = Duration.ofSeconds(2).toNanos();

  private final Duration quiet;
  private final FollowerContact contact;
  private final RemovedMembers removedMembers;
  private final PersistentVote persistentVote;
  private long lastHeard = System.nanoTime() - Duration.ofHours(1).toNanos();
  private long handedOver = lastHeard;
  private long candidacyTerm;
  private volatile long abstainsUntil = System.nanoTime();

  /**
   * {@code quiet}: silence of the leader after which another may be elected. It is shorter than the
   * election timeout, so that the first candidate finds the others ready to vote.
   */
  Elections(
      Duration quiet,
      FollowerContact contact,
      RemovedMembers removedMembers,
      PersistentVote persistentVote) {
    this.persistentVote = persistentVote;
    this.quiet = quiet;
    this.contact = contact;
    this.removedMembers = removedMembers;
  }

  /** Records a message from a leader of the current term. */
  void leaderHeard() {
    lastHeard = System.nanoTime();
  }

  boolean heardWithin(Duration time) {
    return System.nanoTime() - lastHeard <= time.toNanos();
  }

  /** Neither votes nor asks for votes during this time from now on. */
  void abstain(Duration time) {
    abstainsUntil = System.nanoTime() + time.toNanos();
  }

  boolean abstains() {
    return System.nanoTime() - abstainsUntil < 0;
  }

  /** Records that the leader hands over to this member. */
  void handedOver() {
    handedOver = System.nanoTime();
  }

  boolean takesOver() {
    return System.nanoTime() - handedOver <= HANDOVER_NANOS;
  }

  /** Forgets the last candidacy when the role changes. */
  void roleChanged() {
    candidacyTerm = 0;
  }

  /** Whether this candidate already asked for votes in an earlier term and was not elected. */
  boolean failedBefore(long term) {
    if (candidacyTerm == 0) {
      candidacyTerm = term;
    }
    return term > candidacyTerm;
  }

  /** Refuses a poll, or returns null to let Atomix answer. */
  @Nullable PollResponse refusal(RaftContext raft, PollRequest request) {
    if (removedMembers.isRemoved(request.candidate().id())) {
      return PollResponse.builder()
          .withStatus(RaftResponse.Status.ERROR)
          .withError(RaftError.Type.ILLEGAL_MEMBER_STATE, RemovedMembers.TAKEN_OUT)
          .build();
    }
    // A leader lets Atomix refuse, and learns from the poll that the other member is reachable.
    if (!isMember(raft, request.candidate())
        || abstains()
        || isBehindSnapshot(raft, request.lastLogIndex(), request.lastLogTerm())
        || (raft.getRole() != RaftServer.Role.LEADER && heardWithin(quiet))) {
      return PollResponse.builder()
          .withStatus(RaftResponse.Status.OK)
          .withTerm(raft.getTerm())
          .withAccepted(false)
          .build();
    }
    return null;
  }

  /** Refuses a vote, or returns null. {@code handedOver}: the leader chose this candidate. */
  @Nullable VoteResponse refusal(RaftContext raft, VoteRequest request, boolean handedOver) {
    boolean hasLeader =
        raft.getRole() == RaftServer.Role.LEADER
            ? contact.majorityWithin(raft, quiet)
            : heardWithin(quiet);
    if (isMember(raft, request.candidate())
        && !isBehindSnapshot(raft, request.lastLogIndex(), request.lastLogTerm())
        && (handedOver || (!hasLeader && !abstains()))) {
      return null;
    }
    return VoteResponse.builder()
        .withStatus(RaftResponse.Status.OK)
        .withTerm(raft.getTerm())
        .withVoted(false)
        .build();
  }

  /**
   * Whether a candidate is in the configuration, with or without a vote. This member may not know
   * yet that the candidate got its vote, and without this member's vote there might be no leader.
   */
  private static boolean isMember(RaftContext raft, MemberId member) {
    return raft.getCluster().getMember(member) != null;
  }

  /**
   * Whether a candidate lacks entries of this member's snapshot. Atomix compares only the logs, and
   * accepts every candidate if this one is empty, as after a crash in {@link FollowerLog}.
   */
  private boolean isBehindSnapshot(RaftContext raft, long lastIndex, long lastTerm) {
    Snapshot snapshot = raft.getSnapshotStore().getCurrentSnapshot();
    return snapshot != null
        && (lastIndex < snapshot.index()
            || (raft.getLogWriter().getLastEntry() == null && lastTerm < persistentVote.term()));
  }
}
