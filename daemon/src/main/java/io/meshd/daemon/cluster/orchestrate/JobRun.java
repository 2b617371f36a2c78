package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.TaskState;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.RestartTiming;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The current run of a job (swarmkit manager/orchestrator/jobs). Each update of the service starts
 * the next run, which ends the tasks of the last one. Each completion that a replicated job needs
 * has a slot of its own, from 0. A slot whose task failed for good is not opened again.
 */
final class JobRun {
  private final ClusterState state;
  private final ServiceRecord service;
  private final Plan plan;

  JobRun(ClusterState state, ServiceRecord service, Plan plan) {
    this.state = state;
    this.service = service;
    this.plan = plan;
  }

  private boolean has(TaskRecord task) {
    return Objects.equals(task.jobIteration(), service.jobIteration());
  }

  /**
   * Ends the tasks of earlier runs, and returns those of this one. Ended tasks are history, unless
   * the job has no such slot or node any more.
   */
  List<TaskRecord> begin(List<TaskRecord> tasks) {
    List<TaskRecord> ofRun = new ArrayList<>();
    for (TaskRecord task : tasks) {
      TaskState status = task.status().state();
      if (has(task)) {
        ofRun.add(task);
      } else if (!status.terminal() || !hasPlace(task)) {
        plan.end(task, TaskState.REMOVE);
      } else {
        plan.end(task, status == TaskState.COMPLETE ? TaskState.COMPLETE : TaskState.SHUTDOWN);
      }
    }
    return ofRun;
  }

  private boolean hasPlace(TaskRecord task) {
    return ServiceSpecs.global(service.spec())
        ? state.nodes().containsKey(task.nodeId())
        : task.slot() < ServiceSpecs.replicas(service.spec());
  }

  /** Adds slots for as many tasks as may run beside the present ones and are still needed. */
  void openSlots(Map<Long, Slot> bySlot, int most) {
    long busy = bySlot.values().stream().filter(slot -> !slot.finished()).count();
    long free = ServiceSpecs.maxConcurrent(service.spec()) - busy;
    long missing = ServiceSpecs.replicas(service.spec()) - bySlot.size();
    long open = Math.min(most, Math.min(free, missing));
    for (long number = 0; open > 0; number++) {
      if (bySlot.putIfAbsent(number, new Slot(number, "", List.of())) == null) {
        open--;
      }
    }
  }

  /**
   * The first task of this run that each node has rejected, by node ID, if the job's attempts are
   * limited. These stay whatever the history's limit is, so that each leader knows which nodes are
   * left; see {@link SlotPlacement#retriesElsewhere}.
   *
   * @param newestFirst the tasks of one slot
   */
  static Map<String, TaskRecord> firstRejections(
      ServiceRecord service, List<TaskRecord> newestFirst) {
    return newestFirst.stream()
        .filter(task -> task.jobIteration() != null && RestartTiming.limitsAttempts(task.spec()))
        .filter(task -> Objects.equals(task.jobIteration(), service.jobIteration()))
        .filter(task -> task.status().state() == TaskState.REJECTED)
        .collect(Collectors.toMap(TaskRecord::nodeId, task -> task, (_, older) -> older));
  }

  /** Tells the tasks among these that {@link #firstRejections} has. */
  Predicate<TaskRecord> isFirstRejection(List<TaskRecord> newestFirst) {
    Map<String, TaskRecord> first = firstRejections(service, newestFirst);
    return task -> task.equals(first.get(task.nodeId()));
  }

  /** Trims the history of each slot over all runs, but keeps what this run has achieved. */
  void trim(List<TaskRecord> tasks, TaskHistory history) {
    boolean global = ServiceSpecs.global(service.spec());
    tasks.stream()
        .sorted(plan.newestFirst())
        .collect(Collectors.groupingBy(task -> global ? task.nodeId() : task.slot()))
        .values()
        .forEach(
            slot ->
                history.trim(
                    slot,
                    isFirstRejection(slot)
                        .or(
                            task ->
                                has(task)
                                    && (task.equals(slot.getFirst())
                                        || task.status().state() == TaskState.COMPLETE))));
  }
}
