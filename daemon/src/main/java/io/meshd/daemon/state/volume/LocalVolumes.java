package io.meshd.daemon.state.volume;

import io.meshd.api.ServiceVolumes;
import io.meshd.api.Services;
import io.meshd.api.SourceKind;
import io.meshd.api.settings.DisposableData;
import io.meshd.api.settings.SocketPaths;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.VolumeHome;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Describes the local data of a whole service, from the {@link SlotSource}s of its slots. */
public final class LocalVolumes {
  private LocalVolumes() {}

  /** Whether the leader records where the service's slots run. */
  public static boolean areTracked(ServiceRecord service) {

    return !ServiceSpecs.global(service.spec())
        && !DisposableData.isSet(service.spec().labels())
        && ServiceSpecs.mounts(service.spec().taskTemplate()).stream()
            .anyMatch(
                mount ->
                    SlotSource.isStorage(mount)
                        && (!SocketPaths.isBind(mount)
                            || SlotSource.isOwn(service, mount)
                            || service.homes().values().stream()
                                .anyMatch(one -> one.own() != null)));
  }

  /** The local sources in which any slot has data. They may be templates. */
  public static List<String> names(ServiceRecord service) {
    return sources(service)
        .map(source -> String.valueOf(source.mount().source()))
        .distinct()
        .toList();
  }

  private static Stream<SlotSource> sources(ServiceRecord service) {
    Stream<SlotSource> all =
        service.homes().isEmpty()
            ? SlotSource.of(service, 1, null).stream()
            : new TreeMap<>(service.homes())
                .entrySet().stream()
                    .flatMap(
                        home -> SlotSource.of(service, home.getKey(), home.getValue()).stream());
    return all.filter(SlotSource::hasData);
  }

  /** The number of a new service's first slot. */
  public static long firstSlot(ServiceRecord service) {
    return ServiceSpecs.job(service.spec()) ? 0 : 1;
  }

  /**
   * The slots with a home that the service keeps at its number of replicas, or starts with next.
   */
  public static List<Long> slotsInUse(ClusterState state, ServiceRecord service) {
    if (service.homes().size() <= 1) {
      return List.copyOf(service.homes().keySet());
    }
    Set<Long> wanted =
        state.tasks().values().stream()
            .filter(task -> task.serviceId().equals(service.id()) && task.wanted())
            .map(TaskRecord::slot)
            .collect(Collectors.toSet());
    return service.homes().entrySet().stream()
        .sorted(
            Comparator.<Map.Entry<Long, VolumeHome>, Boolean>comparing(
                    home -> !wanted.contains(home.getKey()))
                .thenComparing(home -> home.getValue().own() == null)
                .thenComparing(Map.Entry::getKey))
        .map(Map.Entry::getKey)
        .limit(Math.max(1, ServiceSpecs.replicas(service.spec())))
        .toList();
  }

  /** What users are told; null for a service that writes no local data, or is global. */
  public static @Nullable ServiceVolumes describe(
      ClusterState state, ServiceRecord service, Instant now) {
    List<String> names = areTracked(service) ? names(service) : List.of();
    if (names.isEmpty()) {
      return null;
    }
    List<ServiceVolumes.Move> moves = new ArrayList<>();
    List<ServiceVolumes.Held> held = new ArrayList<>();
    new TreeMap<>(service.homes())
        .forEach(
            (slot, home) -> {
              String node = home.hostname(state);
              home.recentlyLeft(now)
                  .forEach(
                      (from, at) ->
                          moves.add(
                              new ServiceVolumes.Move(
                                  slot, home.hostnameOfCopy(state, from), node, at)));
              if (!SlotHold.ownSources(state, service, slot, home).isEmpty()) {
                held.add(new ServiceVolumes.Held(slot, node, home.nodeId()));
              }
            });
    List<String> nodes =
        service.homes().values().stream()
            .map(home -> home.hostname(state))
            .distinct()
            .sorted()
            .toList();
    return new ServiceVolumes(
        names,
        nodes,
        isMovable(state, service),
        moves,
        held,
        !held.isEmpty() && !wasHeld(state, service),
        !held.isEmpty() && sources(service).allMatch(one -> one.kind() == SourceKind.FILE));
  }

  /** Whether the previous spec held a slot too. */
  private static boolean wasHeld(ClusterState state, ServiceRecord service) {
    Services.ServiceSpec previous = service.previousSpec();
    return previous != null
        && service.homes().entrySet().stream()
            .flatMap(
                home ->
                    SlotHold.ownSources(
                        state, service.with(previous), home.getKey(), home.getValue())
                        .stream())
            .findAny()
            .isPresent();
  }

  /** Whether the placement leaves a task another node, whatever the nodes' present status. */
  private static boolean isMovable(ClusterState state, ServiceRecord service) {
    Services.TaskSpec task = service.spec().taskTemplate();
    boolean onePerNode =
        task.placement() != null && Objects.equals(task.placement().maxReplicas(), 1L);
    return allowedNodes(state, service)
        .skip(onePerNode ? Math.max(1, ServiceSpecs.replicas(service.spec())) : 1)
        .findAny()
        .isPresent();
  }

  /** Whether the constraints allow a node other than that one. */
  public static boolean hasOtherNode(ClusterState state, ServiceRecord service, String nodeId) {
    return allowedNodes(state, service).anyMatch(node -> !node.id().equals(nodeId));
  }

  /** The same after a move, which may rewrite the constraints that name a node. */
  static boolean canMoveFrom(ClusterState state, ServiceRecord service, String nodeId) {
    return state.presentNodes().stream()
        .filter(node -> !node.id().equals(nodeId))
        .anyMatch(
            node ->
                Constraint.allMatch(
                    Constraint.of(Constraint.pinnedTo(service.spec(), node).taskTemplate()), node));
  }

  private static Stream<NodeRecord> allowedNodes(ClusterState state, ServiceRecord service) {
    List<String> constraints = Constraint.of(service.spec().taskTemplate());
    return state.presentNodes().stream().filter(node -> Constraint.allMatch(constraints, node));
  }
}
