package io.meshd.daemon.cluster.orchestrate;

import com.google.common.collect.Comparators;
import io.meshd.api.FixedText;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.api.settings.WaitFor;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.DeployMark;
import io.meshd.daemon.state.RestartTiming;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.view.StartOrder;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides which tasks of a service wait for the services of its label {@link WaitFor}: those of its
 * first start and of its updates, but no replacement of a task that failed or lost its node.
 *
 * <p>Docker's client sends a stack's services one by one, in any order. So its update also waits
 * until the stack has stopped changing, because the awaited service may be next.
 */
final class StartWait {
  /** Longer than a client takes for a service, with its request to the registry. */
  private static final Duration QUIET = Duration.ofSeconds(5);

  private static final Duration LONGEST_DEPLOY = Duration.ofMinutes(1);

  private final ClusterState state;
  private final ServiceRecord service;
  private final Plan plan;
  private final UpdatedTasks updated;
  private final StartOrder.@Nullable Obstacle obstacle;
  private @Nullable String ofUpdate;
  private boolean firstStart;

  StartWait(
      ClusterState state,
      ServiceRecord service,
      Plan plan,
      UpdatedTasks updated,
      StartOrder.@Nullable Obstacle obstacle) {
    this.state = state;
    this.service = service;
    this.plan = plan;
    this.updated = updated;
    this.obstacle = obstacle;
  }

  /** Call it first. Returns whether changes of other services can start or end a wait. */
  boolean examine(List<TaskRecord> tasks) {
    List<String> names = WaitFor.of(service.spec());
    if (names.isEmpty()) {
      return false;
    }
    firstStart = tasks.stream().allMatch(StartOrder::waits);
    boolean changing =
        service.jobStatus() != null
            ? firstStart && service.previousSpec() != null
            : service.mayBeUpdating() && tasks.stream().anyMatch(this::awaitsUpdate);
    ofUpdate =
        obstacle == null && changing && !wasSentInOrder() && !plan.hasPassed(endOfDeploy())
            ? names.getFirst() + ", in case the same deploy changes it"
            : obstacle == null ? null : obstacle.text();
    return changing || obstacle != null || RollingUpdate.active(service);
  }

  /** Whether meshctl has sent the spec from a stack file, and so after those that it waits for. */
  private boolean wasSentInOrder() {
    DeployMark deploy = service.deploy();
    return deploy != null && deploy.current() && ComposeLabels.node(service.spec()) == null;
  }

  private boolean awaitsUpdate(TaskRecord task) {
    return task.desiredState() != TaskState.SHUTDOWN && !updated.isCurrent(task);
  }

  /** Why an update may not take its next slot, or null. */
  @Nullable String ofUpdate() {
    return ofUpdate;
  }

  /** What the slot's next task gets in place of a node; null if it may start. */
  NodePicker.@Nullable Choice of(Slot slot) {
    String why =
        firstStart
            ? ofUpdate
            : obstacle != null && !obstacle.mayNeverEnd() && isInUpdate(slot)
                ? obstacle.text()
                : null;
    return why == null ? null : new NodePicker.Choice("", FixedText.TASK_AWAITS_SERVICE.text(why));
  }

  private boolean isInUpdate(Slot slot) {
    TaskRecord last = slot.lastPlaced();
    return last != null
        && service.mayBeUpdating()
        && !service.rolledBack()
        && !updated.isCurrent(last)
        && !RestartTiming.endedByItself(last)
        && !updated.hasLostNode(last);
  }

  private Instant endOfDeploy() {
    Instant own = changedAt(service);
    Instant latest = own.plus(LONGEST_DEPLOY);
    String stack = ServiceSpecs.stack(service.spec());
    if (stack == null || latest.isBefore(plan.now())) {
      return own.plus(QUIET);
    }
    Instant last =
        state.services().values().stream()
            .filter(other -> stack.equals(ServiceSpecs.stack(other.spec())))
            .map(this::changedAt)
            .reduce(own, Comparators::max);
    return Comparators.min(latest, last.plus(QUIET));
  }

  /** The last change by a user. The status of an update changes the record later on. */
  private Instant changedAt(ServiceRecord changed) {
    Services.UpdateStatus update = changed.updateStatus();
    return plan.time(
        update == null || update.startedAt() == null ? changed.updatedAt() : update.startedAt());
  }
}
