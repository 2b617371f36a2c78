package io.meshd.daemon.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftError;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.protocol.CommandRequest;
import io.atomix.protocols.raft.protocol.CommandResponse;
import io.atomix.protocols.raft.protocol.ConfigureRequest;
import io.atomix.protocols.raft.protocol.ConfigureResponse;
import io.atomix.protocols.raft.protocol.InstallRequest;
import io.atomix.protocols.raft.protocol.InstallResponse;
import io.atomix.protocols.raft.protocol.JoinRequest;
import io.atomix.protocols.raft.protocol.JoinResponse;
import io.atomix.protocols.raft.protocol.LeaveRequest;
import io.atomix.protocols.raft.protocol.LeaveResponse;
import io.atomix.protocols.raft.protocol.PollRequest;
import io.atomix.protocols.raft.protocol.PollResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.atomix.protocols.raft.protocol.ReconfigureRequest;
import io.atomix.protocols.raft.protocol.ReconfigureResponse;
import io.atomix.protocols.raft.protocol.TransferResponse;
import io.atomix.protocols.raft.protocol.VoteRequest;
import io.atomix.protocols.raft.protocol.VoteResponse;
import io.atomix.protocols.raft.storage.log.entry.ConfigurationEntry;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Adds checks and disk writes around Atomix' handling of each request. A configuration is stored as
 * soon as it is known. A member that joins under a known name gets the log from the beginning,
 * because it may have lost its snapshot. {@link LeaderRequests} handles what a leader sends, {@link
 * Elections} decides about candidates, {@link RaftConfiguration} about members.
 *
 * <p>This file is long because it has a method for each request of Atomix' protocol.
 */
final class ServerRules {
  private final Elections elections;
  private final RaftConfiguration membership;
  private final RemovedMembers removedMembers;
  private final FollowerContact contact;
  private final PersistentVote persistentVote;
  private final DiskSpace disk;
  private volatile @Nullable LeaderRequests fromLeader;
  private volatile @Nullable SealedContext raft;
  private volatile @Nullable TimeLimit answerLimit;
  private volatile long firstLedIndex;
  private volatile long leaderCommit;
  private volatile boolean silent;

  /** The current change of the members, if this member leads. */
  private final AtomicReference<@Nullable Object> changing = new AtomicReference<>();

  ServerRules(
      Elections elections,
      RaftConfiguration membership,
      RemovedMembers removedMembers,
      FollowerContact contact,
      PersistentVote persistentVote,
      DiskSpace disk) {
    this.elections = elections;
    this.membership = membership;
    this.removedMembers = removedMembers;
    this.contact = contact;
    this.persistentVote = persistentVote;
    this.disk = disk;
  }

  /** Binds the rules to the server. Call before the server starts. */
  void bind(SealedContext context, LeaderRequests requests) {
    fromLeader = requests;
    raft = context;
    answerLimit = new TimeLimit(context.electionTimeout());
    context.addRoleChangeListener(
        role -> {
          elections.roleChanged();
          contact.reset();
          firstLedIndex = context.getLogWriter().getLastIndex();
          changing.set(null);
        });
  }

  /** Stops answering other members, as if this one were down. */
  void fallSilent() {
    silent = true;
  }

  /** Evaluates {@code refusal} on the Raft thread; if it is null, lets Atomix answer. */
  private <R> CompletableFuture<R> refuseOr(
      Function<RaftContext, @Nullable R> refusal, Supplier<CompletableFuture<R>> atomix) {
    RaftContext context = raft;
    if (context == null || !takesPart()) {
      return CompletableFuture.failedFuture(takesNoPart());
    }
    return CompletableFuture.supplyAsync(() -> refusal.apply(context), context.getThreadContext())
        .thenCompose(
            refused -> refused == null ? atomix.get() : CompletableFuture.completedFuture(refused));
  }

  private boolean takesPart() {
    return !silent && !removedMembers.isSelfRemoved();
  }

