package io.meshd.daemon.state.view;

import io.meshd.api.Services;
import io.meshd.api.SpecOutline;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ImagePull;
import io.meshd.daemon.state.PayloadReference;
import io.meshd.daemon.state.PayloadStore;
import io.meshd.daemon.state.RecordMap;
import io.meshd.daemon.state.RegistryAuth;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.format.StateDelta;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.pcollections.PMap;

/**
 * Selects what a node may know. As in Swarm it gets whole records of its own tasks only, with their
 * registry credentials, secrets and configs, and their services' labels for templates. Of all
 * services and of other tasks it gets the {@link SpecOutline}. With an {@link ImagePull} it gets
 * the image's name, and the credentials until it has reported. The two nodes of a {@link SlotMove}
 * get it while it copies.
 */
public final class NodeSecrets {
  /** No node's ID. The empty one is that of tasks without a node. */
  private static final String NOBODY = "/";

  private NodeSecrets() {}

  /** The state as that node gets it. */
  public static ClusterState of(ClusterState state, String nodeId) {
    Set<String> own = servicesOn(state, nodeId);
    return state
        .with(
            RecordMap.of(each(state.services(), service -> shown(service, own, nodeId))),
            RecordMap.of(each(state.tasks(), task -> shown(task, nodeId))))
        .with(PayloadStore.ofNode(state, nodeId));
  }

  /** The state with outlines only, and without any secrets. */
  public static ClusterState without(ClusterState state) {
    return of(state, NOBODY);
  }

  /** The same as {@link #of}, without secrets, configs and the tasks that are on no node now. */
  public static ClusterState forForwarding(ClusterState state, String nodeId) {
    Map<String, TaskRecord> placed = new HashMap<>();
    for (TaskRecord task : state.tasks().values()) {
      if (!task.nodeId().isEmpty() && !task.status().state().terminal()) {
        placed.put(task.id(), withSpec(task, task.spec()));
      }
    }
    Map<String, ServiceRecord> services =
        each(
            state.services(),
            one ->
                one.pulls().isEmpty() && one.moves().isEmpty()
                    ? one
                    : outline(one, one.spec().labels()));
    return of(
        state
            .redacted()
            .with(RecordMap.of(services), RecordMap.of(placed))
            .with(PayloadStore.EMPTY),
        nodeId);
  }

  /** The delta between two versions, as that node gets it. */
  public static StateDelta between(ClusterState from, ClusterState to, String nodeId) {
    return between(StateDelta.between(from, to), from, to, nodeId);
  }

  /**
   * The delta as that node gets it.
   *
   * @param all the whole delta between the two versions
   */
  public static StateDelta between(
      StateDelta all, ClusterState from, ClusterState to, String nodeId) {
    Map<String, ServiceRecord> services = new TreeMap<>(all.services().puts());
    boolean payloadsMayChange = all.payloads() != null;
    for (String id : all.tasks().keys()) {
      TaskRecord before = ifOwn(from.tasks().get(id), nodeId);
      TaskRecord after = ifOwn(to.tasks().get(id), nodeId);
      TaskRecord task = after == null ? before : after;
      if (task != null) {
        payloadsMayChange |= PayloadReference.any(task.spec());
        ServiceRecord service = to.services().get(task.serviceId());
        if ((before == null || after == null) && service != null && hasLabels(service)) {
          services.put(service.id(), service); // this may be the node's first task, or its last
        }
      }
    }
    Set<String> own =
        services.values().stream().anyMatch(NodeSecrets::hasLabels)
            ? servicesOn(to, nodeId)
            : Set.of();
    StateDelta shown = shown(all, services, own, nodeId);
    return payloadsMayChange
        ? shown.with(PayloadStore.ofNode(from, nodeId), PayloadStore.ofNode(to, nodeId))
        : shown;
  }

