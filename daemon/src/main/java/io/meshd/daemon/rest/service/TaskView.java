package io.meshd.daemon.rest.service;

import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
import io.meshd.daemon.rest.network.NetworkView;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.AwaitedNode;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeLocalNetwork;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Converts a task to the API's JSON. */
public final class TaskView {
  private TaskView() {}

  public static Tasks.Task of(TaskRecord task, ClusterState state) {
    return of(task, state, false);
  }

  /** {@code forMeshctl}: see {@link Tasks#keepsDesiredState}. */
  static Tasks.Task of(TaskRecord task, ClusterState state, boolean forMeshctl) {
    String nodeId = AwaitedNode.shownNodeId(task);
    return new Tasks.Task(
        task.id(),
        new Services.Version(task.version()),
        task.createdAt(),
        task.updatedAt(),
        Map.of(),
        ProcessImage.toImage(task.spec()),
        task.serviceId(),
        task.slot() > 0 ? task.slot() : null,
        nodeId.isEmpty() ? null : nodeId,
        status(task),
        desiredState(task, forMeshctl).word(),
        attachments(task, state),
        task.jobIteration() == null ? null : new Services.Version(task.jobIteration()));
  }

  /**
   * The desired state in Swarm's words. A job's task is to be complete, where the state says that
   * it is to run. A task that nobody follows is to be complete in the state, and to shut down here,
   * unless it completed its part of a job. The same holds for a task that awaits its restart.
   */
  static TaskState desiredState(TaskRecord task, boolean forMeshctl) {
    boolean awaitsRestart = task.wanted() && task.status().state().terminal();
    TaskState desired = awaitsRestart && !forMeshctl ? TaskState.COMPLETE : task.desiredState();
    boolean ofJob = task.jobIteration() != null;
    if (desired.compareTo(TaskState.COMPLETE) > 0 || (!ofJob && desired != TaskState.COMPLETE)) {
      return desired;
    }
    boolean givenUp =
        !ofJob || (desired == TaskState.COMPLETE && task.status().state() != TaskState.COMPLETE);
    return givenUp ? TaskState.SHUTDOWN : TaskState.COMPLETE;
  }

  private static Tasks.TaskStatus status(TaskRecord task) {
    TaskRecord.Status status = task.status();
    boolean started =
        status.pid() != null || status.exitCode() != null || status.containerId() != null;
    return new Tasks.TaskStatus(
        status.timestamp(),
        status.shown().word(),
        status.message(),
        status.err(),
        started
            ? new Tasks.ContainerStatus(
                Objects.requireNonNullElse(status.containerId(), task.id()),
                status.state().terminal() ? 0 : Objects.requireNonNullElse(status.pid(), 0),
                Objects.requireNonNullElse(status.exitCode(), 0),
                status.imageId())
            : null,
        new Tasks.PortStatus(task.running() ? status.hostPorts() : null));
  }

  private static @Nullable List<Tasks.NetworkAttachment> attachments(
      TaskRecord task, ClusterState state) {
    List<Tasks.NetworkAttachment> views =
        Stream.concat(
                task.attachments().stream()
                    .map(attachment -> attachment(attachment, state.networks())),
                ServiceSpecs.nodeLocalNetworks(task.spec()).stream()
                    .map(one -> attachment(state.nodeLocalNetworks().get(one.target()))))
            .filter(Objects::nonNull)
            .toList();
    return views.isEmpty() ? null : views;
  }

  private static Tasks.@Nullable NetworkAttachment attachment(
      Attachment attachment, Map<String, NetworkRecord> networks) {
    NetworkRecord network = networks.get(attachment.networkId());
    if (network == null) {
      return null;
    }
    Map<String, Object> spec = new LinkedHashMap<>();
    spec.put("Name", network.name());
    spec.put("Labels", network.labels());
    spec.put("DriverConfiguration", Map.of("Name", "overlay"));
    if (network.attachable()) {
      spec.put("Attachable", true);
    }
    if (network.ingress()) {
      spec.put("Ingress", true);
    }
    spec.put("IPAMOptions", Map.of("Driver", Map.of("Name", "default")));
    spec.put("Scope", "swarm");
    return new Tasks.NetworkAttachment(
        new Tasks.AttachedNetwork(
            network.id(),
            new Services.Version(network.version()),
            network.createdAt(),
            network.createdAt(),
            spec,
            new Tasks.NetworkDriver("overlay", NetworkView.options(network)),
            new Tasks.IpamOptions(Map.of("Name", "default"), NetworkView.subnets(network))),
        List.of(network.withPrefix(attachment.address())),
        network.ipv6WithPrefix(attachment.address()));
  }

  /** Without addresses, as in Swarm: only the node's Engine knows them. */
  private static Tasks.@Nullable NetworkAttachment attachment(@Nullable NodeLocalNetwork network) {
    if (network == null) {
      return null;
    }
    String driver = network.request().driverOrBridge();
    Map<String, Object> spec = new LinkedHashMap<>();
    spec.put("Name", network.name());
    spec.put("Labels", network.labels());
    spec.put("DriverConfiguration", Map.of("Name", driver));
    spec.put("Scope", "swarm");
    return new Tasks.NetworkAttachment(
        new Tasks.AttachedNetwork(
            network.id(),
            new Services.Version(network.version()),
            network.createdAt(),
            network.createdAt(),
            spec,
            new Tasks.NetworkDriver(driver, Map.of()),
            new Tasks.IpamOptions(Map.of(), List.of())),
        List.of(),
        null);
  }
}
