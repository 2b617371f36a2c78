package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.DiskLevel;
import io.meshd.api.OneOffs;
import io.meshd.api.Services;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.volume.LocalVolumes;
import io.meshd.daemon.state.volume.SlotHold;
import io.meshd.daemon.state.volume.SlotSource;
import io.meshd.daemon.state.volume.VolumeWriters;
import io.meshd.daemon.state.volume.WaitingSlot;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the slot and the node of a one-off task. It runs where the slot's data is, or not at all:
 * on an empty or old copy, a migration or a backup would seem to succeed.
 */
public final class OneOffPlacement {
  private final ClusterState state;
  private final ServiceRecord service;
  private final ServiceRecord job;
  private final Instant now;
  private final NodePicker picker;

  /** The service's tasks, the newest first. */
  private final List<TaskRecord> tasks;

  public record Place(long slot, String nodeId) {}

  /**
   * @param service as the user wants it for this command; the state need not have it
   * @param job the task's own spec
   */
  public OneOffPlacement(
      ClusterState state, ServiceRecord service, Services.ServiceSpec job, Instant now) {
    this.state = state;
    this.service = service;
    this.now = now;
    this.job = ServiceRecord.unstored(OneOffs.serviceId(service.name()), job);
    NodeLoads loads = new NodeLoads();
    state.tasks().values().forEach(task -> loads.change(null, task));
    picker = new NodePicker(state, now, loads, new RemovedPorts(), new RecentFailures());
    tasks =
        state.tasks().values().stream()
            .filter(task -> task.serviceId().equals(service.id()))
            .sorted(Comparator.comparing(TaskRecord::createdAt).reversed())
            .toList();
  }

  /**
   * @param which the slot that the user has named, or the node of a global service; or null
   * @throws Refusal if the place is unknown, or its node cannot take the task
   */
  public Place find(@Nullable String which) {
    return ServiceSpecs.global(service.spec()) ? global(which) : replicated(slot(which));
  }

  private Place global(@Nullable String hostname) {
    if (hostname != null) {
      List<NodeRecord> named =
          state.nodes().values().stream().filter(one -> one.hostname().equals(hostname)).toList();
      return on(
          0,
          NodeRecord.preferUp(named, NodeRecord::up).stream()
              .findFirst()
              .orElseThrow(() -> Refusal.notFound("node", hostname)));
    }
    Place any = anywhere(0, tasks);
    if (writes() && LocalVolumes.hasOtherNode(state, service, any.nodeId)) {
      throw Refusal.invalid(
          "service %1$s has data on each node: name one, such as %1$s.%2$s"
              .formatted(service.name(), state.hostname(any.nodeId)));
    }
    return any;
  }

  private long slot(@Nullable String which) {
    long first = ServiceSpecs.job(service.spec()) ? 0 : 1;
    TreeSet<Long> used = new TreeSet<>();
    tasks.stream().filter(TaskRecord::wanted).forEach(task -> used.add(task.slot()));
    if (used.isEmpty() || which != null) {
      used.addAll(service.homes().keySet());
    }
    if (used.isEmpty()) {
      used.add(first);
    }
    if (which != null) {
      return used.stream()
          .filter(slot -> slot.toString().equals(which))
          .findAny()
          .orElseThrow(() -> Refusal.notFound("slot", service.name() + "." + which));
    }
    List<SlotSource> sources =
        SlotSource.of(service, used.first(), service.homes().get(used.first()));
    if (used.size() > 1
        && sources.stream().anyMatch(SlotSource::hasData)
        && (sources.stream().anyMatch(SlotSource::own) || nodesOf(used).size() > 1)) {
      throw Refusal.invalid(
          "the replicas of service %1$s have different data: name one, such as %1$s.%2$d"
              .formatted(service.name(), used.first()));
    }
    return used.first();
  }

  private Set<String> nodesOf(Set<Long> slots) {
    return slots.stream()
        .map(service.homes()::get)
        .filter(Objects::nonNull)
        .map(VolumeHome::nodeId)
        .collect(Collectors.toSet());
  }

  private Place replicated(long slot) {
    List<TaskRecord> ofSlot = tasks.stream().filter(task -> task.slot() == slot).toList();
    VolumeWriters writers = new VolumeWriters(state);
    SlotHold hold =
        SlotHold.of(writers, service, slot, writers.recorded(service, slot), ofSlot, now);
    String name = service.name() + "." + slot;
    if (!hold.mayLeave()) {
      NodeRecord node = hold.requiredNode(state);
      if (node == null) {
        throw Refusal.precondition(
            name + " is " + WaitingSlot.of(writers, service, slot, hold, null).error());
      }
      return on(slot, node);
    }
    // These mounts hold no slot, but only the node of its task has what the service sees.
    NodeRecord present = presentNode(ofSlot);
    if (present != null && writes()) {
      return on(slot, present);
    }
    if (!hold.homes().isEmpty()) {
      throw Refusal.precondition(
          "%s is leaving its data on %s: wait until it runs"
              .formatted(name, hold.homes().getFirst().hostname(state)));
    }
    Place any = anywhere(slot, ofSlot);
    if (SlotSource.of(service, 1, null).stream().anyMatch(SlotSource::writable)
        && LocalVolumes.hasOtherNode(state, service, any.nodeId)) {
      throw Refusal.precondition(
          "%s has no data yet, and might not get the node on which the command writes: start it first, or constrain it to one node"
              .formatted(name));
    }
    return any;
  }

  private boolean writes() {
    return ServiceSpecs.mounts(service.spec().taskTemplate()).stream()
        .anyMatch(mount -> SlotSource.isStorage(mount) && !Boolean.TRUE.equals(mount.readOnly()));
  }

  private @Nullable NodeRecord presentNode(List<TaskRecord> own) {
    return own.stream()
        .filter(TaskRecord::reachable)
        .findFirst()
        .map(task -> state.nodes().get(task.nodeId()))
        .orElse(null);
  }

  /** Prefers the node of one of these tasks, which has the image, and so needs little space. */
  private Place anywhere(long slot, List<TaskRecord> own) {
    NodeRecord present = presentNode(own);
    if (present != null && present.disk() != DiskLevel.FULL && obstacle(present) == null) {
      return new Place(slot, present.id());
    }
    NodePicker.Choice choice = picker.pick(job, job.spec().taskTemplate(), List.of(), Set.of(), "");
    NodeRecord node = state.nodes().get(choice.nodeId());
    if (node == null) {
      throw Refusal.precondition(String.valueOf(choice.why()));
    }
    return new Place(slot, node.id());
  }

  private Place on(long slot, NodeRecord node) {
    String obstacle = obstacle(node);
    if (obstacle != null) {
      throw Refusal.precondition(
          "the command of service %s must run on %s, but %s"
              .formatted(service.name(), node.hostname(), obstacle));
    }
    return new Place(slot, node.id());
  }

  /** Why the node cannot take the task, or null. If it can, the picker counts the task there. */
  private @Nullable String obstacle(NodeRecord node) {
    if (node.status() != NodeRecord.NodeState.READY) {
      return "that node is not ready";
    }
    if (!node.active()) {
      return "that node is " + (node.drained() ? "drained" : "paused");
    }
    String why = picker.pick(job, node).why();
    return why == null ? null : "the scheduler rejects that node: " + why;
  }
}
