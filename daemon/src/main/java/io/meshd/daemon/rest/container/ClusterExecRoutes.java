package io.meshd.daemon.rest.container;

import io.meshd.api.Mesh;
import io.meshd.api.OneOffs;
import io.meshd.api.VersionFloor;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.WhileActive;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.rest.logs.LogFrames;
import io.meshd.daemon.rest.request.Lookup;
import io.meshd.daemon.tasks.runtime.DesiredContainer;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.TaskRuntime;
import io.meshd.daemon.tasks.runtime.TaskStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;

/**
 * Runs a command in a task of any node, or attaches to a one-off task: a {@link RelayedExec} or a
 * {@link RelayedAttach} behind a {@link TaskRelay}.
 */
public final class ClusterExecRoutes {
  private static final TaskRelay.Call CALL =
      new TaskRelay.Call(
          "exec", VersionFloor.FORMAT, ", or run the command on that node, with the task's ID");
  private static final TaskRelay.Call RUN = new TaskRelay.Call("run", VersionFloor.FORMAT, "");

  private final WhileActive<TaskRelay.Parts> parts;
  private final Path socket;
  private final TaskRelay relay;
  private final TaskRelay runRelay;

  /** {@code socket}: this daemon's own API. */
  public ClusterExecRoutes(ClusterAccess cluster, WhileActive<TaskRelay.Parts> parts, Path socket) {
    this.parts = parts;
    this.socket = socket;
    relay = new TaskRelay(cluster, parts, CALL);
    runRelay = new TaskRelay(cluster, parts, RUN);
  }

  public void addTo(Routes routes) {
    routes.add(Access.LOCAL, "POST", CALL.onManager(), call -> relay.relay(call, this::onNode));
    routes.add(Access.MANAGERS, "POST", CALL.onNode(), call -> onNode(call, call.param("id")));
    routes.add(
        Access.LOCAL,
        "POST",
        RUN.onManager(),
        call -> runRelay.relay(call, Lookup::task, this::attach));
    routes.add(Access.MANAGERS, "POST", RUN.onNode(), call -> attach(call, call.param("id")));
  }

  private void attach(Exchange exchange, String taskId) throws IOException, InterruptedException {
    TaskPermission permission = runRelay.permission(exchange);
    try (RelayedAttach attached =
        runRelay.admit(exchange, taskId, permission, () -> attachTo(taskId))) {
      attached.run(exchange.upgrade(LogFrames.CONTENT_TYPE), permission);
    }
  }

  private RelayedAttach attachTo(String taskId) throws IOException {
    TaskRuntime tasks = parts.require().tasks();
    DesiredTask task = tasks.task(taskId);
    DesiredContainer container = task == null ? null : task.container();
    if (task == null || container == null || !OneOffs.is(task.serviceId())) {
      throw new ApiException(409, "this node has no one-off task " + taskId);
    }
    return new RelayedAttach(
        socket,
        containerOf(taskId),
        Boolean.TRUE.equals(container.spec().containerSpec().tty()),
        () -> tasks.status(taskId));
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
    exec.run(exchange.upgrade(LogFrames.CONTENT_TYPE), permission);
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
