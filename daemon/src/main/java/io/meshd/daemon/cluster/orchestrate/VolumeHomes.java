package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.Containers;
import io.meshd.api.MountData;
import io.meshd.api.ServiceVolumes;
import io.meshd.api.Services;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.NodeCondition;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.RestartTiming;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.SwarmSettings;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.Times;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.volume.LocalVolumes;
import io.meshd.daemon.state.volume.RemovedVolumes;
import io.meshd.daemon.state.volume.SlotSource;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link VolumeHome}s of a service up to date, and says which slots must return there.
 */
final class VolumeHomes {
  private static final Logger LOG = LoggerFactory.getLogger(VolumeHomes.class);

  /** Slots in one command; the next decision records the rest. */
  private static final int MAX_CHANGES = 100;

  /** A node without an Engine is lost after this time, which covers an upgrade of Docker. */
  private static final Duration ENGINE_WAIT = Duration.ofMinutes(2);

  private final ClusterState state;
  private final ServiceRecord service;
  private final Plan plan;
  private final boolean applies;

  /** Made when the first slot without a home needs it. */
  private @Nullable RemovedVolumes removed;

  VolumeHomes(ClusterState state, ServiceRecord service, Plan plan) {
    this.state = state;
    this.service = service;
    this.plan = plan;
    applies =
        LocalVolumes.areTracked(service)
            && CommandFormat.agreed(state) >= CommandFormat.VOLUME_HOMES;
  }

  /** Whether the service's slots have data of their own making to return to. */
  boolean hold() {
    return applies && !LocalVolumes.names(service).isEmpty();
  }

  /**
   * The order of removal if slots are {@link #hold held}: those that have neither a task nor a
   * volume to return to, then the highest. A restart at that moment must not decide whose data
   * stays.
   */
  List<Slot> removalOrder(Collection<Slot> slots) {
    return slots.stream()
        .sorted(
            Comparator.<Slot, Boolean>comparing(slot -> slot.running() || required(slot) != null)
                .thenComparingLong(slot -> -slot.number))
        .toList();
  }

  void record(Collection<Slot> slots) {
    Map<Long, VolumeHome> changed = new TreeMap<>();
    for (Slot slot : slots) {
      VolumeHome home = applies && changed.size() < MAX_CHANGES ? present(slot) : null;
      if (home != null && !home.equals(service.homes().get(slot.number))) {
        changed.put(slot.number, home);
      }
    }
    if (!changed.isEmpty()) {
      plan.add(new Command.SetVolumeHomes(Times.format(plan.now()), service.id(), changed));
    }
  }

  /**
   * The node that the slot's next task must get; null if any will do. That is so if the node is
   * lost, or a person has asked for a move: by a drain, a constraint or a rebalancing.
   */
  @Nullable NodeRecord required(Slot slot) {
    VolumeHome home = applies ? present(slot) : null;
    TaskRecord last = slot.lastPlaced();
    if (home == null
        || (last != null
            && service.isUpToDate(last)
            && !RestartTiming.endedByItself(last)
            && last.id().equals(home.releasedTask()))) {
      return null;
    }
    NodeRecord node = state.nodes().get(home.nodeId());
    if (node == null
        || node.drained()
        || node.is(NodeCondition.LEFT)
        || isExcluded(node, service.spec().taskTemplate())
        || !LocalVolumes.hold(state, service, home)) {
      return null;
    }
    Duration wait = waitFor(node, slot);
    // Not by the clock for no wait at all: another leader's may have been ahead.
    return wait != null && (wait.isZero() || plan.hasPassed(plan.time(node.updatedAt()).plus(wait)))
        ? null
        : node;
  }

  /** How long after its last change the slot gives up its node; null while that node works. */
  @Nullable Duration waitFor(NodeRecord node, Slot slot) {
    VolumeHome home = present(slot);
    Duration lost =
        home != null && LocalVolumes.areCertainAndOwn(service, home)
            ? SwarmSettings.of(state).volumeWait()
            : Duration.ZERO;
    if (node.status() == NodeRecord.NodeState.DOWN) {
      return lost;
    }
    return node.runsContainers() || !ServiceSpecs.container(service.spec())
        ? null
        : ENGINE_WAIT.plus(lost);
  }

