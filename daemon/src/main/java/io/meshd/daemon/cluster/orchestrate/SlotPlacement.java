package io.meshd.daemon.cluster.orchestrate;

import com.google.common.collect.Sets;
import io.meshd.api.DiskLevel;
import io.meshd.api.Services;
import io.meshd.api.SourceKind;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.UpdateObstacle;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.volume.LocalVolumes;
import io.meshd.daemon.state.volume.SlotHold;
import io.meshd.daemon.state.volume.VolumeWriters;
import io.meshd.daemon.state.volume.WaitingSlot;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the node of a slot's next task by what the slot has been through: it stays with its
 * volumes, and avoids nodes that have rejected it or cannot get its image.
 */
final class SlotPlacement {
  private final VolumeWriters writers;
  private final ClusterState state;
  private final ServiceRecord service;

  private final NodePicker picker;
  private final VolumeHomes homes;

  /** The nodes that can take a new task; found when the first rejected one needs them. */
  private @Nullable List<String> suitable;

  SlotPlacement(
      VolumeWriters writers, ServiceRecord service, NodePicker picker, VolumeHomes homes) {
    this.writers = writers;
    this.state = writers.state();
    this.service = service;

    this.picker = picker;
    this.homes = homes;
  }

  /** See {@link NodePicker#pick(ServiceRecord, Services.TaskSpec, List, Set, String)}. */
  NodePicker.Choice pick(Slot slot, Services.TaskSpec task, List<TaskRecord> leaving) {
    TaskRecord model = model(slot);
    ServiceRecord version = model == null ? service : service.asOf(model);
    SlotHold hold = holdOf(slot, version, task);
    // Beside an old task, as with start-first, a slot that is not held avoids a second writer.
    boolean alone = slot.live.stream().allMatch(other -> other.nodeId().isEmpty());
    NodePicker.Choice choice = null;
    if (!hold.mayLeave() && (alone || hold.held())) {
      choice = pickWithData(slot, hold, version, task);
    }
    // A first writer joins the readers of its volume only if their node can take it.
    if (choice == null || (choice.nodeId().isEmpty() && !hold.held() && !homes.hasHome(slot))) {
      Set<String> avoided = new HashSet<>(rejectedBy(slot));
      service.pulls().keySet().stream()
          .filter(id -> EarlyPulls.hasFailed(service, id))
          .forEach(avoided::add);
      TaskRecord last = slot.lastPlaced();
      choice = picker.pick(version, task, leaving, avoided, last == null ? "" : last.nodeId());
    }
    if (!choice.nodeId().isEmpty() && homes.hold()) {
      writers.place(service, slot.number, choice.nodeId());
    } else if (choice.nodeId().isEmpty()
        && (LocalVolumes.areTracked(service) || hasOtherMounts(service, task))) {
      picker.watchEverything(); // a writer or a move of its volume may appear
    }
    return choice;
  }

  /** A task that waits since before an update still mounts the sources of its own spec. */
  private SlotHold holdOf(Slot slot, ServiceRecord version, Services.TaskSpec task) {
    return slot.live.stream()
        .filter(one -> one.nodeId().isEmpty() && one.spec().equals(task))
        .filter(_ -> hasOtherMounts(version, task))
        .map(outdated -> homes.of(slot, service.asOf(outdated)))
        .filter(SlotHold::held)
        .findFirst()
        .orElseGet(() -> homes.of(slot, version));
  }

  private static boolean hasOtherMounts(ServiceRecord version, Services.TaskSpec task) {
    return !ServiceSpecs.mounts(task).equals(ServiceSpecs.mounts(version.spec().taskTemplate()));
  }

  private NodePicker.Choice pickWithData(
      Slot slot, SlotHold hold, ServiceRecord version, Services.TaskSpec task) {
    NodeRecord node = hold.requiredNode(state);
    String detail = null;

    if (node != null) {
      NodePicker.Choice there = picker.pick(version, task, node);
      if (!there.nodeId().isEmpty()) {
        return there;
      }
      detail = there.why();
    }
    return picker.postpone(WaitingSlot.of(writers, service, slot.number, hold, detail).error());
  }

