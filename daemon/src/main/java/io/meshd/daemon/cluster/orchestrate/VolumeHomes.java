package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.ServiceVolumes;
import io.meshd.api.Services;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.LocalVolumes;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.RestartTiming;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.Times;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.format.Command;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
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

  private final ClusterState state;
  private final ServiceRecord service;
  private final Plan plan;
  private final boolean applies;

  VolumeHomes(ClusterState state, ServiceRecord service, Plan plan) {
    this.state = state;
    this.service = service;
    this.plan = plan;
    applies =
        LocalVolumes.concern(service) && CommandFormat.agreed(state) >= CommandFormat.VOLUME_HOMES;
  }

  /** Whether the service's slots return to their nodes. */
  boolean hold() {
    return applies && !ServiceSpecs.startsFirst(service.spec());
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
   * down, drained or excluded, and with start-first, where two tasks would write to one volume.
   */
  @Nullable NodeRecord required(Slot slot) {
    VolumeHome home = hold() ? present(slot) : null;
    TaskRecord last = slot.lastPlaced();
    if (home == null
        || (last != null
            && service.isUpToDate(last)
            && !RestartTiming.endedByItself(last)
            && last.id().equals(home.releasedTask()))) {
      return null;
    }
    NodeRecord node = state.nodes().get(home.nodeId());
    Services.TaskSpec task = service.spec().taskTemplate();
    return node != null
            && node.status() != NodeRecord.NodeState.DOWN
            && !node.drained()
            && !isExcluded(node, task)
        ? node
        : null;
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
    VolumeHome stored = service.homes().get(slot.number);
    List<TaskRecord> writers = slot.tasks.stream().filter(VolumeHomes::mayHaveWritten).toList();
    Optional<String> nodeId =
        writers.reversed().stream().filter(TaskRecord::wanted).map(TaskRecord::nodeId).findFirst();
    if (stored != null) {
      return nodeId
          .filter(id -> !id.equals(stored.nodeId()))
          .map(id -> stored.movedTo(id, plan.now()))
          .orElse(stored);
    }
    return writers.isEmpty()
        ? null
        : new VolumeHome(nodeId.orElse(writers.getFirst().nodeId()), Map.of(), null);
  }

  private static boolean mayHaveWritten(TaskRecord task) {
    TaskRecord.Status status = task.status();
    return (status.started() || status.pid() != null || status.exitCode() != null)
        && !LocalVolumes.of(task.spec()).isEmpty();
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
