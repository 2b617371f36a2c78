package io.meshd.daemon.rest.container;

import io.meshd.api.Mesh;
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
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.rest.logs.LogFrames;
import io.meshd.daemon.rest.request.Lookup;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.tasks.runtime.TaskRuntime;
import io.meshd.daemon.tasks.runtime.TaskStatus;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;

/**
 * Runs a command in a task of any node. The user's manager finds the task and relays the connection
 * to its node, which checks the caller and runs a {@link RelayedExec}.
 *
 * @param socket this daemon's own API
 */
public record ClusterExecRoutes(ClusterAccess cluster, WhileActive<Parts> parts, Path socket) {
  private static final String ON_NODE = Paths.MESH + "/local/tasks/{id}/exec";

  /** Far longer than the time between a node's heartbeats. */
  private static final Duration SILENCE = Duration.ofSeconds(20);

  /** A command outlasts an election. A node that stays cut off could not hear of a demotion. */
  private static final Duration WITHOUT_LEADER = Duration.ofMinutes(1);

  public record Parts(TaskRuntime tasks, ClusterClient nodes, boolean followsLeader) {}

  public void addTo(Routes routes) {
    routes.add(Access.LOCAL, "POST", Paths.MESH + "/tasks/{id}/exec", this::onManager);
    routes.add(Access.MANAGERS, "POST", ON_NODE, call -> onNode(call, call.param("id")));
  }

  private void onManager(Exchange exchange) throws IOException, InterruptedException {
    cluster.requireManager(exchange, ClusterAccess.WORKER);
    cluster.control().catchUp();
    ClusterState state = cluster.control().state();
    TaskRecord task = Lookup.runningTask(state, exchange.param("id"));
    NodeRecord node = state.nodes().get(task.nodeId());
    if (node == null || node.lost()) {
      throw new ApiException(
          409,
          "task %s is on node %s, which is down"
              .formatted(task.name(), node == null ? task.nodeId() : node.hostname()));
    }
    if (node.id().equals(cluster.control().localStatus().nodeId())) {
      onNode(exchange, task.id());
      return;
    }
    if (!node.knows(CommandFormat.EXEC_AND_STATS)) {
      throw new ApiException(
          409,
          "meshd on %s is too old for this request: upgrade it, or run the command on that node"
              .formatted(node.hostname()));
    }
    AuditLog.forwarded(cluster.requester(exchange), change(task.id()), state.version());
    UnixHttp http = new UnixHttp(parts.require().nodes.dialer(node, SILENCE), "meshd");
    try (UnixHttp.Answer answer =
        http.send(
            "POST",
            ON_NODE.replace("{id}", task.id()),
            Requester.headers(exchange.peer()),
            exchange.body(),
            true)) {
      if (answer.status() != 101) {
        throw new ApiException(
            502, "node " + node.hostname() + ": " + ErrorText.of(answer.status(), answer.body()));
      }
      Exchange.Upgraded client = exchange.upgrade(LogFrames.CONTENT_TYPE);
      Thread.ofVirtual().name("exec-relay").start(() -> relayInput(client.in(), answer));
      answer.body().transferTo(client.out());
    } catch (IOException e) {
      throw new ApiException(502, "cannot reach node " + node.hostname() + ": " + ErrorText.of(e));
    }
  }

  private static void relayInput(InputStream client, UnixHttp.Answer node) {
    try (node) {
      client.transferTo(node.wire().out());
    } catch (IOException _) {
      // The client misses the last frame, and reports that.
    }
  }

  private void onNode(Exchange exchange, String taskId) throws IOException, InterruptedException {
    Permission permission = new Permission(cluster, parts, cluster.requestingNode(exchange));
    long version = cluster.control().state().version();
    RelayedExec exec;
    try {
      permission.require();
      exec =
          new RelayedExec(socket, containerOf(taskId), exchange.json(Mesh.ExecCreateRequest.class));
    } catch (ApiException e) {
      // Not the message, in which the Engine may quote the command.
      AuditLog.refused(
          cluster.requester(exchange), change(taskId), version, "status " + e.status());
      throw e;
    }
    AuditLog.accepted(cluster.requester(exchange), change(taskId), version);
    exec.run(exchange.upgrade(LogFrames.CONTENT_TYPE), permission::withdrawal);
  }

  /** By this node's own records, so that no caller can name another container. */
  private String containerOf(String taskId) {
    TaskStatus status = parts.require().tasks.status(taskId);
    if (status == null
        || status.phase().terminal()
        || (status.pid() == null && status.containerId() == null)) {
      throw new ApiException(409, "task " + taskId + " is not running");
    }
    return Objects.requireNonNullElse(status.containerId(), taskId);
  }

  private Change change(String taskId) {
    TaskRecord task = cluster.control().state().tasks().get(taskId);
    return new Change("exec", "task", task == null ? "" : task.name(), taskId);
  }

  /** Whether the caller is a manager in a state that this node knows to be current. */
  private static final class Permission {
    private final ClusterAccess cluster;
    private final WhileActive<Parts> parts;
    private final String caller;
    private long leaderSeenNanos = System.nanoTime();

    Permission(ClusterAccess cluster, WhileActive<Parts> parts, String caller) {
      this.cluster = cluster;
      this.parts = parts;
      this.caller = caller;
    }

    void require() {
      if (!parts.require().followsLeader) {
        throw new ApiException(
            409,
            "the task's node follows no leader, so it cannot tell who is a manager: run the command on that node, with the task's ID");
      }
      withdrawal()
          .ifPresent(
              reason -> {
                throw new ApiException(403, reason);
              });
    }

    Optional<String> withdrawal() {
      if (!cluster.isManager(caller)) {
        return Optional.of(
            "node "
                + cluster.control().state().hostname(caller)
                + " is not a manager of this swarm any more");
      }
      if (parts.find().filter(Parts::followsLeader).isPresent()) {
        leaderSeenNanos = System.nanoTime();
      }
      return System.nanoTime() - leaderSeenNanos > WITHOUT_LEADER.toNanos()
          ? Optional.of("the task's node has had no leader for a minute")
          : Optional.empty();
    }
  }
}
