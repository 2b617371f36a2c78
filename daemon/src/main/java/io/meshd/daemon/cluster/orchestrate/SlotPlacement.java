package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.LocalVolumes;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.time.Duration;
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
  /** Covers a restart of the node's Engine or of its meshd. */
  private static final Duration VOLUME_WAIT = Duration.ofMinutes(2);

  private final ClusterState state;
  private final ServiceRecord service;
  private final NodePicker picker;
  private final Plan plan;
  private final VolumeHomes homes;

  /** The nodes that can take a new task; found when the first rejected one needs them. */
  private @Nullable List<String> suitable;

  SlotPlacement(
      ClusterState state, ServiceRecord service, NodePicker picker, Plan plan, VolumeHomes homes) {
    this.state = state;
    this.service = service;
    this.picker = picker;
    this.plan = plan;
    this.homes = homes;
  }

  /** See {@link NodePicker#pick(ServiceRecord, Services.TaskSpec, List, Set)}. */
  NodePicker.Choice pick(Slot slot, Services.TaskSpec task, List<TaskRecord> leaving) {
    // A rollback may have start-first, although the service's updates do not.
    boolean alone = slot.live.stream().allMatch(other -> other.nodeId().isEmpty());
    NodeRecord home = alone ? homes.required(slot) : null;
    if (home != null) {
      NodePicker.Choice there = picker.pick(service, task, home);
      if (!there.nodeId().isEmpty()) {
        return there;
      }
      if (!hasWaitedLongEnough(slot, home)) {
        return new NodePicker.Choice(
            "",
            "waiting for node %s, which has its volume: %s%s"
                .formatted(
                    home.hostname(),
                    home.active() ? there.why() : "it is paused",
                    fitsPlatform(home) && LocalVolumes.isMovable(state, service)
                        ? "; after two minutes the task may move without its data"
                        : ""));
      }
    }
    Set<String> avoided = new HashSet<>(rejectedBy(slot));
    service.pulls().keySet().stream()
        .filter(id -> EarlyPulls.hasFailed(service, id))
        .forEach(avoided::add);
    return picker.pick(service, task, leaving, avoided);
  }

  /** Never for an image of the wrong platform, since an error of the image must not lose data. */
  private boolean hasWaitedLongEnough(Slot slot, NodeRecord home) {
    return !slot.live.isEmpty()
        && fitsPlatform(home)
        && plan.hasPassed(plan.time(slot.live.getFirst().createdAt()).plus(VOLUME_WAIT));
  }

  private boolean fitsPlatform(NodeRecord node) {
    return ImagePlatforms.include(
        service.spec().taskTemplate().placement(), node.description().platform());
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
