package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.ServiceVolumes;
import io.meshd.api.Services;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.Times;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.volume.LocalVolumes;
import io.meshd.daemon.state.volume.NodePins;
import io.meshd.daemon.state.volume.OwnSources;
import io.meshd.daemon.state.volume.SlotHold;
import io.meshd.daemon.state.volume.SlotSource;
import io.meshd.daemon.state.volume.SpecChange;
import io.meshd.daemon.state.volume.VolumeWriters;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link VolumeHome}s of a service up to date with its tasks and its moves, and gives the
 * {@link SlotHold} of each slot.
 */
final class VolumeHomes {
  private static final Logger LOG = LoggerFactory.getLogger(VolumeHomes.class);

  /** Slots in one command; the next decision records the rest. */
  private static final int MAX_CHANGES = 100;

  private final VolumeWriters cluster;
  private final ClusterState state;
  private final ServiceRecord service;
  private final Plan plan;
  private final boolean applies;
  private final boolean hold;

  VolumeHomes(VolumeWriters cluster, ServiceRecord service, Plan plan) {
    this.cluster = cluster;
    this.state = cluster.state();
    this.service = service;
    this.plan = plan;
    applies = LocalVolumes.areTracked(service);
    hold = applies && !LocalVolumes.names(service).isEmpty();
  }

  /** Whether the service's slots have data of their own making to return to. */
  boolean hold() {
    return hold;
  }

  /**
   * The order of removal if slots are {@link #hold held}: those without data of their own, first of
   * all if they have neither a task nor a volume to return to, then the highest. A restart at that
   * moment must not decide whose data stays.
   */
  List<Slot> removalOrder(Collection<Slot> slots) {
    return slots.stream()
        .sorted(
            Comparator.<Slot, Boolean>comparing(slot -> hasOwnData(slot.number, present(slot)))
                .thenComparing(slot -> slot.running() || hasDataToReturnTo(slot))
                .thenComparingLong(slot -> -slot.number))
        .toList();
  }

  /** The slots with a stored home, in the order in which a growing service gets them back. */
  List<Long> slotsWithHomes() {
    return service.homes().keySet().stream()
        .sorted(
            Comparator.<Long, Boolean>comparing(one -> !hasOwnData(one, service.homes().get(one)))
                .thenComparing(Comparator.naturalOrder()))
        .toList();
  }

  /** Goes by the record, because the spec would count every slot as the only one at 1 replica. */
  private boolean hasOwnData(long number, @Nullable VolumeHome home) {
    return home != null
        && SlotSource.of(service, number, home).stream().anyMatch(one -> one.writtenOn() != null);
  }

  private boolean hasDataToReturnTo(Slot slot) {
    return hasHome(slot) && !of(slot).mayLeave();
  }

  boolean hasHome(Slot slot) {
    return present(slot) != null;
  }

  SlotHold of(Slot slot) {
    return of(slot, service);
  }

  /** {@code version}: the service with the spec that the slot's next task gets. */
  SlotHold of(Slot slot, ServiceRecord version) {
    if (!applies
        && !LocalVolumes.areTracked(version)
        && !service.moves().containsKey(slot.number)) {
      return SlotHold.NO_DATA;
    }
    SlotHold found =
        SlotHold.of(cluster, version, slot.number, present(slot), slot.tasks, plan.now());
    if (found.until() != null) {
      plan.wakeAt(found.until());
    }
    return found;
  }

  /**
   * Whether an update starts the slot's new task beside the old one. A held slot does that only if
   * it has no other node anyway. A first task may have written before its report arrives.
   */
  boolean startsFirst(Slot slot) {
    Services.UpdateConfig config = service.updateConfig();
    if (config == null || !config.startsFirst() || !hold()) {
      return config != null && config.startsFirst();
    }
    SlotHold found = of(slot);
    if (found.held()) {
      NodeRecord node = found.requiredNode(state);
      return node != null && !LocalVolumes.hasOtherNode(state, service, node.id());
    }
    return slot.running() || hasHome(slot);
  }

  /** Why a failed update must not return to the previous spec, or null. */
  @Nullable String rollbackRefusal(Services.ServiceSpec previous) {
    return new SpecChange(state, service, previous).rollbackRefusal(plan.now());
  }

