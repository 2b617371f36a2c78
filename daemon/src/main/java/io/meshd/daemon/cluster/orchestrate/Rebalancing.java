package io.meshd.daemon.cluster.orchestrate;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import io.meshd.api.Services;
import io.meshd.api.TaskHealth;
import io.meshd.api.TaskState;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.RestartTiming;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.volume.LocalVolumes;
import io.meshd.daemon.state.volume.SlotHold;
import io.meshd.daemon.state.volume.VolumeWriters;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The fewest moves that spread a service's tasks as the scheduler would spread new ones. */
public final class Rebalancing {
  /** The most tasks that move together, so that their replacements fit into one Raft command. */
  private static final int MAX_BATCH = 100;

  private final ClusterState state;
  private final ServiceRecord service;
  private final List<TaskRecord> tasks;
  private final boolean evensTotals;

  /** A running task, its node, and the node for its replacement. */
  public record Move(TaskRecord task, NodeRecord from, NodeRecord to) {}

  /** {@code evensTotals}: whether a move may also serve to even out the tasks of all services. */
  public Rebalancing(ClusterState state, ServiceRecord service, boolean evensTotals) {
    this.evensTotals = evensTotals;
    this.state = state;
    this.service = service;
    tasks =
        state.tasks().values().stream()
            .filter(task -> task.serviceId().equals(service.id()))
            .toList();
  }

  /** Why no task of the service may move, or null. {@code force} lets them leave their data. */
  public @Nullable String obstacle(boolean force) {
    Services.ServiceSpec spec = service.spec();
    if (!ServiceSpecs.mode(spec).equals("replicated")) {
      return ServiceSpecs.job(spec) ? "it is a job" : "it is global";
    }
    if (RestartTiming.neverRestarts(spec.taskTemplate())) {
      return "its tasks may not restart";
    }
    if (service.updatePaused()) {
      return "its update is paused";
    }
    if (RollingUpdate.active(service)
        || tasks.stream().anyMatch(task -> task.reachable() && !service.isUpToDate(task))) {
      return "it is being updated";
    }
    List<Long> slots = tasks.stream().filter(TaskRecord::running).map(TaskRecord::slot).toList();
    if (tasks.stream().anyMatch(this::isChanging) || Set.copyOf(slots).size() < slots.size()) {
      return "some of its tasks are waiting, starting or stopping";
    }
    if (slots.size() < 2) {
      return "it has fewer than two running tasks";
    }
    return !force && hasLocalData()
        ? "it has a writable mount, whose data would stay behind (to move it anyway, name it and add --force)"
        : null;
  }

  private boolean hasLocalData() {
    VolumeWriters writers = new VolumeWriters(state);
    return !LocalVolumes.names(service).isEmpty()
        || service.homes().entrySet().stream()
            .map(
                one ->
                    SlotHold.of(
                        writers, service, one.getKey(), one.getValue(), List.of(), Instant.EPOCH))
            .anyMatch(hold -> hold.reason() != SlotHold.Reason.NO_DATA);
  }

  private boolean isChanging(TaskRecord task) {
    if (task.nodeId().isEmpty() || task.isOnLostNode(state.nodes())) {
      return false;
    }
    return task.desiredState() == TaskState.RUNNING
        ? task.status().state() != TaskState.RUNNING || task.status().reports(TaskHealth.STARTING)
        : !task.status().state().terminal();
  }

  /** Returns the moves, in the order in which they should be made. */
  public List<Move> moves(Instant now) {
    return moves(now, List.of());
  }

  /** The same after the moves of other services, which a dry run has not made. */
  public List<Move> moves(Instant now, List<ServiceRecord> earlier) {
    NodeLoads loads = new NodeLoads();
    state.tasks().values().forEach(task -> loads.change(null, task));
    RecentFailures failures = new RecentFailures();
    failures.follow(state);
    NodePicker picker = new NodePicker(state, now, loads, new RemovedPorts(), failures);
    for (ServiceRecord other : earlier) {
      var _ = new Rebalancing(state, other, evensTotals).plan(picker, loads);
    }
    return plan(picker, loads);
  }

  private List<Move> plan(NodePicker picker, NodeLoads loads) {
    ListMultimap<String, TaskRecord> unmoved = ArrayListMultimap.create();
    tasks.stream()
        .filter(TaskRecord::running)
        .sorted(Comparator.comparingLong(TaskRecord::slot))
        .forEach(task -> unmoved.put(task.nodeId(), task));
    List<Move> moves = new ArrayList<>();
    for (Move move = next(picker, unmoved); move != null; move = next(picker, unmoved)) {
      loads.change(move.task, null);
      moves.add(move);
    }
    return moves;
  }

  private @Nullable Move next(NodePicker picker, ListMultimap<String, TaskRecord> unmoved) {
    for (NodeRecord from : picker.mostCrowded(service)) {
      NodeRecord to =
          unmoved.containsKey(from.id()) ? picker.pickBetter(service, from, evensTotals) : null;
      if (to != null) {
        String target = to.id();
        List<TaskRecord> there = unmoved.get(from.id());
        TaskRecord task =
            there.stream()
                .filter(one -> hasLeftVolume(one, target))
                .findFirst()
                .orElse(there.getLast());
        there.remove(task);
        return new Move(task, from, to);
      }
    }
    return null;
  }

  private boolean hasLeftVolume(TaskRecord task, String nodeId) {
    VolumeHome home = service.homes().get(task.slot());
    return home != null && home.oldCopies().containsKey(nodeId);
  }

  /** The first moves, as many as the service updates at a time. */
  public List<Move> batch(List<Move> moves) {
    Services.UpdateConfig config = service.spec().updateConfig();
    long parallelism = config == null || config.parallelism() == null ? 1 : config.parallelism();
    return moves.stream()
        .limit(parallelism == 0 ? MAX_BATCH : Math.min(parallelism, MAX_BATCH))
        .toList();
  }

  /** Lets the replacements of these tasks leave their volumes, if any are held by them. */
  public Optional<Command> release(List<Move> moves, String at) {
    Map<Long, VolumeHome> released = new TreeMap<>();
    for (Move move : moves) {
      VolumeHome home = service.homes().get(move.task.slot());
      if (home != null) {
        released.put(move.task.slot(), home.released(move.task.id()));
      }
    }
    return released.isEmpty()
        ? Optional.empty()
        : Optional.of(new Command.SetVolumeHomes(at, service.id(), released));
  }

  /** The first half of these moves. The orchestrator then ends the old tasks, or replaces them. */
  public Command begin(List<Move> moves, String at, Ids ids) {
    return ServiceSpecs.startsFirst(service.spec())
        ? new Command.CreateTasks(
            at,
            service.id(),
            moves.stream()
                .map(
                    move ->
                        new Command.NewTask(
                            ids.next(), move.task.slot(), move.to.id(), TaskState.RUNNING, null))
                .toList())
        : new Command.SetDesiredState(
            at, moves.stream().map(move -> move.task.id()).toList(), TaskState.SHUTDOWN);
  }
}
