package io.meshd.daemon.tasks.runtime;

import io.meshd.api.TaskExits;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of a task on this node, in Swarm's words.
 *
 * @param message the node's last step: started, finished, shutdown
 * @param err why the task is not running, or null
 * @param pid of the task's first process while it runs
 * @param exitCode 128 + signal for a killed process; null while it runs, or when it was lost
 * @param hostPorts in host mode, all with a number once the task is prepared
 * @param containerId of a container task, once its container was made
 * @param imageId of the container's image on this node, sha256:...
 * @param openPorts published ports on which a starting task listens already, such as 80/tcp; null
 *     before its process runs, and once it counts as running
 * @param health a {@link io.meshd.api.TaskHealth}; null for a task that runs only while it is
 *     healthy
 * @param mountData see {@link io.meshd.daemon.state.TaskRecord.Status}
 * @param exits see there too
 */
public record TaskStatus(
    Phase phase,
    Instant at,
    String message,
    @Nullable String err,
    @Nullable Integer pid,
    @Nullable Integer exitCode,
    List<HostPort> hostPorts,
    @Nullable String containerId,
    @Nullable String imageId,
    @Nullable List<String> openPorts,
    @Nullable String health,
    @Nullable List<String> mountData,
    @Nullable TaskExits exits) {

  /** A status without ports and container. */
  public TaskStatus(
      Phase phase,
      Instant at,
      String message,
      @Nullable String err,
      @Nullable Integer pid,
      @Nullable Integer exitCode) {
    this(phase, at, message, err, pid, exitCode, List.of(), null, null, null, null, null, null);
  }

  /** The task states that a node sets, with the same names and order as in the API's enum. */
  public enum Phase {
    ACCEPTED,
    PREPARING,
    STARTING,
    RUNNING,
    COMPLETE,
    SHUTDOWN,
    FAILED,
    REJECTED;

    public boolean terminal() {
      return compareTo(RUNNING) > 0;
    }
  }

  /** Receives every change. Called with the task locked, so it must return at once. */
  @FunctionalInterface
  public interface Listener {
    void onStatus(String taskId, TaskStatus status);
  }
}