  /** The delta with outlines only, as the nodes get it that are not {@link #concerned}. */
  public static StateDelta without(StateDelta all) {
    return shown(all, all.services().puts(), Set.of(), NOBODY);
  }

  /** Tests by node ID whether a node's delta may differ from the one {@link #without} secrets. */
  public static Predicate<String> concerned(StateDelta all, ClusterState from, ClusterState to) {
    Set<String> nodes = new HashSet<>();
    RecordMap.eachChanged(from.tasks(), to.tasks(), task -> nodes.add(task.nodeId()));
    all.services().puts().values().forEach(service -> nodes.addAll(service.pulls().keySet()));
    all.services().puts().values().stream()
        .flatMap(service -> service.moves().values().stream())
        .forEach(move -> nodes.addAll(List.of(move.from(), move.to())));
    Set<String> labelled =
        all.services().puts().values().stream()
            .filter(NodeSecrets::hasLabels)
            .map(ServiceRecord::id)
            .collect(Collectors.toSet());
    if (!labelled.isEmpty() || all.payloads() != null) {
      for (TaskRecord task : to.tasks().values()) {
        if (labelled.contains(task.serviceId())
            || (all.payloads() != null && PayloadStore.needs(task, task.nodeId()))) {
          nodes.add(task.nodeId());
        }
      }
    }
    return nodes::contains;
  }

  /**
   * What a node needs beside the outlines to start its tasks again: those that have not ended, and
   * their services. A state of version 0 with no other records.
   */
  public static ClusterState ownTasks(ClusterState state, String nodeId) {
    Map<String, TaskRecord> tasks = new HashMap<>();
    Map<String, ServiceRecord> services = new HashMap<>();
    for (TaskRecord task : state.tasks().values()) {
      if (isActiveOn(task, nodeId)) {
        tasks.put(task.id(), task);
        ServiceRecord service = state.services().get(task.serviceId());
        if (service != null) {
          services.computeIfAbsent(service.id(), _ -> outline(service, service.spec().labels()));
        }
      }
    }
    return ClusterState.empty().with(RecordMap.of(services), RecordMap.of(tasks));
  }

  /** The secrets and configs of a node's tasks, as a state of version 0 with no other records. */
  public static ClusterState ownPayloads(ClusterState state, String nodeId) {
    return ClusterState.empty().with(PayloadStore.ofNode(state, nodeId));
  }

  /**
   * Completes outlines with {@link #ownTasks} of the same or a later version. A task of the node
   * that is not among them has ended, and is left out.
   */
  public static ClusterState restore(
      ClusterState outlines, ClusterState own, PayloadStore payloads, String nodeId) {
    PMap<String, ServiceRecord> services = outlines.services();
    for (ServiceRecord labelled : own.services().values()) {
      ServiceRecord service = services.get(labelled.id());
      if (service != null) {
        services = services.plus(service.id(), outline(service, labelled.spec().labels()));
      }
    }
    PMap<String, TaskRecord> tasks = outlines.tasks();
    for (TaskRecord task : outlines.tasks().values()) {
      if (isActiveOn(task, nodeId)) {
        TaskRecord whole = own.tasks().get(task.id());
        tasks =
            whole == null
                ? tasks.minus(task.id())
                : tasks.plus(task.id(), withSpec(task, whole.spec()).with(whole.registryAuth()));
      }
    }
    return outlines.with(services, tasks).with(payloads);
  }

  /** Adds what versions up to log format 8 kept in files of their own; credentials by task ID. */
  public static ClusterState with(
      ClusterState state, Map<String, RegistryAuth> auths, PayloadStore payloads) {
    Map<String, TaskRecord> tasks = each(state.tasks(), task -> task.with(auths.get(task.id())));
    return state.with(state.services(), RecordMap.of(tasks)).with(payloads);
  }