  /**
   * Whether errors of the mounts may move the slot: its storage may be shared, has worked as the
   * spec names it now, and would not be a new, empty directory elsewhere.
   */
  boolean mayLeaveFailingMounts(Slot slot) {
    VolumeHome home = present(slot);
    Map<String, String> worked = home == null ? null : home.mounts();
    return home != null
        && worked != null
        && !LocalVolumes.areCertain(service, home)
        && LocalVolumes.on(service, home)
            .allMatch(
                mount ->
                    worked.containsKey(String.valueOf(mount.source()))
                        && (mount.bindOptions() == null
                            || !Boolean.TRUE.equals(mount.bindOptions().createMountpoint())));
  }

  /** A node has no engine labels while its Engine restarts. */
  private static boolean isExcluded(NodeRecord node, Services.TaskSpec task) {
    return !Constraint.allMatch(
        Constraint.of(task).stream()
            .filter(
                text ->
                    node.runsContainers()
                        || !text.strip().toLowerCase(Locale.ROOT).startsWith("engine."))
            .toList(),
        node);
  }

  /**
   * The stored home, corrected by the task that has the slot now: of two, the older one. The
   * history is trimmed, so it counts only if nothing is stored, as after an upgrade.
   */
  private @Nullable VolumeHome present(Slot slot) {
    List<TaskRecord> writers = slot.tasks.stream().filter(VolumeHomes::mayHaveWritten).toList();
    Optional<String> running =
        writers.reversed().stream().filter(TaskRecord::wanted).map(TaskRecord::nodeId).findFirst();
    VolumeHome stored = service.homes().get(slot.number);
    if (stored == null) {
      stored = ofRemovedService(slot);
    }
    if (stored == null) {
      if (writers.isEmpty()) {
        return null;
      }
      stored = VolumeHome.on(running.orElse(writers.getFirst().nodeId()), null);
    }
    String nodeId = running.orElse(stored.nodeId());
    VolumeHome home = nodeId.equals(stored.nodeId()) ? stored : stored.movedTo(nodeId, plan.now());
    return writers.stream()
        .filter(
            task ->
                task.nodeId().equals(nodeId)
                    && CommandFormat.agreed(state) >= CommandFormat.NODE_DATA)
        .findFirst()
        .map(task -> withMountsOf(home, task))
        .orElse(home);
  }

  private static VolumeHome withMountsOf(VolumeHome home, TaskRecord task) {
    List<Containers.Mount> all = ServiceSpecs.mounts(task.spec());
    List<String> found = Objects.requireNonNullElse(task.status().mountData(), List.of());
    Map<String, String> bySource = new TreeMap<>();
    for (int i = 0; i < all.size(); i++) {
      Containers.Mount mount = all.get(i);
      if (SlotSource.isStorage(mount)) {
        bySource.put(
            String.valueOf(mount.source()),
            i < found.size() ? found.get(i) : MountData.of(mount).word());
      }
    }
    return home.withMounts(bySource);
  }

  private @Nullable VolumeHome ofRemovedService(Slot slot) {
    RemovedVolumes known = removed == null ? new RemovedVolumes(state) : removed;
    removed = known;
    return known.find(service, slot.number);
  }

  private static boolean mayHaveWritten(TaskRecord task) {
    TaskRecord.Status status = task.status();
    return (status.started() || status.pid() != null || status.exitCode() != null)
        && !status.couldNotMount()
        && !ServiceSpecs.mounts(task.spec()).isEmpty();
  }

  /** Logs the moves that a command has just recorded in this state. */
  static void log(Command.SetVolumeHomes command, ClusterState state) {
    ServiceRecord service = state.services().get(command.serviceId());
    ServiceVolumes volumes =
        service == null ? null : LocalVolumes.describe(state, service, Instant.parse(command.at()));
    if (service != null && volumes != null) {
      volumes.moves().stream()
          .filter(move -> move.at().equals(command.at()))
          .forEach(move -> LOG.warn("task {}", volumes.text(service.name(), move)));
    }
  }
}
