package io.meshd.daemon.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftError;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.DefaultRaftMember;
import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.protocols.raft.protocol.LeaveRequest;
import io.atomix.protocols.raft.protocol.LeaveResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** Asks the leader to remove a member or to hand over its leadership. */
final class ConfigurationChanges {
  private static final Duration LIMIT = Duration.ofSeconds(10);
  private static final String STEP_DOWN = "stepDown";
  private static final String TAKE_OVER = "takeOver";
  private static final String TAKEN_OUT = "takenOut";

  private final SealedContext raft;
  private final RaftMessages messages;
  private final LeaderClient leaderClient;
  private final FollowerContact contact;
  private final RemovedMembers removedMembers;
  private final DiskSpace disk;

  ConfigurationChanges(
      SealedContext raft,
      RaftMessages messages,
      LeaderClient leaderClient,
      FollowerContact contact,
      RemovedMembers removedMembers,
      DiskSpace disk) {
    this.raft = raft;
    this.messages = messages;
    this.leaderClient = leaderClient;
    this.contact = contact;
    this.removedMembers = removedMembers;
    this.disk = disk;
  }

  void serve() {
    messages.serveBytes(STEP_DOWN, _ -> stepDown().thenApply(_ -> new byte[0]));
    messages.serveBytes(
        TAKE_OVER,
        _ ->
            disk.hasRoom()
                ? takeOver().thenApply(_ -> new byte[0])
                : CompletableFuture.failedFuture(new IOException(disk.message())));
    messages.serveBytes(
        TAKEN_OUT,
        _ -> {
          removedMembers.markSelfRemoved();
          return CompletableFuture.completedFuture(new byte[0]);
        });
  }

  /** Atomix fails if this member wins an election at this moment: it then asks itself to yield. */
  private CompletableFuture<Void> takeOver() {
    return raft.anoint()
        .exceptionallyCompose(
            error ->
                raft.isLeader()
                    ? CompletableFuture.completedFuture(null)
                    : CompletableFuture.failedFuture(error));
  }

  CompletableFuture<Void> remove(String member) {
    MemberId leaving = MemberId.from(member);
    LeaveRequest request =
        LeaveRequest.builder()
            .withMember(new DefaultRaftMember(leaving, RaftMember.Type.ACTIVE, Instant.now()))
            .build();
    Predicate<LeaveResponse> isFinal =
        response ->
            response.status() == RaftResponse.Status.OK
                || (response.error() != null
                    && response.error().type() == RaftError.Type.CONFIGURATION_ERROR);
    return leaderClient
        .ask(
            leader ->
                leader.equals(leaving)
                    ? messages
                        .bytes(leader, STEP_DOWN, new byte[0])
                        .thenCompose(
                            _ -> CompletableFuture.failedFuture(new IllegalStateException("again")))
                    : messages.<LeaveRequest, LeaveResponse>request(leader, "leave", request),
            isFinal,
            System.nanoTime() + LIMIT.toNanos())
        .handle(
            (response, error) -> {
              if (error != null || response.status() != RaftResponse.Status.OK) {
                throw error == null && isFinal.test(response)
                    ? new ReplicatedLog.RefusedException(response.error().message())
                    : new ReplicatedLog.NoLeaderException(
                        "the removal was not confirmed by a quorum of managers");
              }
              messages.sendBytes(leaving, TAKEN_OUT, new byte[0]);
              return null;
            });
  }

  /**
   * Hands leadership to the reachable member with the most complete log and the latest response.
   */
  CompletableFuture<Void> stepDown() {
    return CompletableFuture.supplyAsync(this::successor, raft.getThreadContext())
        .thenCompose(
            next ->
                next.equals(raft.getCluster().getMember().memberId())
                    ? CompletableFuture.completedFuture(null)
                    : messages
                        .bytes(next, TAKE_OVER, new byte[0])
                        .<Void>thenApply(_ -> null)
                        .orTimeout(LIMIT.toMillis(), TimeUnit.MILLISECONDS));
  }

  private MemberId successor() {
    MemberId self = raft.getCluster().getMember().memberId();
    if (raft.getRole() != RaftServer.Role.LEADER) {
      return self;
    }
    return raft.getCluster().getActiveMemberStates().stream()
        .filter(member -> contact.within(member.getMember().memberId(), raft.electionTimeout()))
        .max(
            Comparator.comparingLong(RaftMemberContext::getMatchIndex)
                .thenComparingLong(RaftMemberContext::getResponseTime))
        .map(member -> member.getMember().memberId())
        .orElseThrow(
            () -> new ReplicatedLog.RefusedException("no other manager can take over leadership"));
  }
}
