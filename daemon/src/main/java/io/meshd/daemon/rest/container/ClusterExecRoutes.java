package io.meshd.daemon.rest.container;

import io.meshd.api.Mesh;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.WhileActive;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.rest.logs.LogFrames;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.tasks.runtime.TaskStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;

/** Runs a command in a task of any node: a {@link RelayedExec} behind a {@link TaskRelay}. */
public final class ClusterExecRoutes {
  private static final TaskRelay.Call CALL =
      new TaskRelay.Call(
          "exec",
          CommandFormat.EXEC_AND_STATS,
          ", or run the command on that node, with the task's ID");

  private final WhileActive<TaskRelay.Parts> parts;
  private final Path socket;
  private final TaskRelay relay;

  /** {@code socket}: this daemon's own API. */
  public ClusterExecRoutes(ClusterAccess cluster, WhileActive<TaskRelay.Parts> parts, Path socket) {
    this.parts = parts;
    this.socket = socket;
    relay = new TaskRelay(cluster, parts, CALL);
  }

  public void addTo(Routes routes) {
    routes.add(Access.LOCAL, "POST", CALL.onManager(), call -> relay.relay(call, this::onNode));
    routes.add(Access.MANAGERS, "POST", CALL.onNode(), call -> onNode(call, call.param("id")));
  }

  private void onNode(Exchange exchange, String taskId) throws IOException, InterruptedException {
    TaskPermission permission = relay.permission(exchange);
    RelayedExec exec =
        relay.admit(
            exchange,
            taskId,
            permission,
            () ->
                new RelayedExec(
                    socket, containerOf(taskId), exchange.json(Mesh.ExecCreateRequest.class)));
    exec.run(exchange.upgrade(LogFrames.CONTENT_TYPE), permission::withdrawal);
  }

  /** By this node's own records, so that no caller can name another container. */
  private String containerOf(String taskId) {
    TaskStatus status = parts.require().tasks().status(taskId);
    if (status == null
        || status.phase().terminal()
        || (status.pid() == null && status.containerId() == null)) {
      throw new ApiException(409, "task " + taskId + " is not running");
    }
    return Objects.requireNonNullElse(status.containerId(), taskId);
  }
}