  /** Stores the homes that have changed, and removes the moves that have ended. */
  void record(Map<Long, Slot> slots) {
    Map<Long, VolumeHome> changed = new TreeMap<>();
    Set<Long> numbers = new TreeSet<>(slots.keySet());
    // A slot without tasks may have a record of 0.9, which lacks its own sources.
    numbers.addAll(applies ? service.homes().keySet() : Set.of());
    List<Long> wanted =
        slots.values().stream()
            .filter(one -> applies && one.tasks.stream().anyMatch(TaskRecord::wanted))
            .map(one -> one.number)
            .toList();
    for (long number : numbers) {
      Slot slot = slot(slots, number);
      VolumeHome home = applies && changed.size() < MAX_CHANGES ? present(slot) : null;
      home = home == null ? null : withWrites(slot, home, wanted);
      if (home != null && isWorthStoring(slot, home)) {
        changed.put(number, home);
      }
    }
    String at = Times.format(plan.now());
    new TreeMap<>(service.moves())
        .forEach(
            (number, move) -> {
              if (hasEnded(move, slot(slots, number))) {
                changed.remove(number);
                settle(slot(slots, number), move, at);
              }
            });
    if (!changed.isEmpty()) {
      changed.forEach(
          (number, home) -> Companions.follow(state, service, number, home, at).forEach(plan::add));
      plan.add(new Command.SetVolumeHomes(at, service.id(), changed));
    }
  }

  private static Slot slot(Map<Long, Slot> slots, long number) {
    return Objects.requireNonNullElseGet(slots.get(number), () -> new Slot(number, "", List.of()));
  }

  /** Whether another service stays there with one of the slot's volumes, which so stays current. */
  private boolean hasOtherWriter(Slot slot, VolumeHome home) {
    NodeRecord node = home.node(state);
    return node != null
        && SlotSource.of(service, slot.number, home).stream()
            .flatMap(
                one -> cluster.writersOn(service, one.nameOn(service, slot.number, node), node))
            .anyMatch(other -> other.jobStatus() == null && other.moves().isEmpty());
  }

  private void settle(Slot slot, SlotMove move, String at) {
    VolumeHome before = Objects.requireNonNullElse(present(slot), VolumeHome.on("", null));
    VolumeHome home =
        new OwnSources(service, slot.number)
            .afterMove(before, move, state)
            .knownTo(CommandFormat.agreed(state));
    if (move.volumes().isEmpty() && hasOtherWriter(slot, before)) {
      home = home.withoutCopyOn(before.nodeId());
    }
    boolean repins =
        move.phase() == SlotMove.Phase.DONE
            && NodePins.canRewrite(state, service, slot.number, move.to());
    Companions.follow(state, service, slot.number, home, at).forEach(plan::add);
    plan.add(
        new Command.SetVolumeHomes(
            at, service.id(), Map.of(slot.number, home), List.of(move.id()), repins ? true : null));
  }

  /**
   * Adds the sources of the slot's last task there, whose spec may be outdated, and the service's.
   */
  private VolumeHome withWrites(Slot slot, VolumeHome home, List<Long> wanted) {
    if (CommandFormat.agreed(state) < CommandFormat.STORED_HOLDS) {
      return home;
    }
    boolean alone = isAlone(slot, wanted);
    VolumeHome written = home;
    Services.ServiceSpec previous = service.previousSpec();
    // A record of 0.9 has the sources of the previous spec too, unless the slot has moved since.
    if (previous != null
        && home.own() == null
        && home.mounts() != null
        && home.oldCopies().isEmpty()) {
      written = new OwnSources(service.with(previous), slot.number).afterWrites(written, alone);
    }
    for (TaskRecord task : slot.tasks) {
      if (task.nodeId().equals(home.nodeId()) && task.wanted() && mayHaveWritten(task)) {
        written = new OwnSources(service.asOf(task), slot.number).afterWrites(written, alone);
      }
    }
    return new OwnSources(service, slot.number).afterWrites(written, alone);
  }

  /** False while the service shrinks, and for each of several slots that were scaled to 0. */
  private boolean isAlone(Slot slot, List<Long> wanted) {
    if (ServiceSpecs.replicas(service.spec()) > 1) {
      return false;
    }
    return wanted.isEmpty()
        ? service.homes().keySet().stream().allMatch(number -> number == slot.number)
        : wanted.equals(List.of(slot.number));
  }

