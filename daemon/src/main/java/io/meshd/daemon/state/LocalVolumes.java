package io.meshd.daemon.state;

import io.meshd.api.Containers;
import io.meshd.api.ServiceVolumes;
import io.meshd.api.Services;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The volumes whose data is on one node only: writable, named, and of the local driver without
 * options. With options, that driver mounts NFS or a device, which other nodes may have too.
 */
public final class LocalVolumes {
  private LocalVolumes() {}

  /** Their names, which may be templates. */
  public static List<String> of(Services.TaskSpec task) {
    return ServiceSpecs.mounts(task).stream()
        .filter(LocalVolumes::isLocal)
        .map(mount -> Objects.requireNonNullElse(mount.source(), ""))
        .filter(name -> !name.isEmpty())
        .distinct()
        .toList();
  }

  private static boolean isLocal(Containers.Mount mount) {
    var driver = mount.volumeOptions() == null ? null : mount.volumeOptions().driverConfig();
    return "volume".equalsIgnoreCase(mount.type())
        && !Boolean.TRUE.equals(mount.readOnly())
        && (driver == null
            || (Set.of("", "local").contains(Objects.requireNonNullElse(driver.name(), ""))
                && (driver.options() == null || driver.options().isEmpty())));
  }

  /** Whether the service has some, and tasks that the scheduler places. */
  public static boolean concern(ServiceRecord service) {
    return !ServiceSpecs.global(service.spec()) && !of(service.spec().taskTemplate()).isEmpty();
  }

  /** What users are told; null for a service that they do not {@link #concern}. */
  public static @Nullable ServiceVolumes describe(
      ClusterState state, ServiceRecord service, Instant now) {
    if (!concern(service)) {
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
    return new ServiceVolumes(
        of(service.spec().taskTemplate()), nodes, isMovable(state, service), moves);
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
