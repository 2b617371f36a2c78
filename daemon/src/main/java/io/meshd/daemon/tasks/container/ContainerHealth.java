package io.meshd.daemon.tasks.container;

import io.meshd.api.ApiEnum;
import io.meshd.api.TaskHealth;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.tasks.container.EngineContainers.ContainerState;
import io.meshd.daemon.tasks.runtime.DesiredContainer;
import io.meshd.daemon.tasks.runtime.Readiness;
import io.meshd.daemon.tasks.runtime.StoredTask;
import io.meshd.daemon.tasks.runtime.TaskSockets;
import io.meshd.daemon.tasks.runtime.TaskStatus.Phase;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A health check of the image or the service decides when the task is ready, and ends the task when
 * it fails. Without one, the task is ready when it listens on its published ports ({@link
 * Readiness}). A {@linkplain ComposeLabels#PLAIN plain} task instead runs from the start of its
 * process, and only reports these as its {@link TaskHealth}. It runs on the task's thread.
 */
final class ContainerHealth {
  /**
   * How long an unhealthy container runs on without new connections, until all nodes know that.
   * Docker Swarm waits for the same time.
   */
  private static final Duration UNHEALTHY_DELAY = Duration.ofSeconds(2);

  private final ContainerTask task;
  private @Nullable Readiness readiness;
  private boolean endsUnhealthy;

  ContainerHealth(ContainerTask task) {
    this.task = task;
  }

  /** Acts on an inspection of the running container. Returns false if the next one is due now. */
  boolean follow(ContainerState container) throws InterruptedException {
    if (task.stored().phase() == Phase.STARTING) {
      onProcess(container);
      return task.stored().health() == null
          && (task.stored().phase() == Phase.RUNNING || task.isStopping());
    }
    watch(container);
    return task.stored().health() == null || reportHealth(container);
  }

  void forgetProcess() {
    readiness = null;
  }

  /** Reports the task as running once it is healthy, or listens on its published ports. */
  private void onProcess(ContainerState container) throws InterruptedException {
    synchronized (task) {
      Integer pid = task.stored().pid();
      if (pid == null || pid != container.pid()) {
        StoredTask started =
            task.stored()
                .withHostPorts(PortBindings.reported(task.task().hostPorts(), container.ports()))
                .withImage(container.imageId())
                .withProcess(container.pid());
        boolean ready = container.health().isEmpty() && task.task().awaitedPorts().isEmpty();
        if (task.isStopping()) {
          task.update(_ -> started);
        } else if (isPlain()) {
          TaskHealth health = ready ? TaskHealth.NONE : TaskHealth.STARTING;
          task.update(_ -> started.running(container.pid(), health, null));
        } else {
          task.update(_ -> ready ? started.running(container.pid()) : started);
        }
      }
    }
    if (task.stored().health() != null) {
      return;
    }
    if (!container.health().isEmpty()) {
      if (container.health().equals("healthy")) {
        task.running(container.pid());
      } else {
        watch(container);
        var _ = task.pause(task.limits.poll());
      }
    } else if (listens(container.pid())) {
      task.running(container.pid());
    }
  }

  private boolean isPlain() {
    DesiredContainer container = task.task().container();
    return task.stored().restarts() != null
        || (container != null && ComposeLabels.isPlain(container.spec()));
  }

  /**
   * Waits until the task listens on its published ports, and reports on which it does; false if
   * something else happens.
   */
  private boolean listens(int pid) throws InterruptedException {
    if (task.task().awaitedPorts().isEmpty()) {
      return true;
    }
    if (readiness == null) {
      readiness = new Readiness(task.task());
    }
    try {
      for (TaskSockets now = TaskSockets.of(pid); !readiness.over(now); now = TaskSockets.of(pid)) {
        task.reportPorts(pid, readiness, now);
        if (!task.pause(Readiness.POLL_INTERVAL) || task.isStopping()) {
          return false;
        }
      }
      return true;
    } catch (IOException _) {
      return false; // its process is gone; the Engine reports that
    }
  }

  /** Ends a running task whose container is unhealthy, or was restarted by another program. */
  private void watch(ContainerState container) {
    Integer pid = task.stored().pid();
    if (task.stored().phase() == Phase.RUNNING
        && (pid == null || pid != container.pid())
        && !task.isStopping()) {
      task.end(Phase.FAILED, "task: container was restarted outside meshd", null);
      task.stopRestarted();
      return;
    }
    boolean unhealthy = container.health().equals("unhealthy") || task.stored().isUnhealthy();
    if (unhealthy && task.stored().health() == null && !endsUnhealthy && !task.isStopping()) {
      endsUnhealthy = true;
      task.update(StoredTask::unhealthy);
      task.stopAfter(UNHEALTHY_DELAY);
    }
  }

  /** Returns false if something else has happened while it waited for the task to listen. */
  private boolean reportHealth(ContainerState container) throws InterruptedException {
    if (container.health().isEmpty()
        && TaskHealth.STARTING.matches(task.stored().health())
        && !task.isStopping()
        && !listens(container.pid())) {
      return false;
    }
    TaskHealth health =
        Objects.requireNonNullElse(
            ApiEnum.find(TaskHealth.values(), container.health()), TaskHealth.NONE);
    FailedCheck check = container.failedCheck();
    String error =
        health == TaskHealth.UNHEALTHY
            ? "unhealthy, but not stopped" + (check == null ? "" : ": " + check.summary())
            : null;
    if (!health.matches(task.stored().health()) && !task.isStopping()) {
      task.update(now -> now.running(container.pid(), health, error));
    }
    return true;
  }
}
