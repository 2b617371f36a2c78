package io.meshd.daemon.rest.logs;

import com.google.common.base.Throwables;
import com.google.common.collect.MapMaker;
import io.meshd.daemon.cluster.control.NodeCall;
import io.meshd.daemon.cluster.control.NodeReader;
import io.meshd.daemon.cluster.control.StreamedResponse;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.tasks.runtime.TaskLogs;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.SocketException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Reads the logs of other nodes' tasks on a manager. */
final class RemoteLogs {

  static final NodeCall<Asked> CALL =
      NodeCall.of(Access.MANAGERS, "tasks/{id}/logs")
          .with((path, asked) -> asked.target(path), Asked::of);

  private static final Duration POLL = Duration.ofMillis(500);

  /** How long a node that has died may still be READY. */
  private static final Duration DETECTION = Duration.ofSeconds(5);

  /** Most connections in a row that are replaced although they were lost right away. */
  private static final int MAX_SHORT_LIVED = 3;

  /** Most connections to a node that are being opened. It allows 64 handshakes from one address. */
  private static final int MAX_OPENING = 16;

  private final NodeReader nodes;

  /** By the node's ID. */
  private final Map<String, Semaphore> opening = new MapMaker().weakValues().makeMap();

  record Asked(String taskId, TaskLogs.Selection lines) {
    static Asked of(Exchange call) {
      return new Asked(call.param("id"), LogRequest.selection(call, call.flag("times")));
    }

    String target(String path) {
      boolean times = lines.times() || lines.follow(); // see LogPosition
      return path.replace("{id}", taskId)
          + "?tail=%d&follow=%s&times=%s&details=%s%s"
              .formatted(lines.tail(), lines.follow(), times, lines.details(), lines.timeQuery());
    }
  }

  RemoteLogs(NodeReader nodes) {
    this.nodes = nodes;
  }

  private InputStream openInTurn(NodeRecord node, String target, Duration limit)
      throws IOException, InterruptedException {
    Semaphore turns = opening.computeIfAbsent(node.id(), _ -> new Semaphore(MAX_OPENING, true));
    turns.acquire();
    try {
      return nodes.get(node, target, limit);
    } finally {
      turns.release();
    }
  }

  static String unavailable(NodeRecord node) {
    return "node " + node.hostname() + " is not available";
  }

  /** Copies a log until it ends; fails when its node goes down before. */
  void copy(
      NodeRecord node,
      String taskId,
      LogRequest request,
      TaskLogs.LogSink sink,
      Supplier<ClusterState> states)
      throws IOException, InterruptedException {
    if (!copyWhileUp(node, taskId, request, new LogPosition(), sink, states)) {
      throw new IOException(unavailable(node));
    }
  }

  /**
   * Copies a log until it ends, or returns false when its node goes down before. A followed log is
   * reopened from its position when its connection is reset or times out.
   */
  private boolean copyWhileUp(
      NodeRecord node,
      String taskId,
      LogRequest request,
      LogPosition position,
      TaskLogs.LogSink sink,
      Supplier<ClusterState> states)
      throws IOException, InterruptedException {
    int shortLived = 0;
    while (true) {
      long began = System.nanoTime();
      try {
        return copyOnce(node, taskId, position.rest(request).selection(), position, sink, states);
      } catch (IOException e) {
        shortLived = System.nanoTime() - began < DETECTION.toNanos() ? shortLived + 1 : 0;
        if (!request.selection().follow() || !isLostConnection(e) || shortLived > MAX_SHORT_LIVED) {
          throw e;
        }
      }
      Thread.sleep(POLL);
    }
  }

  /** A node that cannot read the log closes the connection instead, and would do so again. */
  private static boolean isLostConnection(IOException error) {
    return Throwables.getCausalChain(error).stream()
        .anyMatch(
            cause -> cause instanceof SocketException && !(cause instanceof ConnectException));
  }

  private boolean copyOnce(
      NodeRecord node,
      String taskId,
      TaskLogs.Selection wanted,
      LogPosition position,
      TaskLogs.LogSink sink,
      Supplier<ClusterState> states)
      throws IOException, InterruptedException {
    try {
      return new StreamedResponse(this::openInTurn, states)
          .read(
              node,
              CALL,
              new Asked(taskId, wanted),
              response -> {
                InputStream answer = new BufferedInputStream(response);
                position.opened();
                for (TaskLogs.Line line = LineFrames.read(answer, node.hostname());
                    line != null;
                    line = LineFrames.read(answer, node.hostname())) {
                  if (position.advance(line)) {
                    sink.line(line);
                  }
                }
              });
    } catch (IOException e) {
      if (NodeReader.isNotFound(e)) {
        return true; // the node has deleted the log, which is not reported as missing
      }
      throw e;
    }
  }

  /**
   * Follows the log of a service's task until the task has ended or the service is removed. After
   * an absence of the node, the log continues after the last line that was copied.
   */
  void follow(
      TaskRecord task, LogRequest request, TaskLogs.LogSink sink, Supplier<ClusterState> states)
      throws IOException, InterruptedException {
    LogPosition position = new LogPosition();
    NodeRecord node = awaitNode(task, request, states);
    while (node != null) {
      try {
        boolean ended = copyWhileUp(node, task.id(), request, position, sink, states);
        if (ended && !isAway(task, states, Duration.ZERO)) {
          return;
        }
      } catch (IOException e) {
        if (!isAway(task, states, DETECTION)) {
          throw e;
        }
      }
      node = awaitNode(task, request, states);
    }
  }

  /**
   * The task's node once it is ready, or null when it, the task or the service is removed, or time
   * is up.
   */
  private static @Nullable NodeRecord awaitNode(
      TaskRecord task, LogRequest request, Supplier<ClusterState> states)
      throws InterruptedException {
    while (true) {
      ClusterState state = states.get();
      NodeRecord node = state.nodes().get(task.nodeId());
      if (node == null || !state.services().containsKey(task.serviceId())) {
        return null;
      }
      if (node.responds()) {
        return node;
      }
      if (request.isOver() || !state.tasks().containsKey(task.id())) {
        return null;
      }
      Thread.sleep(POLL);
    }
  }

  /** Whether the task's node is not ready, now or within a time. */
  private static boolean isAway(TaskRecord task, Supplier<ClusterState> states, Duration within)
      throws InterruptedException {
    long end = System.nanoTime() + within.toNanos();
    while (true) {
      NodeRecord node = states.get().nodes().get(task.nodeId());
      if (node == null || !node.responds()) {
        return true;
      }
      if (System.nanoTime() - end >= 0) {
        return false;
      }
      Thread.sleep(POLL);
    }
  }
}