  private static StateDelta shown(
      StateDelta all, Map<String, ServiceRecord> services, Set<String> own, String nodeId) {
    return all.with(
            new StateDelta.Entries<>(
                each(services, service -> shown(service, own, nodeId)), all.services().deletes()),
            new StateDelta.Entries<>(
                each(all.tasks().puts(), task -> shown(task, nodeId)), all.tasks().deletes()))
        .with(PayloadStore.EMPTY, PayloadStore.EMPTY);
  }

  /** {@code own}: IDs of the services that have a task on the node. */
  private static ServiceRecord shown(ServiceRecord service, Set<String> own, String nodeId) {
    boolean labels = hasLabels(service) && own.contains(service.id());
    ServiceRecord outline =
        outline(service, (labels ? service.spec() : SpecOutline.of(service.spec())).labels());
    ImagePull pull = service.pulls().get(nodeId);
    if (pull == null && service.moves().isEmpty()) {
      return outline;
    }
    ServiceRecord.Edit edit = outline.new Edit();
    if (pull != null) {
      edit.imagePulls = Map.of(nodeId, pull);
      edit.registryAuth = pull.pending() ? service.registryAuth() : null;
    }
    Map<Long, SlotMove> moves = new HashMap<>(service.moves());
    moves.values().removeIf(move -> !copies(move, nodeId));
    edit.slotMoves = moves.isEmpty() ? null : Map.copyOf(moves);
    return edit.build();
  }

  private static boolean copies(SlotMove move, String nodeId) {
    return move.phase() == SlotMove.Phase.COPYING
        && (move.from().equals(nodeId) || move.to().equals(nodeId));
  }

  private static ServiceRecord outline(
      ServiceRecord service, @Nullable Map<String, String> labels) {
    ServiceRecord.Edit edit = service.new Edit();
    Services.ServiceSpec previous = service.previousSpec();
    edit.spec = SpecOutline.withLabels(service.spec(), labels);
    edit.previousSpec = previous == null ? null : SpecOutline.withLabels(previous, null);
    edit.registryAuth = null;
    edit.previousRegistryAuth = null;
    edit.deploy = edit.deploy == null ? null : edit.deploy.with(null);
    edit.stackTurn = null;
    edit.volumeHomes = null;
    edit.imagePulls = null;
    edit.slotMoves = null;
    edit.updateStatus = ImagePull.outline(service.updateStatus());
    return edit.build();
  }

  private static TaskRecord shown(TaskRecord task, String nodeId) {
    if (task.nodeId().equals(nodeId)) {
      return task;
    }
    TaskRecord outline = withSpec(task, SpecOutline.of(task.spec()));
    // An error may quote the spec.
    return task.status().err() == null
        ? outline
        : outline.with(task.desiredState(), task.status().withError(null));
  }

  /** Also leaves out the registry credentials. */
  private static TaskRecord withSpec(TaskRecord task, Services.TaskSpec spec) {
    TaskRecord.Edit edit = task.new Edit();
    edit.spec = spec;
    edit.registryAuth = null;
    return edit.build();
  }

  private static Set<String> servicesOn(ClusterState state, String nodeId) {
    return state.tasks().values().stream()
        .filter(task -> task.nodeId().equals(nodeId))
        .map(TaskRecord::serviceId)
        .collect(Collectors.toSet());
  }

  private static @Nullable TaskRecord ifOwn(@Nullable TaskRecord task, String nodeId) {
    return task != null && task.nodeId().equals(nodeId) ? task : null;
  }

  private static boolean isActiveOn(TaskRecord task, String nodeId) {
    return task.nodeId().equals(nodeId) && !task.status().state().terminal();
  }

  private static boolean hasLabels(ServiceRecord service) {
    return service.spec().labels() != null && !service.spec().labels().isEmpty();
  }

  private static <V> Map<String, V> each(Map<String, V> records, UnaryOperator<V> change) {
    Map<String, V> changed = new HashMap<>();
    records.forEach((id, record) -> changed.put(id, change.apply(record)));
    return changed;
  }
}