  private static ConnectException takesNoPart() {
    return new ConnectException("this manager has stopped participating in Raft");
  }

  private interface LeaderRequest<R> {
    R handle(LeaderRequests requests) throws IOException;
  }

  private <R> CompletableFuture<R> fromLeader(LeaderRequest<R> request) {
    LeaderRequests requests = fromLeader;
    SealedContext context = raft;
    if (context == null || requests == null || !takesPart()) {
      return CompletableFuture.failedFuture(takesNoPart());
    }
    CompletableFuture<R> response = new CompletableFuture<>();
    context
        .getThreadContext()
        .execute(
            () -> {
              try {
                if (!takesPart()) {
                  throw takesNoPart();
                }
                response.complete(request.handle(requests));
              } catch (IOException e) {
                response.completeExceptionally(e);
              } catch (RuntimeException e) {
                response.completeExceptionally(e);
                throw e;
              }
            });
    return response;
  }

  /** The commit index that a leader sent last, even with entries that were refused. */
  long leaderCommit() {
    return leaderCommit;
  }

  CompletableFuture<AppendResponse> append(AppendRequest request) {
    leaderCommit = request.commitIndex();
    if (!request.entries().isEmpty() && !disk.hasRoom()) {
      return CompletableFuture.failedFuture(new IOException(disk.message()));
    }
    return fromLeader(requests -> requests.append(request));
  }

  CompletableFuture<InstallResponse> install(InstallRequest request) {
    return fromLeader(requests -> requests.install(request));
  }

  CompletableFuture<ConfigureResponse> configure(ConfigureRequest request) {
    return fromLeader(requests -> requests.configure(request));
  }

  CompletableFuture<JoinResponse> join(
      JoinRequest request, Function<JoinRequest, CompletableFuture<JoinResponse>> atomix) {
    return exclusively(
        JoinResponse::builder,
        context -> {
          var member = context.getCluster().getMemberState(request.member().memberId());
          if (member != null) {
            member.setSnapshotIndex(0);
            member.setNextSnapshotIndex(0);
            member.setNextSnapshotOffset(0);
          }
          return membership.refusal(context, request);
        },
        () -> atomix.apply(request));
  }

  CompletableFuture<LeaveResponse> leave(
      LeaveRequest request, Function<LeaveRequest, CompletableFuture<LeaveResponse>> atomix) {
    return exclusively(
        LeaveResponse::builder,
        context -> membership.refusal(context, request),
        () -> atomix.apply(request));
  }

  CompletableFuture<ReconfigureResponse> reconfigure(
      ReconfigureRequest request,
      Function<ReconfigureRequest, CompletableFuture<ReconfigureResponse>> atomix) {
    return exclusively(
        ReconfigureResponse::builder,
        context -> {
          membership.promoting(context, request.member().memberId());
          return null;
        },
        () -> atomix.apply(request));
  }

  /**
   * Refuses a change of the members during another one. Atomix refuses it only once the first is in
   * the log; before that, the second change would start from the old members and undo the first. It
   * also does not wait for a change that an earlier leader began.
   */
  private <R extends RaftResponse> CompletableFuture<R> exclusively(
      Supplier<? extends RaftResponse.Builder<?, R>> busy,
      Function<RaftContext, @Nullable R> refusal,
      Supplier<CompletableFuture<R>> atomix) {
    Object own = new Object();
    return this.<R>refuseOr(
            context -> {
              R refused = refusal.apply(context);
              // A candidate may lead by the time that Atomix gets the request, which nothing
              // checked.
              boolean candidate = context.getRole() == RaftServer.Role.CANDIDATE;
              if (refused != null || (!candidate && context.getRole() != RaftServer.Role.LEADER)) {
                return refused;
              }
              if (!candidate
                  && context.getCluster().getConfiguration().index() <= context.getCommitIndex()
                  && changing.compareAndSet(null, own)) {
                return null;
              }
              RaftResponse.Builder<?, R> answer = busy.get();
              answer.withStatus(RaftResponse.Status.ERROR);
              return answer.build();
            },
            atomix)
        .whenComplete((_, _) -> changing.compareAndSet(own, null));
  }

