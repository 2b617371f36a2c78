package io.meshd.daemon.tasks.reconcile;

import io.meshd.api.Networks;
import io.meshd.api.Services;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeLocalNetwork;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.tasks.runtime.DesiredContainer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Derives a task's container from its record. Pure. */
final class DesiredContainers {
  private static final String SWARM = "com.docker.swarm.";

  private DesiredContainers() {}

  /** Whether the task is a container. That is Docker's default; a process must be requested. */
  static boolean wanted(TaskRecord task) {
    String runtime = task.spec().runtime();
    return runtime == null || runtime.isEmpty() || runtime.equals("container");
  }

  /**
   * The container of a task; null for another kind of task.
   *
   * @param spec the task's, with its templates filled in
   * @throws IOException when this node cannot run the task; the message says why
   */
  static @Nullable DesiredContainer of(TaskRecord task, Services.TaskSpec spec, ClusterState state)
      throws IOException {
    if (!wanted(task)) {
      return null;
    }
    List<DesiredContainer.Network> networks = new ArrayList<>();
    for (Attachment attachment : task.interfaces(state)) {
      NetworkRecord network = state.networks().get(attachment.networkId());
      if (network == null) {
        throw new IOException("network " + attachment.networkId() + " not found");
      }
      networks.add(
          new DesiredContainer.Network(
              network.id(),
              network.name(),
              network.subnet(),
              network.internal(),
              !network.ingress(),
              network.subnetsBeside(network.gateway())));
    }
    Map<String, Networks.CreateRequest> nodeLocal = new LinkedHashMap<>();
    for (Services.NetworkAttachmentConfig attachment : ServiceSpecs.nodeLocalNetworks(spec)) {
      NodeLocalNetwork network = state.nodeLocalNetworks().get(attachment.target());
      if (network == null) {
        throw new IOException("network " + attachment.target() + " not found");
      }
      nodeLocal.put(network.id(), network.request());
    }
    return new DesiredContainer(
        spec, labels(task, spec), networks, nodeLocal.isEmpty() ? null : nodeLocal);
  }

  /** The user's labels, and those that Docker Swarm sets on its containers. */
  private static Map<String, String> labels(TaskRecord task, Services.TaskSpec spec) {
    Map<String, String> labels = new LinkedHashMap<>();
    if (spec.containerSpec().labels() != null) {
      labels.putAll(spec.containerSpec().labels());
    }
    labels.put(SWARM + "node.id", task.nodeId());
    labels.put(SWARM + "service.id", task.serviceId());
    labels.put(SWARM + "service.name", task.serviceName());
    labels.put(SWARM + "task", "");
    labels.put(SWARM + "task.id", task.id());
    labels.put(SWARM + "task.name", task.name());
    return labels;
  }
}
