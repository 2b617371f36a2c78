package io.meshd.daemon.observe.overview;

import io.meshd.daemon.cluster.control.BusyNodeException;
import io.meshd.daemon.cluster.control.NodeReader;
import io.meshd.daemon.cluster.control.NodeRequests.Question;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Asks all nodes at once, again and again, without waiting long for any. A late answer counts in
 * the next round, and a node that does not answer gets no further request until it does.
 */
final class NodePoller<R> {
  /** Time limit for a round. */
  private static final Duration ROUND_TIMEOUT = Duration.ofMillis(500);

  /** Time limit for a round after a pause, when there may be no open connection. */
  private static final Duration FIRST_ROUND_TIMEOUT = Duration.ofSeconds(2);

  /** A node whose last answer is newer than this does not count as silent: it may be busy. */
  private static final long BUSY_MILLIS = 5000;

  private final Question<NodeRecord, R> source;
  private final Map<String, PolledNode> nodes = new HashMap<>();

  /** {@code source}: asks a node for its reading, including this one. */
  NodePoller(Question<NodeRecord, R> source) {
    this.source = source;
  }

  /** Returns the readings by node ID. Call it from one thread at a time. */
  Map<String, LastReading<R>> ask(ClusterState state, NodeReader links)
      throws InterruptedException {
    nodes.keySet().retainAll(state.nodes().keySet());
    List<NodeRecord> there = state.nodes().values().stream().filter(NodeRecord::up).toList();
    CountDownLatch answers = new CountDownLatch(there.size());
    boolean first = false;
    for (NodeRecord node : there) {
      PolledNode polled = nodes.computeIfAbsent(node.id(), id -> new PolledNode());
      first |= polled.isOld();
      polled.ask(node, answers);
    }
    var _ =
        answers.await(
            (first ? links.extend(FIRST_ROUND_TIMEOUT, there) : ROUND_TIMEOUT).toMillis(),
            TimeUnit.MILLISECONDS);
    Map<String, LastReading<R>> heard = new HashMap<>();
    for (NodeRecord node : state.nodes().values()) {
      PolledNode polled = nodes.computeIfAbsent(node.id(), id -> new PolledNode());
      heard.put(
          node.id(),
          polled.lastReading(
              node.up() ? null : "status is " + node.status().name().toLowerCase(Locale.ROOT)));
    }
    return heard;
  }

  /** Why nodes do not respond, by ID. One that is merely late for this round is not among them. */
  Map<String, Throwable> failures() {
    Map<String, Throwable> all = new HashMap<>();
    nodes.forEach((id, node) -> node.failure().ifPresent(failure -> all.put(id, failure)));
    return all;
  }

  private final class PolledNode {
    private boolean pending;
    private @Nullable R reading;
    private @Nullable Exception problem;
    private long readingNanos;
    private long askedNanos;

    synchronized Optional<Throwable> failure() {
      boolean overdue =
          pending && TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - askedNanos) > BUSY_MILLIS;
      return Optional.ofNullable(
          problem == null && overdue ? new BusyNodeException("no response") : problem);
    }

    synchronized boolean isOld() {
      return problem == null && (reading == null || age() > BUSY_MILLIS);
    }

    private long age() {
      return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - readingNanos);
    }

    /** Sends a request, unless the last one is still unanswered. */
    synchronized void ask(NodeRecord node, CountDownLatch answers) {
      if (pending) {
        answers.countDown();
        return;
      }
      pending = true;
      askedNanos = System.nanoTime();
      Thread.ofVirtual().name("overview").start(() -> run(node, answers));
    }

    private void run(NodeRecord node, CountDownLatch answers) {
      try {
        complete(source.ask(node), null);
      } catch (IOException | RuntimeException e) {
        complete(null, e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      } finally {
        answers.countDown();
      }
    }

    private synchronized void complete(@Nullable R answer, @Nullable Exception failure) {
      pending = false;
      problem = failure;
      if (answer != null) {
        reading = answer;
        readingNanos = System.nanoTime();
      }
    }

    /** {@code gone}: why the node was not asked, or null. */
    synchronized LastReading<R> lastReading(@Nullable String gone) {
      if (gone != null) {
        problem = null; // it says nothing about the node after its return
      }
      String silent =
          problem == null
              ? gone
              : Objects.requireNonNullElse(problem.getMessage(), problem.toString());
      if (silent == null && isOld()) {
        silent = "not responding";
      }
      return new LastReading<>(reading, reading == null ? 0 : age(), silent);
    }
  }
}
