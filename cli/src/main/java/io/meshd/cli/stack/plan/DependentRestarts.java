package io.meshd.cli.stack.plan;

import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
import io.meshd.cli.format.HumanText;
import java.util.List;
import java.util.Objects;

/**
 * Finds the restarts that {@code depends_on} with {@code restart: true} still needs, because a
 * command has changed the target and ended before it reached the dependent.
 */
public final class DependentRestarts {
  private DependentRestarts() {}

  /** The running tasks of one service, among {@code tasks}. */
  public static List<Tasks.Task> running(String serviceId, List<Tasks.Task> tasks) {
    return tasks.stream()
        .filter(task -> task.serviceId().equals(serviceId))
        .filter(task -> task.is(TaskState.RUNNING) && task.desires(TaskState.RUNNING))
        .toList();
  }

  /**
   * Whether the target's last update has changed its containers, and began after one of the
   * dependent's {@link #running} tasks was created. A forced update does not count, so one restart
   * causes no other.
   */
  public static boolean isDue(Services.Service target, List<Tasks.Task> ofDependent) {
    Services.ServiceSpec previous = target.previousSpec();
    Services.UpdateStatus update = target.updateStatus();
    String began = update == null ? null : update.startedAt();
    return previous != null
        && began != null
        && !Objects.equals(
            previous.taskTemplate().containerSpec(), target.spec().taskTemplate().containerSpec())
        && ofDependent.stream()
            .anyMatch(
                task -> HumanText.instant(task.createdAt()).isBefore(HumanText.instant(began)));
  }
}
