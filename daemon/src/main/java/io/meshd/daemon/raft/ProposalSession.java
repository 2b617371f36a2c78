package io.meshd.daemon.raft;

import io.atomix.cluster.MemberId;
import io.atomix.primitive.Recovery;
import io.atomix.primitive.operation.PrimitiveOperation;
import io.atomix.primitive.partition.PartitionId;
import io.atomix.primitive.service.ServiceConfig;
import io.atomix.primitive.session.SessionClient;
import io.atomix.protocols.raft.RaftClient;
import io.atomix.protocols.raft.ReadConsistency;
import io.atomix.protocols.raft.session.CommunicationStrategy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Proposes entries in a session with the leader. The session numbers them, so that each is applied
 * once. An entry without an answer is withdrawn, so that it is not applied after its proposer's
 * error.
 *
 * <p>Atomix measures the age of sessions by the leader's time of day. After that clock was set back
 * by more than the time-out of a session, every session expires after half a minute, even while it
 * is in use. So an entry that was not taken because its session had expired is proposed again in
 * the next session.
 */
final class ProposalSession {
  private final CallerContext context = new CallerContext();
  private final RaftClient client;
  private final SessionClient session;
  private final LeaderClient leaderClient;
  private final CommandSender commands;
  private final Duration limit;
  private final TimeLimit answerLimit;
  private final CompletableFuture<@Nullable Void> open = new CompletableFuture<>();

  ProposalSession(
      MemberId self,
      MachineType type,
      RaftMessages messages,
      LeaderClient leaderClient,
      Duration limit) {
    this.leaderClient = leaderClient;
    this.commands = new CommandSender(messages, leaderClient);
    this.limit = limit;
    this.answerLimit = new TimeLimit(limit);
    this.client =
        RaftClient.builder(List.of(self))
            .withClientId("meshd-" + self.id())
            .withPartitionId(PartitionId.from("meshd", 1))
            .withMemberId(self)
            .withProtocol(new ClientProtocol(messages, leaderClient, commands))
            .withThreadContextFactory(() -> context)
            .build();
    // No retries above the session: with a new number the entry might be applied twice.
    this.session =
        client
            .sessionBuilder(MachineType.NAME, type, new ServiceConfig())
            .withReadConsistency(ReadConsistency.LINEARIZABLE)
            .withCommunicationStrategy(CommunicationStrategy.LEADER)
            .withRecoveryStrategy(Recovery.RECOVER)
            .withMinTimeout(Duration.ofMillis(500))
            .withMaxTimeout(Duration.ofSeconds(15))
            .withMaxRetries(0)
            .build();
  }

  /** Completes when a leader has opened the session. */
  CompletableFuture<SessionClient> connect() {
    return client
        .connect()
        .thenCompose(_ -> session.connect())
        .whenComplete(
            (_, error) -> {
              if (error == null) {
                open.complete(null);
              } else {
                open.completeExceptionally(error);
              }
            });
  }

  /**
   * Completes with the machine's answer, or exceptionally as {@link ReplicatedLog#propose} says.
   * The session gets the entry only once a leader is known, because it would keep it.
   */
  CompletableFuture<byte[]> propose(byte[] entry) {
    return propose(entry, System.nanoTime() + limit.toNanos());
  }

  /** {@code deadline}: until when the entry may be proposed again after the loss of a session. */
  private CompletableFuture<byte[]> propose(byte[] entry, long deadline) {
    Proposal proposal = new Proposal();
    CompletableFuture<byte[]> applied =
        leaderClient.await(limit).thenCompose(_ -> open).thenCompose(_ -> execute(entry, proposal));
    return answerLimit
        .on(applied.copy())
        .exceptionallyCompose(
            error ->
                proposal
                    .withdraw()
                    .thenCompose(
                        outcome ->
                            switch (outcome) {
                              case ANSWERED ->
                                  answerLimit
                                      .on(applied.copy())
                                      .exceptionallyCompose(
                                          late -> CompletableFuture.failedFuture(unknown(late)));
                              case NOT_TAKEN -> afterRefusal(entry, deadline, proposal, error);
                              case UNKNOWN -> CompletableFuture.failedFuture(unknown(error));
                            }));
  }

  /**
   * Proposes an entry again if it was not taken because its session had expired; otherwise fails.
   */
  private CompletableFuture<byte[]> afterRefusal(
      byte[] entry, long deadline, Proposal proposal, Throwable error) {
    return proposal.hasOnlyLostSession() && System.nanoTime() - deadline < 0
        ? CompletableFuture.<@Nullable Void>completedFuture(null)
            .thenComposeAsync(_ -> propose(entry, deadline), LeaderClient.LATER)
        : CompletableFuture.failedFuture(notTaken(error));
  }

  private CompletableFuture<byte[]> execute(byte[] entry, Proposal proposal) {
    if (proposal.isWithdrawn()) {
      return CompletableFuture.failedFuture(new IllegalStateException("withdrawn"));
    }
    // A copy, because the command sender finds the proposal by the identity of its array.
    byte[] own = entry.clone();
    commands.expect(own, proposal);
    return session
        .execute(PrimitiveOperation.operation(MachineService.APPLY, own))
        .whenComplete((_, _) -> commands.forget(own));
  }

  private RuntimeException notTaken(Throwable error) {
    String refusal = leaderClient.lastRefusal();
    return refusal == null
        ? new ReplicatedLog.NoLeaderException("no leader accepted the entry: " + error)
        : new ReplicatedLog.RefusedException(refusal);
  }

  private static RuntimeException unknown(Throwable error) {
    return new ReplicatedLog.UnknownOutcomeException("no response from a leader: " + error);
  }

  CompletableFuture<Void> closeSession() {
    return session.close();
  }

  CompletableFuture<Void> closeClient() {
    CompletableFuture<Void> closed = client.close();
    context.close();
    return closed;
  }
}
