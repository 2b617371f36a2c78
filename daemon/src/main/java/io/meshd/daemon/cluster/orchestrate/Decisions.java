package io.meshd.daemon.cluster.orchestrate;

import com.google.common.collect.Sets;
import io.meshd.api.TaskState;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.RecordGroups;
import io.meshd.daemon.state.RecordMap;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.Times;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.view.StartOrder;
import io.meshd.daemon.state.volume.VolumeWriters;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Computes the commands that the leader proposes next, from the state, the start times of tasks and
 * the clock. None are left when the tasks match their services.
 *
 * <p>Looks only at services that are due, so a decision costs what has changed, not what the
 * cluster runs. A service is due when
 *
 * <ul>
 *   <li>its record, one of its tasks or the node of one has changed; for a global service, any node
 *   <li>a time has come that the last look named, such as the end of a restart delay
 *   <li>the last look found something to do
 *   <li>a task has no node, and what it waits for has changed ({@link NodePicker.Wait})
 * </ul>
 *
 * <p>Each service has a {@link Plan} of its own. An exception drops only that plan, and becomes one
 * of the {@link ServiceProblems}.
 *
 * <p>A new object finds all services due. Not thread-safe.
 */
final class Decisions {
  private final Ids ids;
  private final TaskStarts starts;
  private final RemovedPorts removedPorts;
  private final RecentFailures failures;
  private final ServiceProblems problems;

  private final RecordGroups<TaskRecord> tasksByService =
      new RecordGroups<>(task -> List.of(task.serviceId()));
  private final RecordGroups<TaskRecord> tasksByNode =
      new RecordGroups<>(task -> List.of(task.nodeId()));
  private final StartOrder startOrder = new StartOrder();
  private final NodeLoads loads = new NodeLoads();

  /** IDs of global services, which any node may concern. */
  private final Set<String> global = new HashSet<>();

  /** IDs of services to look at. */
  private final Set<String> due = new HashSet<>();

  // IDs of services with a task that has no node.
  private final Set<String> waitingForNodes = new HashSet<>();
  private final Set<String> waitingForLoads = new HashSet<>();

  private boolean loadsChanged;

  /** When services are due at the latest, by ID. */
  private final Map<String, Instant> wakes = new HashMap<>();

  private ClusterState known = ClusterState.empty();

  /** The time of the last decision. */
  private Instant last = Instant.MIN;

  /**
   * @param wakeAt when to decide again even without a new state, or null
   */
  record Decision(List<Batches.Batch> batches, @Nullable Instant wakeAt) {
    List<Command> commands() {
      return batches.stream().map(Batches.Batch::command).toList();
    }
  }

  Decisions(
      Ids ids,
      TaskStarts starts,
      RemovedPorts removedPorts,
      RecentFailures failures,
      ServiceProblems problems) {
    this.ids = ids;
    this.starts = starts;
    this.removedPorts = removedPorts;
    this.failures = failures;
    this.problems = problems;
  }

  /** The commands in the order to propose them; none when the tasks match their services. */
  Decision decide(ClusterState state, Instant now) {
    follow(state);
    // A manager below the version floor could not record where the slots have their data.
    if (state.cluster() == null || CommandFormat.hasTooOldManager(state)) {
      return new Decision(List.of(), null);
    }
    // After the clock was set back, the planned times would come too late, so every service is due.
    boolean setBack = now.isBefore(last);
    last = now;
    wakes.forEach(
        (id, at) -> {
          if (setBack || !at.isAfter(now)) {
            due.add(id);
          }
        });
    NodePicker picker = new NodePicker(state, now, loads, removedPorts, failures);
    VolumeWriters writers = new VolumeWriters(state);
    List<Plan> plans = new ArrayList<>();
    for (String id :
        Sets.union(due, waitingForLoads).stream().sorted(oldestFirst(state)).toList()) {
      if (!due.contains(id) && !loadsChanged && !picker.hasPlaced()) {
        continue;
      }
      Plan plan = decide(writers, id, picker, now);
      if (!plan.steps().isEmpty()) {
        plans.add(plan);
      }
    }
    loadsChanged = picker.hasPlaced(); // those places are free again if the commands fail
    return new Decision(
        Batches.of(plans, problems, Times.format(now)),
        wakes.values().stream().min(Comparator.naturalOrder()).orElse(null));
  }

