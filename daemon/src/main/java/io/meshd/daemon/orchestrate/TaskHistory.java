package io.meshd.daemon.orchestrate;

import io.meshd.api.Services;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TaskState;
import java.util.List;
import java.util.function.Predicate;

/**
 * Deletes old tasks of a service beyond the cluster's history limit per slot, which includes the
 * running task. Keeps as many as the restart policy has to count, except tasks with a future time.
 */
final class TaskHistory {
  private final Plan plan;

  /** Number of tasks to keep; negative for all. */
  private final long keep;

  TaskHistory(ClusterState state, ServiceRecord service, Plan plan) {
    this.plan = plan;
    ClusterRecord cluster = state.cluster();
    Services.RestartPolicy policy = service.spec().taskTemplate().restartPolicy();
    long attempts = policy == null || policy.maxAttempts() == null ? 0 : policy.maxAttempts();
    long limit = cluster == null ? 0 : cluster.taskHistoryLimit();
    keep = attempts > 0 ? Math.min(attempts, Integer.MAX_VALUE) + 1 : limit;
  }

  /**
   * @param newestFirst the tasks of one slot
   * @param stays tells tasks that are kept whatever the limit says
   */
  void trim(List<TaskRecord> newestFirst, Predicate<TaskRecord> stays) {
    long surplus = keep < 0 ? 0 : newestFirst.size() - keep;
    for (TaskRecord task : newestFirst.reversed()) {
      if (task.status().state().terminal()
          && task.desiredState().compareTo(TaskState.RUNNING) > 0
          && !stays.test(task)
          && (surplus-- > 0 || willSeemNewest(task, newestFirst.getFirst()))) {
        plan.delete(task);
      }
    }
  }

  /** Whether the task would count as the newest one as soon as its wrong time has come. */
  private boolean willSeemNewest(TaskRecord task, TaskRecord newest) {
    return plan.misdated(task) && !plan.misdated(newest);
  }
}
