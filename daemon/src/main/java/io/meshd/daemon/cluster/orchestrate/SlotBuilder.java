package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.Availability;
import io.meshd.api.Containers;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.api.settings.DrainTimeout;
import io.meshd.api.settings.PeriodicWork;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.HostAccessCheck;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.RestartTiming;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TaskRuns;
import io.meshd.daemon.state.Times;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** Groups the tasks of a slot by their state, and ends tasks that cannot stay on their node. */
final class SlotBuilder {
  /** Minimum wait for a task that does not end (swarmkit's defaultOldTaskTimeout). */
  static final Duration MIN_STOP_TIMEOUT = Duration.ofMinutes(1);

  private static final Duration DEFAULT_GRACE = Duration.ofSeconds(10);
  private static final Duration MARGIN = Duration.ofSeconds(10);

  /** Time after which a node that is down counts as lost (swarmkit's defaultNodeDownPeriod). */
  static final Duration NODE_LOST_AFTER = Duration.ofHours(24);

  /** Time for an impaired node to recover before its unstarted tasks go elsewhere. */
  private static final Duration IMPAIRED_WAIT = Duration.ofSeconds(5);

  /** Time for the replacement of a task on a drained node to become ready, its pull included. */
  static final Duration DRAIN_WAIT = Duration.ofMinutes(5);

  private final ClusterState state;
  private final ServiceRecord service;
  private final Plan plan;
  private final SlotPlacement placement;

  SlotBuilder(ClusterState state, ServiceRecord service, Plan plan, SlotPlacement placement) {
    this.placement = placement;
    this.state = state;
    this.service = service;
    this.plan = plan;
  }

  Slot build(long number, String nodeId, List<TaskRecord> tasks) {
    Slot slot = new Slot(number, nodeId, tasks.stream().sorted(plan.newestFirst()).toList());
    for (TaskRecord task : slot.tasks) {
      if (!plan.isolate(task, () -> classify(slot, task)) && task.reachable()) {
        slot.live.add(task); // it stays until an update or scaling ends it
      }
    }
    if (!slot.ended.isEmpty() && !plan.isolate(slot.ended.getFirst(), () -> restartEnded(slot))) {
      slot.restartBlocked = true;
    }
    if (slot.completed()) {
      // A node that was thought lost has completed the task, so its replacement is not needed.
      slot.live.forEach(task -> plan.end(task, TaskState.SHUTDOWN));
      slot.live.clear();
    }
    return slot;
  }

  private void classify(Slot slot, TaskRecord task) {
    boolean ended = task.status().state().terminal();
    if (task.wanted() && !task.nodeId().isEmpty() && isMoving(slot)) {
      plan.end(task, TaskState.SHUTDOWN);
      slot.restartBlocked = true;
    } else if (task.wanted() && !ended) {
      keepOrEvict(slot, task);
    } else if (task.wanted() && task.status().state() == TaskState.ORPHANED) {
      end(slot, task);
    } else if (task.wanted()) {
      slot.ended.add(task);
    } else if (!ended && reachable(task)) {
      stop(slot, task);
    } else if (!ended) {
      giveUp(slot, task);
    }
  }

  private boolean isMoving(Slot slot) {
    SlotMove move = service.moves().get(slot.number);
    return move != null && move.phase() != SlotMove.Phase.CANCELLED;
  }

  /**
   * Whether the task waits for an impaired node, and another node may run it instead. One that must
   * never be restarted stays, because it may have started without a report.
   */
  private boolean isStranded(TaskRecord task) {
    NodeRecord node = state.nodes().get(task.nodeId());
    if (node == null
        || !node.impaired()
        || task.status().state().compareTo(TaskState.STARTING) >= 0
        || ServiceSpecs.global(service.spec())
        || RestartTiming.neverRestarts(task.spec())) {
      return false;
    }
    return plan.hasPassed(plan.time(node.updatedAt()).plus(IMPAIRED_WAIT));
  }

  private void keepOrEvict(Slot slot, TaskRecord task) {
    if (isStranded(task)) {
      end(slot, task);
      return;
    }
    if (task.nodeId().isEmpty()
        || (mayStay(task) && !lacksEngine(task))
        || mayFinish(task)
        || mayStillRun(task)
        || awaitsNode(task)) {
      slot.live.add(task);
      return;
    }
    if (servesUntilReplaced(task)) {
      slot.leaving.add(task);
      return;
    }
    end(slot, task);
    if (reachable(task)) {
      slot.stopping.add(task);
    }
  }

  /** Whether the task's container is to start again, on a node that has lost its Engine. */
  private boolean lacksEngine(TaskRecord task) {
    NodeRecord node = state.nodes().get(task.nodeId());
    return node != null && task.status().betweenRuns() && !node.runsContainers();
  }

  /**
   * Whether the task keeps its container while its node or Engine is away, because no successor
   * would run anywhere else. A stopped container also stays on a drained node.
   */
  private boolean awaitsNode(TaskRecord task) {
    NodeRecord node = state.nodes().get(task.nodeId());
    List<String> constraints = Constraint.of(task.spec());
    return task.keepsContainer()
        && node != null
        && (!node.drained() || staysStopped(task))
        && HostAccessCheck.allows(node, task.spec())
        && Constraint.allMatch(constraints, node)
        && (staysStopped(task)
            || state.nodes().values().stream()
                .noneMatch(
                    other ->
                        !other.id().equals(node.id()) && Constraint.allMatch(constraints, other)));
  }

