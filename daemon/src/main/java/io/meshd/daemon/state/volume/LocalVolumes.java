package io.meshd.daemon.state.volume;

import io.meshd.api.ApiEnum;
import io.meshd.api.Containers;
import io.meshd.api.MountData;
import io.meshd.api.ServiceVolumes;
import io.meshd.api.Services;
import io.meshd.api.settings.DisposableData;
import io.meshd.api.settings.SocketPaths;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.VolumeHome;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Says which data of a service is on one node only. The scheduler, drains, rebalancing and doctor
 * all go by it.
 *
 * <p>A writable mount counts if it is {@link MountData#LOCAL}. One that is only {@link
 * MountData#POSSIBLY_LOCAL} counts if no other replica has the same source: replicas that share a
 * directory usually have shared storage. Nothing counts for {@link DisposableData}.
 */
public final class LocalVolumes {
  private LocalVolumes() {}

  /** Whether the mount's source outlasts a task, wherever it is. */
  static boolean isStorage(Containers.Mount mount) {
    String source = Objects.requireNonNullElse(mount.source(), "");
    return "volume".equalsIgnoreCase(mount.type())
        ? !source.isEmpty() && !source.contains(".Task.ID") && !source.contains(".Task.Name")
        : MountData.of(mount) != MountData.NONE;
  }

  /** The mounts that a node may turn out to hold data for, the read-only ones too. */
  private static Stream<Containers.Mount> candidates(ServiceRecord service) {
    return DisposableData.isSet(service.spec().labels())
        ? Stream.empty()
        : ServiceSpecs.mounts(service.spec().taskTemplate()).stream()
            .filter(
                mount -> isStorage(mount) && (!SocketPaths.isBind(mount) || isOwn(service, mount)));
  }

  /** Whether the leader records where the service's slots run. */
  public static boolean areTracked(ServiceRecord service) {
    return !ServiceSpecs.global(service.spec()) && candidates(service).findAny().isPresent();
  }

  private static boolean isOwn(ServiceRecord service, Containers.Mount mount) {
    return ServiceSpecs.replicas(service.spec()) <= 1
        || String.valueOf(mount.source()).contains(".Task.Slot");
  }

  private static boolean isWritable(Containers.Mount mount) {
    return !Boolean.TRUE.equals(mount.readOnly());
  }

  /** What the home's node has reported, or else what the spec says. */
  private static MountData kind(Containers.Mount mount, @Nullable VolumeHome home) {
    String reported =
        home == null || home.mounts() == null
            ? null
            : home.mounts().get(String.valueOf(mount.source()));
    return Objects.requireNonNullElse(
        ApiEnum.find(MountData.values(), reported), MountData.of(mount));
  }

  /** The mounts that hold data on the home's node, the read-only ones too. */
  public static Stream<Containers.Mount> on(ServiceRecord service, @Nullable VolumeHome home) {
    return candidates(service)
        .filter(
            mount ->
                switch (kind(mount, home)) {
                  case LOCAL -> true;
                  case POSSIBLY_LOCAL -> isOwn(service, mount);
                  case NONE -> false;
                });
  }

  /** Whether a slot has to stay: it writes data there, or reads what another service writes. */
  public static boolean hold(ClusterState state, ServiceRecord service, VolumeHome home) {
    return on(service, home).anyMatch(mount -> isWritable(mount) || hasWriter(state, mount));
  }

  public static boolean holdAnySlot(ClusterState state, ServiceRecord service) {
    return !names(service).isEmpty()
        || service.homes().values().stream().anyMatch(home -> hold(state, service, home));
  }

  private static boolean hasWriter(ClusterState state, Containers.Mount read) {
    return state.services().values().stream()
        .filter(other -> !DisposableData.isSet(other.spec().labels()))
        .flatMap(other -> ServiceSpecs.mounts(other.spec().taskTemplate()).stream())
        .anyMatch(mount -> isWritable(mount) && Objects.equals(mount.source(), read.source()));
  }

  /** Whether a slot writes data that is certainly on that node only. */
  public static boolean areCertain(ServiceRecord service, VolumeHome home) {
    return certain(service, home).findAny().isPresent();
  }

  /** The same for data that no other replica has a copy of. */
  public static boolean areCertainAndOwn(ServiceRecord service, VolumeHome home) {
    return certain(service, home).anyMatch(mount -> isOwn(service, mount));
  }

  private static Stream<Containers.Mount> certain(ServiceRecord service, VolumeHome home) {
    return on(service, home)
        .filter(mount -> isWritable(mount) && kind(mount, home) == MountData.LOCAL);
  }

  /** The volumes and directories to which any slot writes such data. They may be templates. */
  public static List<String> names(ServiceRecord service) {
    Stream<Containers.Mount> mounts =
        service.homes().isEmpty()
            ? on(service, null)
            : new TreeMap<>(service.homes()).values().stream().flatMap(home -> on(service, home));
    return mounts
        .filter(LocalVolumes::isWritable)
        .map(mount -> String.valueOf(mount.source()))
        .distinct()
        .toList();
  }

  /** What users are told; null for a service that writes no such data, or is global. */
  public static @Nullable ServiceVolumes describe(
      ClusterState state, ServiceRecord service, Instant now) {
    List<String> names = areTracked(service) ? names(service) : List.of();
    if (names.isEmpty()) {
      return null;
    }
    List<ServiceVolumes.Move> moves = new ArrayList<>();
    new TreeMap<>(service.homes())
        .forEach(
            (slot, home) ->
                home.recentlyLeft(now)
                    .forEach(
                        (from, at) ->
                            moves.add(
                                new ServiceVolumes.Move(
                                    slot,
                                    state.hostname(from),
                                    state.hostname(home.nodeId()),
                                    at))));
    List<String> nodes =
        service.homes().values().stream()
            .map(home -> state.hostname(home.nodeId()))
            .distinct()
            .sorted()
            .toList();
    return new ServiceVolumes(names, nodes, isMovable(state, service), moves);
  }

  /** Whether the placement leaves a task another node, whatever the nodes' present status. */
  public static boolean isMovable(ClusterState state, ServiceRecord service) {
    Services.TaskSpec task = service.spec().taskTemplate();
    boolean onePerNode =
        task.placement() != null && Objects.equals(task.placement().maxReplicas(), 1L);
    return state.presentNodes().stream()
        .filter(node -> Constraint.allMatch(Constraint.of(task), node))
        .skip(onePerNode ? Math.max(1, ServiceSpecs.replicas(service.spec())) : 1)
        .findAny()
        .isPresent();
  }
}