  /** The home of a removed service stays unstored while it is in dispute. */
  private boolean isWorthStoring(Slot slot, VolumeHome home) {
    VolumeHome stored = service.homes().get(slot.number);
    return stored == null
        ? home.mounts() != null || of(slot).reason() != SlotHold.Reason.SEVERAL_HOMES
        : !home.equals(stored);
  }

  /** A task that is still wanted on the old node would make that the home again. */
  private static boolean hasEnded(SlotMove move, Slot slot) {
    return switch (move.phase()) {
      case COPYING -> false;
      case CANCELLED -> true;
      case DONE -> slot.tasks.stream().noneMatch(task -> task.wanted() && !task.nodeId().isEmpty());
    };
  }

  /**
   * The stored home, corrected by the task that has the slot now: of two, the older one. The
   * history is trimmed, so it counts only if nothing is stored, as after an upgrade.
   */
  private @Nullable VolumeHome present(Slot slot) {
    List<TaskRecord> writers = slot.tasks.stream().filter(VolumeHomes::mayHaveWritten).toList();
    TaskRecord running =
        writers.reversed().stream().filter(TaskRecord::wanted).findFirst().orElse(null);
    VolumeHome home = cluster.recorded(service, slot.number);
    if (home == null) {
      home = inherited(slot);
      TaskRecord last = running != null || writers.isEmpty() ? running : writers.getFirst();
      if (last != null && (home == null || !home.nodeId().equals(last.nodeId()))) {
        home = VolumeHome.on(last.nodeId(), null);
      }
    }
    if (home == null) {
      return null;
    }
    home = home.named(state);
    if (running != null && !running.nodeId().equals(home.nodeId())) {
      home = follow(slot, home, running);
    }
    for (TaskRecord task : writers) {
      if (task.nodeId().equals(home.nodeId())) {
        home = home.withMounts(RecordedMounts.after(home.mounts(), task));
        break;
      }
    }
    return home.knownTo(CommandFormat.agreed(state));
  }

  /**
   * The home that a single replica takes over from the writer of its volumes, such as a service
   * that it renames. It is held there even before it has run, and knows the same old copies.
   */
  private @Nullable VolumeHome inherited(Slot slot) {
    if (service.jobStatus() != null || ServiceSpecs.replicas(service.spec()) > 1) {
      return null;
    }
    SlotHold found = SlotHold.of(cluster, service, slot.number, null, slot.tasks, plan.now());
    Map<String, String> mounts = new TreeMap<>();
    found.sources().stream()
        .filter(SlotSource::writable)
        .forEach(one -> mounts.put(String.valueOf(one.mount().source()), one.kind().word()));
    VolumeHome writers =
        found.held() && found.homes().size() == 1 ? found.homes().getFirst() : null;
    // Only a stored home has a hostname. Until then the writer has not run either.
    return writers == null || writers.hostname() == null || mounts.isEmpty()
        ? null
        : new VolumeHome(
            writers.nodeId(),
            Map.of(),
            null,
            mounts,
            writers.hostname(),
            writers.copies(),
            null,
            null);
  }

  /** The home of a slot whose task runs on another node. */
  private VolumeHome follow(Slot slot, VolumeHome home, TaskRecord running) {
    Map<String, String> shared = RecordedMounts.shared(home.mounts());
    if (!RecordedMounts.hasLocal(home.mounts())) {
      return home.at(running.nodeId(), state).withMounts(shared);
    }
    Map<String, String> there = RecordedMounts.after(shared, running);
    if (!RecordedMounts.hasLocal(there)) {
      // The spec has dropped its local sources, and a rollback has to find them.
      return home.withMounts(RecordedMounts.after(home.mounts(), running));
    }
    return new OwnSources(service.asOf(running), slot.number)
        .accepting(home.leftFor(running.nodeId(), state.nodes(), plan.now()).withMounts(there));
  }

  private static boolean mayHaveWritten(TaskRecord task) {
    TaskRecord.Status status = task.status();
    return (status.started() || status.pid() != null || status.exitCode() != null)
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
