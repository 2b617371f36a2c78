package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.Services;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.RestartTiming;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.format.StateLimit;
import java.time.Instant;
import java.util.List;
import java.util.function.Predicate;

/**
 * Deletes old tasks of a service beyond the cluster's history limit per slot, which includes the
 * running task. Keeps as many as the restart policy has to count, and those that show a crash loop,
 * except tasks with a future time.
 */
final class TaskHistory {
  /** Restart attempts that can be counted while the state is past its limit. */
  private static final int MAX_ATTEMPTS_AT_LIMIT = 100;

  /** Tasks that a slot in a crash loop keeps at least: as many as with the default limit. */
  private static final int KEPT_IN_CRASH_LOOP = 5;

  private final ClusterState state;
  private final Plan plan;
  private final long attempts;

  /** Number of tasks to keep; negative for all. */
  private final long keep;

  TaskHistory(ClusterState state, ServiceRecord service, Plan plan) {
    this.plan = plan;
    ClusterRecord cluster = state.cluster();
    Services.RestartPolicy policy = service.spec().taskTemplate().restartPolicy();
    this.state = state;
    attempts = policy == null || policy.maxAttempts() == null ? 0 : policy.maxAttempts();
    long limit = cluster == null ? 0 : cluster.taskHistoryLimit();
    keep = attempts > 0 ? Math.min(attempts, Integer.MAX_VALUE) + 1 : limit;
  }

  /**
   * @param newestFirst the tasks of one slot
   * @param stays tells tasks that are kept whatever the limit says
   */
  void trim(List<TaskRecord> newestFirst, Predicate<TaskRecord> stays) {
    long surplus = keep < 0 ? 0 : newestFirst.size() - keep;
    if (surplus > 0 && keep < KEPT_IN_CRASH_LOOP) {
      surplus = Math.min(surplus, newestFirst.size() - keptForCrashes(newestFirst));
    }
    delete(newestFirst, surplus, stays);
  }

  /**
   * How many of the newest tasks stay because the restart delay, doctor and the metrics count their
   * crashes. None do once the slot's task is stable, or while the state is past its limit.
   */
  private int keptForCrashes(List<TaskRecord> newestFirst) {
    TaskRecord newest = newestFirst.getFirst();
    boolean ended = newest.status().state().terminal();
    List<TaskRecord> past = ended ? newestFirst : newestFirst.subList(1, newestFirst.size());
    int crashes = past.isEmpty() ? 0 : RestartTiming.crashes(past, plan.now());
    if (crashes == 0 || StateLimit.isExceeded(state)) {
      return 0;
    }
    boolean awaitsRestart = ended && newest.wanted();
    if (!awaitsRestart) {
      Instant stable = plan.time(newest.createdAt()).plus(RestartTiming.STABLE);
      if (!stable.isAfter(plan.now())) {
        return 0;
      }
      plan.wakeAt(stable);
    }
    return Math.min(ended ? crashes : crashes + 1, KEPT_IN_CRASH_LOOP);
  }

  /**
   * Deletes the oldest task of a slot that gets a new one, if the state is past its limit. Tasks
   * are still replaced then, which must not make the state grow.
   */
  void makeRoom(List<TaskRecord> newestFirst, Predicate<TaskRecord> stays) {
    if (newestFirst.size() > Math.clamp(attempts, 1, MAX_ATTEMPTS_AT_LIMIT)
        && StateLimit.isExceeded(state)) {
      delete(newestFirst, 1, stays.or(newestFirst.getFirst()::equals));
    }
  }

  private void delete(List<TaskRecord> newestFirst, long count, Predicate<TaskRecord> stays) {
    long surplus = count;
    for (TaskRecord task : newestFirst.reversed()) {
      if (task.status().state().terminal()
          && !task.wanted()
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