  /**
   * Whether a task that loses its node gets a successor. Under Compose, the restart policy only
   * concerns the exits of a process.
   */
  private boolean isReplaceable(TaskRecord task) {
    return task.keepsContainer() ? !staysStopped(task) : !RestartTiming.neverRestarts(task.spec());
  }

  private boolean staysStopped(TaskRecord task) {
    return task.status().staysStopped() && !TaskRuns.isAskedToStart(task, state);
  }

  /** Whether the task is on a drained node, and its replacement starts first. */
  private boolean servesUntilReplaced(TaskRecord task) {
    NodeRecord node = state.nodes().get(task.nodeId());
    return node != null
        && reachable(task)
        && node.drained()
        && !node.belowVersionFloor() // such a node may be drained because it ignores a rule
        && HostAccessCheck.allows(node, task.spec())
        && task.status().answers()
        && ServiceSpecs.startsFirst(service.spec())
        && ServiceSpecs.mode(service.spec()).equals("replicated")
        && !RestartTiming.neverRestarts(task.spec())
        && !ServiceSpecs.writesToMounts(task.spec())
        && !plan.hasPassed(plan.time(node.updatedAt()).plus(DRAIN_WAIT));
  }

  /** Whether the task is a job's on a drained node. It runs to its end there, as in Swarm. */
  private boolean mayFinish(TaskRecord task) {
    NodeRecord node = state.nodes().get(task.nodeId());
    return task.jobIteration() != null && node != null && reachable(task) && node.drained();
  }

  /** Ends a task that cannot stay on its node. */
  private void end(Slot slot, TaskRecord task) {
    if (isReplaceable(task)) {
      plan.end(task, TaskState.SHUTDOWN);
      return;
    }
    plan.end(task, TaskState.COMPLETE);
    slot.restartBlocked = true;
  }

  /**
   * Whether the task may still run on an unreachable node and must never be restarted. It then
   * stays until the node is lost, because no successor would replace it.
   */
  private boolean mayStillRun(TaskRecord task) {
    NodeRecord node = state.nodes().get(task.nodeId());
    if (node == null || reachable(task) || isReplaceable(task)) {
      return false;
    }
    return !plan.hasPassed(lostAt(node));
  }

  private Instant lostAt(NodeRecord node) {
    return Times.parse(node.updatedAt(), plan.now()).plus(NODE_LOST_AFTER);
  }

  /** Whether the task runs on a reachable node, so that its connections can drain. */
  boolean drains(TaskRecord task) {
    return task.status().answers() && reachable(task);
  }

  /** Whether the task's node exists and is not down. */
  private boolean reachable(TaskRecord task) {
    NodeRecord node = state.nodes().get(task.nodeId());
    return node != null && node.status() != NodeRecord.NodeState.DOWN;
  }

  private boolean mayStay(TaskRecord task) {
    NodeRecord node = state.nodes().get(task.nodeId());
    return node != null
        && node.status() != NodeRecord.NodeState.DOWN
        && !node.drained()
        && HostAccessCheck.allows(node, task.spec())
        && (Constraint.allowStay(service, task, node)
            || Constraint.newlyExclude(state, service, task)
            || changedWhilePaused(task, node));
  }

  /**
   * Whether a paused node no longer meets the task's constraints; it keeps its tasks, as in Swarm.
   */
  private static boolean changedWhilePaused(TaskRecord task, NodeRecord node) {
    return node.spec().is(Availability.PAUSE)
        && !Constraint.allMatch(Constraint.of(task.spec()), node);
  }

  /**
   * Deletes a task of a lost node, which frees its addresses. The last task of a finished slot is
   * kept as orphaned, so that the slot stays finished.
   */
  private void giveUp(Slot slot, TaskRecord task) {
    NodeRecord node = state.nodes().get(task.nodeId());
    Instant until = node == null ? plan.now() : lostAt(node);
    if (until.isAfter(plan.now())) {
      plan.wakeAt(until);
    } else if (slot.finished() && task.equals(slot.newest())) {
      plan.orphan(task);
    } else {
      plan.delete(task);
    }
  }

  /** Time for a task to end: its drain, and its grace period after the signal. */
  private Duration stopTimeout(TaskRecord task) {
    Long nanos = task.spec().containerSpec().stopGracePeriod();
    Duration grace = nanos == null ? DEFAULT_GRACE : Duration.ofNanos(nanos);

    Duration all = DrainTimeout.of(service.spec(), grace).plus(grace).plus(MARGIN);
    return all.compareTo(MIN_STOP_TIMEOUT) > 0 ? all : MIN_STOP_TIMEOUT;
  }

