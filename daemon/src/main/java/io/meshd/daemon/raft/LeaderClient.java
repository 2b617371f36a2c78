package io.meshd.daemon.raft;

import io.atomix.cluster.MemberId;
import java.net.ConnectException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Sends requests that may arrive twice, and repeats them until a leader has answered. */
final class LeaderClient {
  private static final long PAUSE_MILLIS = 25;
  private static final long REFUSAL_NANOS = Duration.ofSeconds(1).toNanos();
  static final Executor LATER =
      CompletableFuture.delayedExecutor(
          PAUSE_MILLIS, TimeUnit.MILLISECONDS, Thread::startVirtualThread);

  private final Supplier<@Nullable MemberId> leader;
  private final TimeLimit attemptLimit;

  /** For each request without an answer: ends its wait if another member leads than was asked. */
  private final Set<Runnable> unanswered = ConcurrentHashMap.newKeySet();

  private final AtomicReference<@Nullable Refusal> lastRefusal = new AtomicReference<>();
  private volatile boolean closed;

  private record Refusal(MemberId by, String reason, long at) {}

  /** {@code attemptLimit}: how long one leader may take to answer a request. */
  LeaderClient(Supplier<@Nullable MemberId> leader, Duration attemptLimit) {
    this.leader = leader;
    this.attemptLimit = new TimeLimit(attemptLimit);
  }

  @Nullable MemberId leader() {
    return leader.get();
  }

  /**
   * @param isFinal whether an answer is final; otherwise the request is repeated
   * @param deadline by {@link System#nanoTime}
   */
  <R> CompletableFuture<R> ask(
      Function<MemberId, CompletableFuture<R>> request, Predicate<R> isFinal, long deadline) {
    CompletableFuture<R> result = new CompletableFuture<>();
    attempt(request, isFinal, deadline, result);
    return result;
  }

  private <R> void attempt(
      Function<MemberId, CompletableFuture<R>> request,
      Predicate<R> isFinal,
      long deadline,
      CompletableFuture<R> result) {
    MemberId to = leader.get();
    CompletableFuture<R> answer =
        to == null
            ? CompletableFuture.failedFuture(new ConnectException("no leader is known"))
            : awaitAnswer(to, request.apply(to));
    var _ =
        answer.whenComplete(
            (response, error) -> {
              if (error == null && (isFinal.test(response) || isOver(deadline))) {
                result.complete(response);
              } else if (error != null && isOver(deadline)) {
                result.completeExceptionally(error);
              } else {
                LATER.execute(() -> attempt(request, isFinal, deadline, result));
              }
            });
  }

  /**
   * Completes with the answer of the leader that was asked. Fails at the time limit, or earlier if
   * another member becomes leader.
   */
  <R> CompletableFuture<R> awaitAnswer(MemberId asked, CompletableFuture<R> sent) {
    CompletableFuture<R> answer = attemptLimit.on(sent.copy());
    Runnable check = () -> endIfReplaced(answer, asked);
    unanswered.add(check);
    var _ = answer.whenComplete((_, _) -> unanswered.remove(check));
    check.run(); // the leader may have changed before the request was in the set
    return answer;
  }

  /**
   * Ends the wait for answers of former leaders. Call when a leader is elected.
   *
   * <p>A former leader may be unreachable. Even a reachable one never answers a command if it lost
   * its role between writing the command to its log and sending it to the others. The new leader
   * holds back all later commands of the session until it gets that one. So there is no pause:
   * {@link CommandSender} must not repeat a later command first, and then wait for its answer.
   */
  void leaderElected() {
    // Not on the caller's thread, which is Raft's: code that waits for the answers runs here.
    Thread.startVirtualThread(() -> unanswered.forEach(Runnable::run));
  }

  private void endIfReplaced(CompletableFuture<?> answer, MemberId asked) {
    MemberId now = leader.get();
    if (now != null && !now.equals(asked)) {
      answer.completeExceptionally(new ConnectException("the leader changed"));
    }
  }

  private boolean isOver(long deadline) {
    return closed || System.nanoTime() - deadline >= 0;
  }

  /** Completes when a leader is known; exceptionally after the limit. */
  CompletableFuture<MemberId> await(Duration limit) {
    return ask(CompletableFuture::completedFuture, _ -> true, System.nanoTime() + limit.toNanos());
  }

  /** Records why a leader refused a request. */
  void refused(MemberId by, String reason) {
    lastRefusal.set(new Refusal(by, reason, System.nanoTime()));
  }

  /** The reason of a refusal within the last second, or null if there is another leader now. */
  @Nullable String lastRefusal() {
    Refusal refusal = lastRefusal.get();
    if (refusal == null || System.nanoTime() - refusal.at() > REFUSAL_NANOS) {
      return null;
    }
    MemberId now = leader.get();
    return now == null || now.equals(refusal.by()) ? refusal.reason() : null;
  }

  /** Ends all repeated requests with their last error. */
  void close() {
    closed = true;
  }

  boolean isClosed() {
    return closed;
  }
}
