package io.meshd.daemon.cluster.control;

import io.meshd.api.PlainText;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Runs blocking requests concurrently, within one time limit. */
public final class NodeRequests {
  private NodeRequests() {}

  /** A blocking request. */
  @FunctionalInterface
  public interface Question<K, A> {
    A ask(K target) throws IOException, InterruptedException;
  }

  /** The result of a request: either {@code answer} or {@code error} is null. */
  public record Answer<K, A>(K target, @Nullable A answer, @Nullable Throwable error) {

    /** Says why there is no answer; null when there is one. */
    public @Nullable String failure() {
      return error == null
          ? null
          : PlainText.line(Objects.requireNonNullElse(error.getMessage(), "" + error));
    }

    /** Whether the failure looks like that of a busy node. */
    public boolean late() {
      return error instanceof BusyNodeException;
    }
  }

  /** Asks all targets at once and returns the answers in their order. */
  public static <K, A> List<Answer<K, A>> ask(List<K> all, Duration limit, Question<K, A> question)
      throws InterruptedException {
    return ask(all, all.size(), limit, question);
  }

  /**
   * Asks {@code atOnce} targets at the same time, the others as soon as one of them has answered.
   *
   * @param limit for all answers together
   */
  public static <K, A> List<Answer<K, A>> ask(
      List<K> all, int atOnce, Duration limit, Question<K, A> question)
      throws InterruptedException {
    Semaphore free = new Semaphore(atOnce);
    long end = System.nanoTime() + limit.toNanos();
    List<FutureTask<A>> running = new ArrayList<>();
    for (K target : all) {
      FutureTask<A> task = new FutureTask<>(() -> askWhenFree(free, target, question));
      Thread.ofVirtual().name("node-request").start(task);
      running.add(task);
    }
    List<Answer<K, A>> answers = new ArrayList<>();
    for (int i = 0; i < running.size(); i++) {
      answers.add(answer(all.get(i), running.get(i), end, limit));
    }
    return answers;
  }

  private static <K, A> A askWhenFree(Semaphore free, K target, Question<K, A> question)
      throws IOException, InterruptedException {
    free.acquire();
    try {
      return question.ask(target);
    } finally {
      free.release();
    }
  }

  private static <K, A> Answer<K, A> answer(K target, FutureTask<A> task, long end, Duration limit)
      throws InterruptedException {
    try {
      return new Answer<>(
          target, task.get(Math.max(0, end - System.nanoTime()), TimeUnit.NANOSECONDS), null);
    } catch (TimeoutException e) {
      task.cancel(true);
      return new Answer<>(
          target, null, new BusyNodeException("no response within " + limit.toSeconds() + " s"));
    } catch (ExecutionException e) {
      return new Answer<>(target, null, Objects.requireNonNullElse(e.getCause(), e));
    }
  }
}
