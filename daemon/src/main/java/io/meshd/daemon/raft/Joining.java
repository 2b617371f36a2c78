package io.meshd.daemon.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftError;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.DefaultRaftMember;
import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.protocols.raft.protocol.ConfigurationResponse;
import io.atomix.protocols.raft.protocol.JoinRequest;
import io.atomix.protocols.raft.protocol.JoinResponse;
import io.atomix.protocols.raft.protocol.LeaveRequest;
import io.atomix.protocols.raft.protocol.LeaveResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.atomix.protocols.raft.protocol.ReconfigureRequest;
import io.atomix.protocols.raft.protocol.ReconfigureResponse;
import io.atomix.protocols.raft.storage.system.Configuration;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Adds this member to the log of others. It joins without a vote, receives the log (or a snapshot
 * and the entries after it), and gets its vote once it has caught up. So the majority never depends
 * on a member that lacks the log.
 */
final class Joining {
  private static final long PAUSE_MILLIS = 50;

  /** Election timeouts within which the leader contacts a member that it has accepted. */
  private static final int CONTACT_TIMEOUTS = 3;

  /** Pauses after which a member without a leader joins again. */
  private static final int CONTACT_PAUSES = 20;

  private final SealedContext raft;
  private final RaftMessages messages;
  private final LeaderClient leaderClient;
  private final RemovedMembers removedMembers;
  private final Supplier<CompletableFuture<Void>> catchUp;
  private final DefaultRaftMember self;

  Joining(
      SealedContext raft,
      RaftMessages messages,
      LeaderClient leaderClient,
      RemovedMembers removedMembers,
      Supplier<CompletableFuture<Void>> catchUp) {
    this.raft = raft;
    this.messages = messages;
    this.leaderClient = leaderClient;
    this.removedMembers = removedMembers;
    this.catchUp = catchUp;
    this.self = (DefaultRaftMember) raft.getCluster().getMember();
  }

  /**
   * Returns when this member has the others' log, still without a vote.
   *
   * @throws IOException after the time limit; the caller then withdraws the member
   */
  void receiveLog(List<String> others, Duration limit) throws IOException {
    long deadline = System.nanoTime() + limit.toNanos();
    run(() -> prepare(others));
    JoinResponse joined = null;
    for (int i = 0; joined == null; i++) {
      requireTime(deadline, "no Raft leader responded");
      joined = tryToJoin(MemberId.from(others.get(i % others.size())));
    }
    configure(joined);
    awaitLeader();
    catchUp(deadline);
  }

  /** Finds out early that connections to this node are blocked: those from here work. */
  private void awaitLeader() throws IOException {
    long deadline =
        System.nanoTime() + raft.electionTimeout().multipliedBy(CONTACT_TIMEOUTS).toNanos();
    while (leaderClient.leader() == null) {
      requireTime(
          deadline,
          "the managers cannot connect to this node; its control port (TCP 2377) must be open to"
              + " them");
      pause();
    }
  }

  /** Asks for this member's vote until it has one, was removed, or {@code ended}. */
  void awaitVote(BooleanSupplier ended) {
    while (self.getType() != RaftMember.Type.ACTIVE && !ended.getAsBoolean()) {
      try {
        promote();
      } catch (IOException _) {
        pause();
      }
    }
  }

  /** Removes this member again. Asks all others, because the leader may not have reached it. */
  void withdraw(List<String> others, Duration limit) {
    long deadline = System.nanoTime() + limit.toNanos();
    LeaveRequest request =
        LeaveRequest.builder()
            .withMember(
                new DefaultRaftMember(self.memberId(), RaftMember.Type.PROMOTABLE, Instant.now()))
            .build();
    for (int i = 0; System.nanoTime() - deadline < 0; i++) {
      MemberId through = MemberId.from(others.get(i % others.size()));
      LeaveResponse response =
          answer(messages.<LeaveRequest, LeaveResponse>request(through, "leave", request));
      if (response != null && response.status() == RaftResponse.Status.OK) {
        return;
      }
      pause();
    }
  }