  CompletableFuture<PollResponse> poll(
      PollRequest request, Function<PollRequest, CompletableFuture<PollResponse>> atomix) {
    return refuseOr(
        context -> {
          PollResponse refusal = elections.refusal(context, request);
          return refusal == null && context.getRole() == RaftServer.Role.PROMOTABLE
              ? new PromotedVoter(context).onPoll(request).join()
              : refusal;
        },
        () -> atomix.apply(request));
  }

  CompletableFuture<VoteResponse> vote(
      VoteRequest request,
      boolean handedOver,
      Function<VoteRequest, CompletableFuture<VoteResponse>> atomix) {
    return this.<VoteResponse>refuseOr(
            context -> {
              VoteResponse refusal = elections.refusal(context, request, handedOver);
              return refusal == null && context.getRole() == RaftServer.Role.PROMOTABLE
                  ? new PromotedVoter(context).onVote(request).join()
                  : refusal;
            },
            () -> atomix.apply(request))
        .thenCompose(response -> confirmVote(request, response));
  }

  /** Withholds Atomix' vote if this member has voted for another candidate in this term. */
  private CompletableFuture<VoteResponse> confirmVote(VoteRequest request, VoteResponse response) {
    if (!response.voted()) {
      return CompletableFuture.completedFuture(response);
    }
    return refuseOr(
        context ->
            mayVote(request.term(), request.candidate())
                ? response
                : VoteResponse.builder()
                    .withStatus(RaftResponse.Status.OK)
                    .withTerm(context.getTerm())
                    .withVoted(false)
                    .build(),
        () -> CompletableFuture.completedFuture(response));
  }

