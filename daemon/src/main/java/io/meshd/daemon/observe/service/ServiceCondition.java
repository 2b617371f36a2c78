package io.meshd.daemon.observe.service;

import static java.util.stream.Collectors.groupingBy;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.volume.VolumeWriters;
import io.meshd.daemon.state.volume.WaitingSlot;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * How a service's tasks compare with its spec.
 *
 * @param desired tasks that should be ready; finished ones do not count, and for a job only those
 *     that should run now
 * @param ready replicas with a task that takes new connections
 * @param missing replicas that lack one because of a fault, or for longer than a {@link Gap} may
 * @param reason why a replica is not ready, preferably a missing one; null if all are ready
 * @param crashLooping replicas whose tasks keep failing soon after their start
 * @param lastCrash the latest of those failures; null for none
 * @param restarts of a replica whose tasks keep ending, however long they run; null for none
 * @param jobFailure why a job has given up, or null
 * @param waiting the slots that wait for their data; only managers know them
 * @param stopped a task that is missed, and whose container stays stopped; null for none
 */
public record ServiceCondition(
    ServiceRecord service,
    long desired,
    long ready,
    long missing,
    @Nullable String reason,
    long crashLooping,
    @Nullable String lastCrash,
    @Nullable Restarts restarts,
    @Nullable String jobFailure,
    @Nullable BlockedUpdate blockedUpdate,
    List<WaitingSlot> waiting,
    @Nullable TaskRecord stopped) {

  /** {@code faulty}: false for what may be periodic work, or daily reboots. */
  public record Restarts(Duration interval, boolean faulty, String last) {}

  /** Judges all services, sorted by name. */
  public static List<ServiceCondition> all(ClusterState state, Instant now) {
    Map<String, List<TaskRecord>> tasks =
        state.tasks().values().stream().collect(groupingBy(TaskRecord::serviceId));
    VolumeWriters writers = new VolumeWriters(state);
    return state.services().values().stream()
        .sorted(Comparator.comparing(ServiceRecord::name))
        .map(
            service ->
                new Replicas(state, service, tasks.getOrDefault(service.id(), List.of()), now)
                    .judge(writers))
        .toList();
  }

  /** The names of the services with a task that takes new connections. */
  public static Set<String> withTasks(ClusterState state) {
    return state.tasks().values().stream()
        .filter(task -> task.serving() && !isAvoided(state.nodes().get(task.nodeId())))
        .map(TaskRecord::serviceName)
        .collect(Collectors.toSet());
  }

  /** Whether traffic avoids a node's tasks. Those of a locked or restarting node still serve. */
  public static boolean isAvoided(@Nullable NodeRecord node) {
    return node != null && (node.lost() || node.stopped());
  }

  /** Whether replicas are missing and none is ready. A job has no clients that would notice. */
  public boolean down() {
    return missing > 0 && ready == 0 && !ServiceSpecs.job(service.spec());
  }
}