  /** Sets the first configuration, unless an earlier attempt left one, which may include a vote. */
  private void prepare(List<String> others) {
    Configuration known = raft.getCluster().getConfiguration();
    if (known != null && known.index() > 0) {
      return;
    }
    Instant now = Instant.now();
    self.update(RaftMember.Type.PROMOTABLE, now);
    raft.getCluster()
        .configure(
            new Configuration(
                0,
                0,
                now.toEpochMilli(),
                others.stream()
                    .map(MemberId::from)
                    .map(id -> new DefaultRaftMember(id, RaftMember.Type.ACTIVE, now))
                    .collect(Collectors.toList())));
    raft.transition(RaftMember.Type.PROMOTABLE);
  }

  private @Nullable JoinResponse tryToJoin(MemberId through) {
    JoinRequest request =
        JoinRequest.builder()
            .withMember(
                new DefaultRaftMember(self.memberId(), RaftMember.Type.PROMOTABLE, Instant.now()))
            .build();
    JoinResponse response =
        answer(messages.<JoinRequest, JoinResponse>request(through, "join", request));
    if (response != null && response.status() == RaftResponse.Status.OK) {
      return response;
    }
    pause();
    return null;
  }

  private void promote() throws IOException {
    MemberId leader = leaderClient.leader();
    Configuration known = raft.getCluster().getConfiguration();
    if (leader == null) {
      awaitContact();
      return;
    }
    ReconfigureResponse response = promote(leader, known.index(), known.term());
    if (response != null
        && response.error() != null
        && response.error().type() == RaftError.Type.CONFIGURATION_ERROR) {
      // A member that learned the configuration from a later leader has that leader's term for it.
      // The current leader's answer to a join request has the term that it expects.
      JoinResponse current = tryToJoin(leader);
      response = current == null ? null : promote(leader, current.index(), current.term());
    }
    if (response != null && response.status() == RaftResponse.Status.OK) {
      configure(response);
    } else if (response == null || response.error() == null) {
      pause();
    } else if (response.error().type() == RaftError.Type.UNKNOWN_SESSION) {
      removedMembers.markSelfRemoved();
    } else {
      pause();
    }
  }

  /**
   * Waits a second for a leader, then joins again: if this member was removed while it was away, no
   * leader contacts it, and only a candidate would be told.
   */
  private void awaitContact() {
    for (int i = 0; i < CONTACT_PAUSES; i++) {
      pause();
      if (leaderClient.leader() != null) {
        return;
      }
    }
    List<RaftMemberContext> others = raft.getCluster().getRemoteMemberStates();
    int any = ThreadLocalRandom.current().nextInt(others.size());
    var _ = tryToJoin(others.get(any).getMember().memberId());
  }

  private @Nullable ReconfigureResponse promote(MemberId leader, long index, long term) {
    return answer(
        messages.<ReconfigureRequest, ReconfigureResponse>request(
            leader,
            "reconfigure",
            ReconfigureRequest.builder()
                .withIndex(index)
                .withTerm(term)
                .withMember(
                    new DefaultRaftMember(self.memberId(), RaftMember.Type.ACTIVE, Instant.now()))
                .build()));
  }

  private void configure(ConfigurationResponse response) throws IOException {
    Configuration configuration =
        new Configuration(
            response.index(), response.term(), response.timestamp(), response.members());
    run(() -> raft.getCluster().configure(configuration).commit());
  }

  private void catchUp(long deadline) throws IOException {
    while (true) {
      requireTime(deadline, "the Raft log was not received in time");
      try {
        catchUp.get().get();
        return;
      } catch (ExecutionException _) {
        pause();
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private void run(Runnable task) throws IOException {
    try {
      CompletableFuture.runAsync(task, raft.getThreadContext()).join();
    } catch (CompletionException e) {
      throw new IOException("the Raft server did not accept the configuration", e);
    }
  }

  /** Waits for an answer; null if there is none. */
  private static <R> @Nullable R answer(CompletableFuture<R> asked) {
    try {
      return asked.orTimeout(5, TimeUnit.SECONDS).join();
    } catch (CompletionException _) {
      return null;
    }
  }

  private static void requireTime(long deadline, String failure) throws IOException {
    if (System.nanoTime() - deadline > 0 || Thread.currentThread().isInterrupted()) {
      throw new IOException("this manager could not join: " + failure);
    }
  }

  private static void pause() {
    try {
      Thread.sleep(PAUSE_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
