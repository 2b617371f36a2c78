package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.Times;
import io.meshd.daemon.state.volume.LocalVolumes;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the node of a slot's next task by what the slot has been through: it stays with its
 * volumes, and avoids nodes that have rejected it or cannot get its image.
 */
final class SlotPlacement {
  /** In a row, after which a slot tries whether other nodes have its storage. */
  private static final int MOUNT_FAILURES = 3;

  private final ClusterState state;
  private final ServiceRecord service;
  private final NodePicker picker;
  private final VolumeHomes homes;

  /** The nodes that can take a new task; found when the first rejected one needs them. */
  private @Nullable List<String> suitable;

  SlotPlacement(ClusterState state, ServiceRecord service, NodePicker picker, VolumeHomes homes) {
    this.state = state;
    this.service = service;
    this.picker = picker;
    this.homes = homes;
  }

  /** See {@link NodePicker#pick(ServiceRecord, Services.TaskSpec, List, Set)}. */
  NodePicker.Choice pick(Slot slot, Services.TaskSpec task, List<TaskRecord> leaving) {
    TaskRecord model = model(slot);
    ServiceRecord version = model == null ? service : service.asOf(model);
    // Beside an old task, as with start-first, it would be a second writer there.
    boolean alone = slot.live.stream().allMatch(other -> other.nodeId().isEmpty());
    NodeRecord home = alone ? homes.required(slot) : null;
    Set<String> avoided = new HashSet<>(rejectedBy(slot));
    if (home != null && hasLostStorage(slot, home)) {
      avoided.add(home.id());
    } else if (home != null) {
      NodePicker.Choice there = picker.pick(version, task, home);
      return there.nodeId().isEmpty()
          ? new NodePicker.Choice("", explainWait(slot, home, there))
          : there;
    }
    service.pulls().keySet().stream()
        .filter(id -> EarlyPulls.hasFailed(service, id))
        .forEach(avoided::add);
    return picker.pick(version, task, leaving, avoided);
  }

  /**
   * The task whose spec the slot's next one gets, because the service's is known not to start; null
   * if it gets the service's.
   */
  @Nullable TaskRecord model(Slot slot) {
    TaskRecord newest = slot.newest();
    return newest != null
            && !service.isUpToDate(newest)
            && service.updatePaused()
            && HomeFit.causeIn(service.updateStatus()) != null
            && CommandFormat.agreed(state) >= CommandFormat.NODE_DATA
        ? newest
        : null;
  }

  private boolean hasLostStorage(Slot slot, NodeRecord home) {
    TaskRecord last = slot.lastPlaced();
    return last != null
        && last.status().couldNotMount()
        && picker.mountFailures(last, home) >= MOUNT_FAILURES
        && homes.mayLeaveFailingMounts(slot);
  }

  private String explainWait(Slot slot, NodeRecord home, NodePicker.Choice there) {
    Duration wait = homes.waitFor(home, slot);
    picker.watchEverything(); // the cluster's settings can end the wait too
    String why =
        home.status() == NodeRecord.NodeState.DOWN
            ? "it is down"
            : home.active() ? there.why() : "it is paused";
    String limit =
        wait == null
            ? (service.runningUpdate() != null && home.active()
                    ? "if its update is the cause, roll that back; "
                    : "")
                + "to move without its data, drain that node"
            : "it moves without its data at %s, or when that node is drained"
                .formatted(
                    Times.parse(home.updatedAt(), Instant.EPOCH)
                        .plus(wait)
                        .truncatedTo(ChronoUnit.SECONDS));
    return "waiting for node %s, which has its volume: %s%s"
        .formatted(
            home.hostname(), why, LocalVolumes.isMovable(state, service) ? "; " + limit : "");
  }

  /** The nodes that the replacement of a running task may get, the most likely first. */
  List<NodeRecord> candidates(Slot slot, TaskRecord old) {
    picker.watchEverything();
    NodeRecord home = homes.required(slot);
    if (home != null) {
      return List.of(home);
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
    return !tried.containsAll(suitable) && homes.required(slot) == null;
  }

  private Set<String> rejectedBy(Slot slot) {
    TaskRecord last = slot.lastPlaced();
    return last != null && last.status().state() == TaskState.REJECTED && service.isUpToDate(last)
        ? picker.rejectedBy(last)
        : Set.of();
  }
}
