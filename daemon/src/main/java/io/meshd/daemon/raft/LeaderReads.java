package io.meshd.daemon.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftServer;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Determines the index that a linearizable read must wait for (ReadIndex, Raft thesis 6.4). The
 * leader takes its commit index, which covers everything acknowledged so far, and asks all voting
 * members for their term. It answers once a majority has no newer term, which proves that no other
 * member led at the time of the request. Requests that arrive meanwhile wait for another round.
 *
 * <p>A new leader does not know yet which entries of earlier leaders are committed. Until all of
 * them are, it takes the index of the last one.
 *
 * <p>Reads do not use the Raft thread, which may be writing to the disk.
 *
 * <p>Atomix' own linearizable query is not used: it may answer before the leader has committed an
 * entry of its term, and relies on the time of day.
 */
final class LeaderReads {
  static final String INDEX = "readIndex";
  static final String TERM = "term";

  private final SealedContext raft;
  private final RaftMessages messages;
  private final TimeLimit limit;

  /** Null while this member does not lead. */
  private volatile @Nullable Lead lead;

  // Guarded by this.
  private List<CompletableFuture<Long>> waiting = new ArrayList<>();
  private boolean asking;

  /** {@code inherited}: the last entry of the log when this member became leader. */
  private record Lead(long term, long inherited) {}

  /** {@code limit}: time limit of one round. */
  LeaderReads(SealedContext raft, RaftMessages messages, Duration limit) {
    this.raft = raft;
    this.messages = messages;
    this.limit = new TimeLimit(limit);
  }

  void serve() {
    raft.addRoleChangeListener(
        role -> {
          boolean leads = role == RaftServer.Role.LEADER;
          lead = leads ? new Lead(raft.getTerm(), raft.getLogWriter().getLastIndex()) : null;
        });
    // A member raises its term before it votes, so one that answers with this term has not voted in
    // a later one.
    messages.serveBytes(TERM, _ -> CompletableFuture.completedFuture(bytes(raft.getTerm())));
    messages.serveBytes(INDEX, _ -> index().thenApply(LeaderReads::bytes));
  }

  private CompletableFuture<Long> index() {
    CompletableFuture<Long> read = new CompletableFuture<>();
    synchronized (this) {
      waiting.add(read);
      if (asking) {
        return read;
      }
      asking = true;
    }
    ask();
    return read;
  }

  /** Begins a round for all reads that wait now. At its end it begins the next one. */
  private void ask() {
    List<CompletableFuture<Long>> round = takeWaiting();
    if (round.isEmpty()) {
      return;
    }
    Lead now = lead;
    if (now == null) {
      fail(round);
      ask();
      return;
    }
    long index = Math.max(raft.getCommitIndex(), now.inherited());
    var _ =
        majority(now.term())
            .whenComplete(
                (_, error) -> {
                  if (error == null && raft.getTerm() == now.term()) {
                    round.forEach(read -> read.complete(index));
                  } else {
                    fail(round);
                  }
                  ask();
                });
  }

  private synchronized List<CompletableFuture<Long>> takeWaiting() {
    List<CompletableFuture<Long>> round = waiting;
    waiting = new ArrayList<>();
    asking = !round.isEmpty();
    return round;
  }

  /** Completes when a majority of the voting members has no later term than this one. */
  private CompletableFuture<@Nullable Void> majority(long term) {
    CompletableFuture<@Nullable Void> confirmed = new CompletableFuture<>();
    List<MemberId> others = new ArrayList<>(RaftConfiguration.voting(raft));
    boolean isVoter = others.remove(raft.getCluster().getMember().memberId());
    AtomicInteger missing = new AtomicInteger((others.size() + 1) / 2 + (isVoter ? 0 : 1));
    if (missing.get() == 0) {
      confirmed.complete(null);
    }
    for (MemberId other : others) {
      var _ =
          messages
              .bytes(other, TERM, new byte[0])
              .thenAccept(
                  answer -> {
                    if (ByteBuffer.wrap(answer).getLong() <= term
                        && missing.decrementAndGet() == 0) {
                      confirmed.complete(null);
                    }
                  });
    }
    return limit.on(confirmed);
  }

  private static void fail(List<CompletableFuture<Long>> round) {
    round.forEach(
        read ->
            read.completeExceptionally(
                new ReplicatedLog.NoLeaderException("this manager is not the leader")));
  }

  private static byte[] bytes(long value) {
    return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
  }
}
