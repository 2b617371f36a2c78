package io.meshd.daemon.rest.container;

import io.meshd.api.Paths;
import io.meshd.api.http.UnixHttp;
import io.meshd.daemon.cluster.command.AuditLog;
import io.meshd.daemon.cluster.command.Change;
import io.meshd.daemon.cluster.command.Requester;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.ClusterClient;
import io.meshd.daemon.cluster.control.ErrorText;
import io.meshd.daemon.cluster.control.WhileActive;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.rest.logs.LogFrames;
import io.meshd.daemon.rest.request.Lookup;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.tasks.runtime.TaskRuntime;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.function.BiFunction;

/**
 * Takes a user's connection to a task of any node, for {@code exec}, {@code run} and {@code
 * port-forward}. The user's manager finds the task and relays the connection to its node, which
 * checks the caller ({@link TaskPermission}). Both write an audit line.
 */
public final class TaskRelay {
  /** Far longer than the time between a node's heartbeats. */
  private static final Duration SILENCE = Duration.ofSeconds(20);

  /**
   * Most connections that are being opened. Port 2377 allows 64 handshakes from one address, and
   * the manager's other calls need some of them.
   */
  private static final int MAX_OPENING = 16;

  public record Parts(TaskRuntime tasks, ClusterClient nodes, boolean followsLeader) {}

  /**
   * @param verb the last word of both routes, and the verb of the audit line
   * @param since the log format that a node needs for the call
   * @param alternative appended to errors: what to do if the node cannot serve a manager
   */
  record Call(String verb, int since, String alternative) {
    String onManager() {
      return Paths.TASK + verb;
    }

    String onNode() {
      return Paths.MESH + "/local/tasks/{id}/" + verb;
    }
  }

  /** Serves a connection to a task of this node. */
  @FunctionalInterface
  interface Local {
    void serve(Exchange exchange, String taskId) throws IOException, InterruptedException;
  }

  /** Prepares a call, or refuses it with an {@link ApiException}. */
  @FunctionalInterface
  interface Opener<T> {
    T open() throws IOException;
  }

  private final ClusterAccess cluster;
  private final WhileActive<Parts> parts;
  private final Call call;
  private final Semaphore opening = new Semaphore(MAX_OPENING, true);

  TaskRelay(ClusterAccess cluster, WhileActive<Parts> parts, Call call) {
    this.cluster = cluster;
    this.parts = parts;
    this.call = call;
  }

  /** The manager's part; {@code local} serves the manager's own tasks. */
  void relay(Exchange exchange, Local local) throws IOException, InterruptedException {
    relay(exchange, Lookup::runningTask, local);
  }

  /** {@code lookup}: finds the task that the user has named. */
  void relay(Exchange exchange, BiFunction<ClusterState, String, TaskRecord> lookup, Local local)
      throws IOException, InterruptedException {
    cluster.requireManager(exchange, ClusterAccess.WORKER);
    cluster.control().catchUp();
    ClusterState state = cluster.control().state();
    TaskRecord task = lookup.apply(state, exchange.param("id"));
    NodeRecord node = state.nodes().get(task.nodeId());
    if (node == null || node.lost()) {
      throw new ApiException(
          409,
          "task %s is on node %s, which is down"
              .formatted(task.name(), node == null ? task.nodeId() : node.hostname()));
    }
    if (node.id().equals(cluster.control().localStatus().nodeId())) {
      local.serve(exchange, task.id());
      return;
    }
    AuditLog.forwarded(cluster.requester(exchange), change(task.id()), state.version());
    try (UnixHttp.Answer answer = open(exchange, node, task.id())) {
      if (answer.status() == 404 && !node.knows(call.since)) {
        throw new ApiException(
            409,
            "meshd on %s is too old for this request: upgrade it%s"
                .formatted(node.hostname(), call.alternative));
      }
      if (answer.status() != 101) {
        throw new ApiException(
            502, "node " + node.hostname() + ": " + ErrorText.of(answer.status(), answer.body()));
      }
      Exchange.Upgraded client = exchange.upgrade(LogFrames.CONTENT_TYPE);
      Thread.ofVirtual().name(call.verb + "-relay").start(() -> relayInput(client.in(), answer));
      answer.body().transferTo(client.out());
    } catch (IOException e) {
      throw new ApiException(502, "cannot reach node " + node.hostname() + ": " + ErrorText.of(e));
    }
  }

  private UnixHttp.Answer open(Exchange exchange, NodeRecord node, String taskId)
      throws IOException, InterruptedException {
    UnixHttp http = new UnixHttp(parts.require().nodes.dialer(node, SILENCE), "meshd");
    opening.acquire();
    try {
      return http.send(
          "POST",
          call.onNode().replace("{id}", taskId),
          Requester.headers(exchange.peer()),
          exchange.body(),
          true);
    } finally {
      opening.release();
    }
  }

  private static void relayInput(InputStream client, UnixHttp.Answer node) {
    try (node) {
      client.transferTo(node.wire().out());
    } catch (IOException _) {
      // The client misses the last frame, and reports that.
    }
  }

  TaskPermission permission(Exchange exchange) {
    return new TaskPermission(cluster, parts, cluster.requestingNode(exchange));
  }

  /** The node's part: checks the caller, runs {@code opener}, and audits the outcome. */
  <T> T admit(Exchange exchange, String taskId, TaskPermission permission, Opener<T> opener)
      throws IOException {
    long version = cluster.control().state().version();
    T opened;
    try {
      permission.require(call.alternative);
      opened = opener.open();
    } catch (ApiException e) {
      // Not the message, in which the Engine may quote a command.
      AuditLog.refused(
          cluster.requester(exchange), change(taskId), version, "status " + e.status());
      throw e;
    }
    AuditLog.accepted(cluster.requester(exchange), change(taskId), version);
    return opened;
  }

  private Change change(String taskId) {
    TaskRecord task = cluster.control().state().tasks().get(taskId);
    return new Change(call.verb, "task", task == null ? "" : task.name(), taskId);
  }
}
