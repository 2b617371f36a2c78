package io.meshd.daemon.state.view;

import io.meshd.api.Services;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeLocalNetwork;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The networks that a task really has: its own, and those that a user has connected it to. */
public final class TaskNetworks {
  private TaskNetworks() {}

  /** The endpoints that {@code docker network connect} has added to the task's container. */
  public static List<EndpointRecord> connected(ClusterState state, TaskRecord task) {
    return task.status().containerId() == null
        ? List.of()
        : state.endpoints().values().stream()
            .filter(endpoint -> belongsTo(endpoint, task))
            .sorted(Comparator.comparing(EndpointRecord::id))
            .toList();
  }

  /** The task to whose container the endpoint was added, or null. */
  public static @Nullable TaskRecord taskOf(ClusterState state, EndpointRecord endpoint) {
    return state.tasks().values().stream()
        .filter(task -> belongsTo(endpoint, task))
        .findAny()
        .orElse(null);
  }

  private static boolean belongsTo(EndpointRecord endpoint, TaskRecord task) {
    EndpointRecord.Container container = endpoint.container();
    return container != null
        && container.id().equals(task.status().containerId())
        && endpoint.nodeId().equals(task.nodeId())
        && !task.status().state().terminal();
  }

  /** The task's own attachments, and then the {@link #connected} ones. */
  public static List<Attachment> attachments(ClusterState state, TaskRecord task) {
    return Stream.concat(
            task.attachments().stream(),
            connected(state, task).stream().map(EndpointRecord::attachment))
        .toList();
  }

  /** Whether the task has no interface on a bridge of its node, for egress and host-mode ports. */
  public static boolean isInternalOnly(ClusterState state, TaskRecord task) {
    return isInternalOnly(
            state, task.spec(), task.ownAttachments(state).stream().map(Attachment::networkId))
        && connected(state, task).stream()
            .allMatch(endpoint -> isInternal(state, endpoint.attachment().networkId()));
  }

  /** The same for the tasks that the spec makes. */
  public static boolean isInternalOnly(ClusterState state, Services.ServiceSpec spec) {
    return isInternalOnly(
        state,
        spec.taskTemplate(),
        ServiceSpecs.networks(spec).stream().map(Services.NetworkAttachmentConfig::target));
  }

  private static boolean isInternalOnly(
      ClusterState state, Services.TaskSpec spec, Stream<String> overlays) {
    Stream<String> local =
        ServiceSpecs.nodeLocalNetworks(spec).stream().map(Services.NetworkAttachmentConfig::target);
    List<String> all = Stream.concat(overlays, local).toList();
    return !all.isEmpty() && all.stream().allMatch(id -> isInternal(state, id));
  }

  private static boolean isInternal(ClusterState state, String networkId) {
    NetworkRecord overlay = state.networks().get(networkId);
    NodeLocalNetwork local = state.nodeLocalNetworks().get(networkId);
    return overlay != null
        ? overlay.internal()
        : local != null && Boolean.TRUE.equals(local.request().internal());
  }
}