  private boolean mayVote(long term, MemberId candidate) {
    try {
      return persistentVote.vote(term, candidate.id());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Refuses commands until a new leader has applied the entries that it was elected with. Before
   * that it does not know which commands of a session are in the log, and might never answer.
   */
  CompletableFuture<CommandResponse> command(
      CommandRequest request, Function<CommandRequest, CompletableFuture<CommandResponse>> atomix) {
    RaftContext context = raft;
    if (context != null && context.isLeader() && context.getLastApplied() < firstLedIndex) {
      return CompletableFuture.completedFuture(
          CommandResponse.builder()
              .withStatus(RaftResponse.Status.ERROR)
              .withError(RaftError.Type.NO_LEADER)
              .build());
    }
    return ifDiskHasRoom(CommandResponse::builder, atomix).apply(request);
  }

  /**
   * Refuses for lack of disk space with NO_LEADER, so that the client repeats the request: after a
   * final refusal the session would wait for its number for ever. Every request of a session writes
   * to the log and so needs space.
   */
  <Q, R extends RaftResponse> Function<Q, CompletableFuture<R>> ifDiskHasRoom(
      Supplier<? extends RaftResponse.Builder<?, R>> builder,
      Function<Q, CompletableFuture<R>> atomix) {
    return request -> {
      RaftContext context = raft;
      if (context == null || !context.isLeader() || disk.hasRoom()) {
        return atomix.apply(request);
      }
      RaftResponse.Builder<?, R> refusal = builder.get();
      refusal.withStatus(RaftResponse.Status.ERROR);
      refusal.withError(RaftError.Type.NO_LEADER, disk.message());
      return CompletableFuture.completedFuture(refusal.build());
    };
  }

  /** Whether this member may become leader. */
  boolean mayLead() {
    return !silent && disk.hasRoom() && !removedMembers.isSelfRemoved() && !elections.abstains();
  }

  /** Learns from the answer to a poll whether this member was removed. */
  CompletableFuture<PollResponse> polled(CompletableFuture<PollResponse> answer) {
    return withTimeout(answer)
        .thenApply(
            response -> {
              if (response.status() == RaftResponse.Status.ERROR
                  && response.error() != null
                  && RemovedMembers.TAKEN_OUT.equals(response.error().message())) {
                removedMembers.markSelfRemoved();
              }
              return response;
            });
  }

  /** Whether this member may ask for votes in this term; if not, it becomes a follower again. */
  boolean mayAskForVotes(VoteRequest request) {
    RaftContext context = raft;
    if (context == null) {
      return false;
    }
    if (elections.failedBefore(request.term()) || !mayVote(request.term(), request.candidate())) {
      context
          .getThreadContext()
          .execute(
              () -> {
                if (context.getRole() == RaftServer.Role.CANDIDATE) {
                  context.transition(RaftServer.Role.FOLLOWER);
                }
              });
      return false;
    }
    return true;
  }

  void abstain(Duration time) {
    elections.abstain(time);
  }

  boolean takesOver() {
    return elections.takesOver();
  }

  CompletableFuture<TransferResponse> transferred(CompletableFuture<TransferResponse> answer) {
    return answer.thenApply(
        response -> {
          if (response.status() == RaftResponse.Status.OK) {
            elections.handedOver();
          }
          return response;
        });
  }

  /**
   * Whether these entries include a change of the members that this leader has not yet taken over,
   * which Atomix does in a later task. Members learn of a change from a configure request, not from
   * its entry, so one that acknowledged the entry first could be elected without knowing of it.
   */
  boolean isAheadOfConfiguration(AppendRequest request) {
    SealedContext context = raft;
    long index = request.prevLogIndex();
    for (RaftLogEntry entry : request.entries()) {
      index++;
      if (context != null
          && entry instanceof ConfigurationEntry
          && entry.term() == request.term()
          && index > context.getCluster().getConfiguration().index()) {
        return true;
      }
    }
    return false;
  }

  /**
   * Withholds the commit index from a member that does not have this leader's configuration yet. It
   * might take an abandoned removal for committed, and tell that member so.
   */
  AppendRequest withoutEarlyCommit(MemberId member, AppendRequest request) {
    SealedContext context = raft;
    var state = context == null ? null : context.getCluster().getMemberState(member);
    return state == null || state.getConfigTerm() >= request.term()
        ? request
        : new AppendRequest(
            request.term(),
            request.leader().id(),
            request.prevLogIndex(),
            request.prevLogTerm(),
            request.entries(),
            0);
  }

  /** Makes the leader write to its disk at the same time as the member that gets the entries. */
  void sent(AppendRequest request) {
    SealedContext context = raft;
    if (context != null && !request.entries().isEmpty()) {
      context.forceSoon();
    }
  }

  /**
   * Records that a member answered this leader. Never completes once the term is over: Atomix would
   * subtract the request from those of its next leadership, and then send that member nothing.
   */
  <R> CompletableFuture<R> answered(MemberId member, long term, CompletableFuture<R> answer) {
    CompletableFuture<R> inTerm = new CompletableFuture<>();
    var _ =
        withTimeout(answer)
            .whenComplete(
                (response, error) -> {
                  SealedContext context = raft;
                  if (context == null || context.getTerm() != term) {
                    return;
                  }
                  if (error == null) {
                    contact.answered(member);
                    inTerm.complete(response);
                  } else {
                    inTerm.completeExceptionally(error);
                  }
                });
    return inTerm;
  }

  /** Limits the wait to an election timeout: Atomix sends no other request before the answer. */
  <R> CompletableFuture<R> withTimeout(CompletableFuture<R> answer) {
    TimeLimit limit = answerLimit;
    return limit == null ? answer : limit.on(answer.copy());
  }

  /** Stores the configuration before it is sent to others. Runs on the Raft thread. */
  void configuring() {
    SealedContext context = raft;
    if (context != null) {
      context.getThreadContext().setAlone(false);
      membership.store(context);
    }
  }
}