  /** See {@link VolumeHomes#startsFirst}. */
  boolean startsFirst(Slot slot) {
    return homes.startsFirst(slot);
  }

  /**
   * The task whose spec the slot's next one gets, because the service's is known not to start; null
   * if it gets the service's.
   */
  @Nullable TaskRecord model(Slot slot) {
    TaskRecord newest = slot.newest();
    return newest != null
            && !(service.isUpToDate(newest)
                && Constraint.of(newest.spec())
                    .equals(Constraint.of(service.spec().taskTemplate())))
            && service.updatePaused()
            && UpdateObstacle.of(service.updateStatus()) != null
            && mayRunAtHome(slot, newest)
        ? newest
        : null;
  }

  /** False once a move has taken the slot to a node that only the service's spec allows. */
  private boolean mayRunAtHome(Slot slot, TaskRecord model) {
    SlotMove move = service.moves().get(slot.number);
    VolumeHome home = service.homes().get(slot.number);
    NodeRecord node =
        state.nodes().get(move != null ? move.to() : home != null ? home.nodeId() : "");
    return node == null || Constraint.allMatch(Constraint.of(model.spec()), node);
  }

  /** The nodes that the replacement of a running task may get, the most likely first. */
  List<NodeRecord> candidates(Slot slot, TaskRecord old) {
    picker.watchEverything();
    SlotHold hold = homes.of(slot);
    if (!hold.mayLeave()) {
      return Stream.ofNullable(hold.requiredNode(state)).toList();
    }
    List<NodeRecord> found =
        ServiceSpecs.global(service.spec()) ? List.of() : picker.forReplacementOf(service, old);
    return found.isEmpty() ? Stream.ofNullable(state.nodes().get(old.nodeId())).toList() : found;
  }

  /**
   * Whether the slot's last task was rejected, and its next one gets a node that has not done so.
   */
  boolean hasUntriedNode(Slot slot) {
    Set<String> tried = rejectedBy(slot);
    if (tried.isEmpty() || ServiceSpecs.global(service.spec())) {
      return false;
    }
    if (suitable == null) {
      suitable =
          picker.forReplacementOf(service, slot.tasks.getFirst()).stream()
              .map(NodeRecord::id)
              .toList();
    }
    return !tried.containsAll(suitable) && homes.of(slot).mayLeave();
  }

  /**
   * Whether a job's slot gets another task although its restart policy allows none. The last one
   * was rejected, so its process has never run. A disk may be the reason: that of its node, or that
   * of a node which was passed over. And the job mounts nothing that differs between nodes.
   */
  boolean retriesElsewhere(Slot slot) {
    TaskRecord last = slot.tasks.getFirst();
    return last.equals(JobRun.firstRejections(service, slot.tasks).get(last.nodeId()))
        && ServiceSpecs.mounts(last.spec()).stream().noneMatch(SourceKind::mayHaveLocalData)
        && hasUntriedNode(slot)
        && Stream.concat(
                Stream.of(last.nodeId()),
                Objects.requireNonNull(suitable).stream()
                    .filter(id -> !rejectedBy(slot).contains(id)))
            .map(state.nodes()::get)
            .anyMatch(node -> node != null && node.disk() != DiskLevel.OK);
  }

  /** See {@link RecentFailures#isFirst}. */
  boolean isFirstFailure(TaskRecord task, NodeRecord node) {
    return picker.isFirstFailure(task, node);
  }

  private Set<String> rejectedBy(Slot slot) {
    TaskRecord last = slot.lastPlaced();
    return last != null && last.status().state() == TaskState.REJECTED && service.isUpToDate(last)
        ? Sets.union(picker.rejectedBy(last), JobRun.firstRejections(service, slot.tasks).keySet())
        : Set.of();
  }
}
