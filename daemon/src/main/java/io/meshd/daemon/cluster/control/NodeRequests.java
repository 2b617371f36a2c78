package io.meshd.daemon.cluster.control;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.type.TypeReference;
import io.meshd.api.Json;
import io.meshd.api.PlainText;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.state.NodeRecord;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Sends requests to the cluster's nodes over :2377, of which this node answers its own itself. */
public record NodeRequests(SwarmControl control, NodeReader reader) {
  private static final int MAX_RESPONSE_BYTES = 32 << 20;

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

  /**
   * Reads a JSON document from a node, or calls {@code own} when it is this one.
   *
   * @throws IOException when the node does not answer; the message says why
   */
  public <A> A get(
      NodeRecord node, String target, TypeReference<A> type, Question<NodeRecord, A> own)
      throws IOException, InterruptedException {
    if (node.id().equals(control.localStatus().nodeId())) {
      return own.ask(node);
    }
    // Reads to the end, so that the connection can be reused.
    try (InputStream answer = reader.get(node, target);
        JsonParser parser = NodeInput.response(answer.readNBytes(MAX_RESPONSE_BYTES))) {
      return Json.MAPPER.readValue(parser, type);
    }
  }

  /** The query that carries a question as JSON. */
  public static String query(Object question) {
    return "?ask=" + Base64.getUrlEncoder().withoutPadding().encodeToString(Json.bytes(question));
  }

  /** Reads the question of {@link #query}, or refuses the request with 400. */
  public static <Q> Q question(Exchange exchange, Class<Q> type) throws IOException {
    String text = exchange.query("ask");
    try {
      return Json.MAPPER.readValue(Base64.getUrlDecoder().decode(text == null ? "" : text), type);
    } catch (IllegalArgumentException | JacksonException e) {
      throw new ApiException(400, "invalid request: " + e.getMessage());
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
