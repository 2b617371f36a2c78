package io.meshd.cli.service;

import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Shows how many tasks of a job's current run are complete, in the words of Docker's CLI. */
final class JobProgress {
  /** Number of the state {@code complete}, the end of a bar. */
  private static final int COMPLETE = 10;

  private final Progress progress;
  private boolean drawn;

  JobProgress(Progress progress) {
    this.progress = progress;
  }

  void show(Rollout rollout) {
    Services.Service service = rollout.service();
    Services.ServiceMode mode = service.spec().mode();
    Services.ReplicatedJob job = mode == null ? null : mode.replicatedJob();
    Map<String, Tasks.Task> shown = new LinkedHashMap<>();
    rollout.current().stream()
        .filter(task -> TaskStates.number(state(task)) > 0)
        .sorted(Comparator.comparingLong(TaskStates::slot))
        .forEach(task -> shown.merge(name(task, job), task, JobProgress::lower));
    if (job == null && shown.isEmpty()) {
      progress.show("job progress", "waiting for tasks");
      return;
    }
    long total = job == null ? shown.size() : total(job);
    if (!drawn) {
      draw(job, total);
      drawn = true;
    }
    if (total <= Progress.MAX_BARS) {
      shown.forEach((name, task) -> progress.show(name, task, COMPLETE));
    }
    long complete = shown.values().stream().filter(task -> task.is(TaskState.COMPLETE)).count();
    long active = shown.values().stream().filter(task -> !TaskStates.ended(state(task))).count();
    overall(job, complete, active, total);
  }

  private static String name(Tasks.Task task, Services.@Nullable ReplicatedJob job) {
    return job == null
        ? String.valueOf(task.nodeId())
        : TaskStates.slot(task) + 1 + "/" + total(job);
  }

  /** Chooses the task with the lower state: a failed task has another one beside it. */
  private static Tasks.Task lower(Tasks.Task a, Tasks.Task b) {
    return TaskStates.number(state(b)) < TaskStates.number(state(a)) ? b : a;
  }

  private static long total(Services.ReplicatedJob job) {
    return job.totalCompletions() == null ? 1 : job.totalCompletions();
  }

  private static String state(Tasks.Task task) {
    return task.status().state();
  }

  /** Shows the lines in their order, before there are tasks. */
  private void draw(Services.@Nullable ReplicatedJob job, long total) {
    overall(job, 0, 0, total);
    for (int i = 1; job != null && i <= total && total <= Progress.MAX_BARS; i++) {
      progress.show(i + "/" + total, " ");
    }
  }

  private void overall(
      Services.@Nullable ReplicatedJob job, long complete, long active, long total) {
    progress.show(
        "job progress",
        padded(complete, total) + " out of " + total + " complete",
        (int) complete,
        Math.clamp(total, 0, Integer.MAX_VALUE));
    if (job != null) {
      long concurrent = job.maxConcurrent() == null ? 1 : job.maxConcurrent();
      long wanted = Math.min(total - complete, concurrent);
      progress.show(
          "active tasks",
          padded(active, concurrent) + " out of " + padded(wanted, concurrent) + " tasks");
    }
  }

  /** A number as wide as the highest one, so that the line does not move. */
  private static String padded(long number, long highest) {
    return ("%" + Long.toString(highest).length() + "d").formatted(number);
  }
}