  /** Decides on one service, and notes when it has to be looked at again. */
  private Plan decide(VolumeWriters writers, String id, NodePicker picker, Instant now) {
    ClusterState state = writers.state();
    ServiceRecord service = state.services().get(id);
    List<TaskRecord> tasks = tasksByService.of(state.tasks(), id);
    Set<Step> delayed = problems.delayed(id, now);
    Plan plan = new Plan(id, service, now, ids, delayed);
    if (service == null) {
      for (TaskRecord task : tasks) {
        if (task.oneOff()) {
          OneOffRemoval.decide(state, task, plan);
        } else {
          plan.end(task, TaskState.REMOVE);
        }
      }
    } else if (!plan.delays(Step.DECIDE)) {
      try {
        reconcile(writers, service, tasks, picker, plan);
      } catch (RuntimeException | StackOverflowError e) {
        problems.failed(id, Step.DECIDE, "internal error: " + e, e, now);
        plan = new Plan(id, service, now, ids, delayed);
      }
    }
    for (TaskRecord task : tasks) {
      deleteIfEnded(state, task, plan);
    }
    NodePicker.NodeError error = picker.takeError();
    if (error != null) {
      problems.failed(id, Step.CHECK_NODE, error.text(), error.cause(), now);
    }
    Plan.TaskError ofTask = plan.taskError();
    if (ofTask != null) {
      problems.failed(id, Step.CHECK_TASK, ofTask.text(), ofTask.cause(), now);
    }
    problems.retain(id, plan.steps(), now);
    NodePicker.Wait wait = picker.takeWait();
    set(due, id, !plan.steps().isEmpty() || wait == NodePicker.Wait.ANYTHING);
    set(waitingForNodes, id, wait != NodePicker.Wait.NOTHING);
    set(waitingForLoads, id, wait == NodePicker.Wait.LOADS);
    Instant retry = problems.nextRetry(id, now);
    if (retry != null) {
      plan.wakeAt(retry);
    }
    Instant wake = plan.nextWake();
    if (wake == null) {
      wakes.remove(id);
    } else {
      wakes.put(id, wake);
    }
    return plan;
  }

  private static void set(Set<String> ids, String id, boolean member) {
    var _ = member ? ids.add(id) : ids.remove(id);
  }

  private void reconcile(
      VolumeWriters writers,
      ServiceRecord service,
      List<TaskRecord> tasks,
      NodePicker picker,
      Plan plan) {
    if (!FailedSpec.drop(service, plan)) {
      new ServiceTasks(
              writers, service, picker, plan, starts, startOrder.obstacle(writers.state(), service))
          .reconcile(
              tasks.stream().filter(task -> task.desiredState() != TaskState.REMOVE).toList());
    }
  }

  /** Orders service IDs by creation, after those of removed services. */
  private static Comparator<String> oldestFirst(ClusterState state) {
    return Comparator.<String, String>comparing(
            id -> {
              ServiceRecord service = state.services().get(id);
              return service == null ? "" : service.createdAt();
            })
        .thenComparing(Comparator.naturalOrder());
  }

  /** Deletes a task marked for removal once it has ended or its node is down or removed. */
  private static void deleteIfEnded(ClusterState state, TaskRecord task, Plan plan) {
    if (task.desiredState() != TaskState.REMOVE) {
      return;
    }
    NodeRecord node = state.nodes().get(task.nodeId());
    if (task.status().state().terminal()
        || node == null
        || node.status() == NodeRecord.NodeState.DOWN) {
      plan.delete(task);
    }
  }

  /** Finds out which services the changes since the last decision concern. */
  @SuppressWarnings("ReferenceEquality") // versions share unchanged maps
  private void follow(ClusterState state) {
    failures.follow(state);
    RecordMap.changes(known.tasks(), state.tasks(), this::changeTask);
    RecordMap.changes(known.services(), state.services(), this::changeService);
    Set<String> nodes = new HashSet<>();
    RecordMap.changes(known.nodes(), state.nodes(), (id, old, next) -> nodes.add(id));
    for (String id : nodes) {
      tasksByNode.of(state.tasks(), id).forEach(task -> due.add(task.serviceId()));
    }
    if (!nodes.isEmpty()) {
      due.addAll(global);
    }
    if (!nodes.isEmpty() || known.networks() != state.networks()) {
      due.addAll(waitingForNodes);
    }
    // A new log format has more to record about the slots' data.
    if (historyLimit(known.cluster()) != historyLimit(state.cluster())
        || (!nodes.isEmpty() && CommandFormat.agreed(known) != CommandFormat.agreed(state))) {
      due.addAll(state.services().keySet());
    }
    known = state;
  }

  private void changeTask(String id, @Nullable TaskRecord old, @Nullable TaskRecord next) {
    loads.change(old, next);
    if (old != null) {
      due.add(old.serviceId());
      loadsChanged |= !old.nodeId().isEmpty();
    }
    if (next != null) {
      due.add(next.serviceId());
      loadsChanged |= !next.nodeId().isEmpty();
    }
  }

  private void changeService(String id, @Nullable ServiceRecord old, @Nullable ServiceRecord next) {
    due.add(id);
    loadsChanged |= old != null; // tasks that do not run yet hold their service's ports

    if (old != null && (next == null || !old.spec().equals(next.spec()))) {
      problems.forget(id);
    }
    set(global, id, next != null && ServiceSpecs.global(next.spec()));
  }

  private static long historyLimit(@Nullable ClusterRecord cluster) {
    return cluster == null ? 0 : cluster.taskHistoryLimit();
  }
}