  private void stop(Slot slot, TaskRecord task) {
    Instant until = plan.time(task.updatedAt()).plus(stopTimeout(task));
    boolean overdue = !until.isAfter(plan.now());
    if (task.equals(slot.newest()) && mayWriteToMounts(task)) {
      awaitStop(slot, task, overdue);
      if (!overdue) {
        plan.wakeAt(until);
      }
    } else if (!overdue) {
      if (!leftByScaling(task)
          && !hasSuccessor(slot, task)
          && !isStranded(task)
          && !leftOnImpairedNode(task)) {
        slot.stopping.add(task);
      }
      plan.wakeAt(until);
    }
  }

  /**
   * Lets the task's successor wait without a time limit, because two writers can corrupt a volume.
   * The task's error says so once its stop is not an ordinary one.
   */
  private void awaitStop(Slot slot, TaskRecord task, boolean overdue) {
    slot.stopping.add(task);
    NodeRecord node = state.nodes().get(task.nodeId());
    if (node != null && (overdue || node.impaired())) {
      plan.explainStop(
          task,
          "node "
              + node.hostname()
              + " has not stopped this task, which can write to its mounts: a replacement starts"
              + " only when it has stopped or the node is down");
    }
  }

  private static boolean mayWriteToMounts(TaskRecord task) {
    return task.status().state().compareTo(TaskState.STARTING) >= 0
        && ServiceSpecs.writesToMounts(task.spec());
  }

  /** Whether the slot has got another task since this one was told to end. */
  private boolean hasSuccessor(Slot slot, TaskRecord task) {
    TaskRecord newest = slot.newest();
    return newest != null && plan.time(newest.createdAt()).isAfter(plan.time(task.updatedAt()));
  }

  /**
   * Whether the task was surplus before the service was scaled up again. Its successor does not
   * wait for it, as in Swarm, except if both might write to the same volume.
   */
  private boolean leftByScaling(TaskRecord task) {
    Services.ServiceSpec previous = service.previousSpec();
    return previous != null
        && ServiceSpecs.replicas(previous) < ServiceSpecs.replicas(service.spec())
        && previous.taskTemplate().equals(service.spec().taskTemplate())
        && task.version() < service.version()
        && service.isUpToDate(task)
        && mayStay(task)
        && !hasMounts(task);
  }

  /**
   * Whether the task's node may be unable to stop it. Other nodes already avoid the task, so its
   * successor waits only if both might write to the same volume.
   */
  private boolean leftOnImpairedNode(TaskRecord task) {
    NodeRecord node = state.nodes().get(task.nodeId());
    return node != null
        && node.impaired()
        && !ServiceSpecs.global(service.spec())
        && !hasMounts(task);
  }

  private static boolean hasMounts(TaskRecord task) {
    List<Containers.Mount> mounts = task.spec().containerSpec().mounts();
    return mounts != null && !mounts.isEmpty();
  }

  /** Decides whether and when ended tasks are restarted, by the restart policy and its delay. */
  private void restartEnded(Slot slot) {
    for (TaskRecord task : slot.ended) {
      TaskRecord newest = slot.newest();
      boolean failedMove =
          slot.live.stream().anyMatch(old -> old.specVersion() == task.specVersion())
              && !RollingUpdate.active(service);
      if (newest == null || !task.id().equals(newest.id()) || failedMove) {
        plan.end(task, TaskState.SHUTDOWN);
      } else if (!RestartTiming.allowed(slot.tasks, plan.now())) {
        slot.restartBlocked |= !placement.retriesElsewhere(slot);
        plan.end(task, slot.restartBlocked ? TaskState.COMPLETE : TaskState.SHUTDOWN);
      } else {
        Instant restartTime = restartTime(slot, task);
        if (restartTime.isAfter(plan.now())) {
          plan.wakeAt(restartTime);
          slot.restartBlocked = true;
        } else {
          plan.end(task, TaskState.SHUTDOWN);
        }
      }
    }
  }

  /**
   * Whether the task is a finished run of periodic work, which must not be repeated early on
   * another node. Swarm lets a delay that has begun elapse too (swarmkit's restart.waitRestart).
   */
  private boolean awaitsNextRun(TaskRecord task) {
    return task.status().state() == TaskState.COMPLETE
        && PeriodicWork.is(service.spec())
        && service.isUpToDate(task)
        && !ServiceSpecs.global(service.spec());
  }

  /** Whether the task's failure is its slot's first, and its policy sets no delay or attempts. */
  private boolean skipsDelay(TaskRecord task) {
    NodeRecord node = state.nodes().get(task.nodeId());
    return node != null
        && task.status().state() == TaskState.FAILED
        && !RestartTiming.setsTiming(task.spec())
        && placement.isFirstFailure(task, node);
  }

  /** When to restart a task, by the leader's clock; usually at once if it has to move. */
  private Instant restartTime(Slot slot, TaskRecord task) {
    if ((!mayStay(task) && !awaitsNextRun(task)) || skipsDelay(task)) {
      return plan.now();
    }
    // The delay grows with the slot's failures, but they say nothing about an untried node.
    List<TaskRecord> counted = placement.hasUntriedNode(slot) ? List.of(task) : slot.tasks;
    return plan.time(task.updatedAt()).plus(RestartTiming.delay(counted, plan.now()));
  }
}
