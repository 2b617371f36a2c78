package io.meshd.cli.stack.plan;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.cli.format.HumanText;
import java.util.Comparator;
import java.util.List;

/**
 * Remembers the restarts that {@code depends_on} with {@code restart: true} asks for. A command
 * gives the dependent the label {@link ComposeLabels#RESTART_DUE} before it changes the dependency.
 * If it ends between the two services, the next deploy or rollback makes up for the restart.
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

  /** False during the service's own update, which a new label would disturb or resume. */
  public static boolean mayMark(Services.Service service) {
    Services.UpdateStatus update = service.updateStatus();
    return update == null || update.state() == null || update.completedAt() != null;
  }

  /** Adds the label to a spec, unless no task is {@link #running}. */
  public static void mark(JsonNode spec, List<Tasks.Task> running) {
    running.stream()
        .map(Tasks.Task::createdAt)
        .max(Comparator.comparing(HumanText::instant))
        .ifPresent(newest -> ComposeLabels.add(spec, labels -> labels.restartDue = newest));
  }

  /** Whether one of the tasks that ran when the service was marked is still {@link #running}. */
  public static boolean isDue(Services.ServiceSpec spec, List<Tasks.Task> running) {
    return ComposeLabels.names(spec, ComposeLabels.RESTART_DUE).stream()
        .map(HumanText::instant)
        .anyMatch(
            newest ->
                running.stream()
                    .anyMatch(task -> !HumanText.instant(task.createdAt()).isAfter(newest)));
  }
}
