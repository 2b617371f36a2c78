package io.meshd.daemon.rest.container;

import io.meshd.api.Mesh;
import io.meshd.api.VersionFloor;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.WhileActive;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Handler;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.rest.logs.LogFrames;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.TaskDialer;
import io.meshd.daemon.tasks.runtime.TaskRuntime;
import io.meshd.daemon.tasks.runtime.TaskStatus;
import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Semaphore;

/**
 * Connects a user to a TCP port of a task on any node: a {@link ForwardedConnection} behind a
 * {@link TaskRelay}. Each connection is a request of its own, so it finds the current task.
 */
public final class PortForwardRoutes {
  /** Most connections that a node relays or serves. Each may buffer about 400 KiB. */
  private static final int MAX_CONNECTIONS = 128;

  private static final TaskRelay.Call CALL =
      new TaskRelay.Call("port-forward", VersionFloor.FORMAT, "");

  private final WhileActive<TaskRelay.Parts> parts;
  private final TaskRelay relay;
  private final Semaphore connections = new Semaphore(MAX_CONNECTIONS);

  public PortForwardRoutes(ClusterAccess cluster, WhileActive<TaskRelay.Parts> parts) {
    this.parts = parts;
    relay = new TaskRelay(cluster, parts, CALL);
  }

  public void addTo(Routes routes) {
    routes.add(
        Access.LOCAL, "POST", CALL.onManager(), limited(call -> relay.relay(call, this::onNode)));
    routes.add(
        Access.MANAGERS, "POST", CALL.onNode(), limited(call -> onNode(call, call.param("id"))));
  }

  private Handler limited(Handler handler) {
    return exchange -> {
      if (!connections.tryAcquire()) {
        throw new ApiException(
            429,
            "too many forwarded connections: a node allows %d at a time"
                .formatted(MAX_CONNECTIONS));
      }
      try {
        handler.handle(exchange);
      } finally {
        connections.release();
      }
    };
  }

  private void onNode(Exchange exchange, String taskId) throws IOException {
    TaskPermission permission = relay.permission(exchange);
    Optional<SocketChannel> connected =
        relay.admit(
            exchange,
            taskId,
            permission,
            () -> connect(taskId, exchange.json(Mesh.PortForwardRequest.class)));
    try (SocketChannel server = connected.orElse(null)) {
      Exchange.Upgraded client = exchange.upgrade(LogFrames.CONTENT_TYPE);
      if (server != null) {
        new ForwardedConnection(server, client).run(permission);
      }
    }
  }

  /** Empty for a request without a port, which only checks the task. */
  private Optional<SocketChannel> connect(String taskId, Mesh.PortForwardRequest request) {
    Integer port = request.port();
    if (port != null && (port < 1 || port > 65_535)) {
      throw new ApiException(400, "invalid port %d: expected 1 to 65535".formatted(port));
    }
    TaskRuntime tasks = parts.require().tasks();
    DesiredTask task = tasks.task(taskId);
    TaskStatus status = tasks.status(taskId);
    Path netns = tasks.netns(taskId);
    if (task == null || status == null || status.phase().terminal() || netns == null) {
      throw new ApiException(409, "task " + taskId + " is not running");
    }
    if (task.onHostNetwork()) {
      throw new ApiException(
          409,
          "task %s uses the host's network and has no ports of its own: connect to its node"
              .formatted(task.name()));
    }
    try {
      return port == null ? Optional.empty() : Optional.of(TaskDialer.connect(netns, port));
    } catch (IOException e) {
      throw new ApiException(
          502,
          "cannot connect to port %d of task %s: %s".formatted(port, task.name(), e.getMessage()));
    }
  }
}
