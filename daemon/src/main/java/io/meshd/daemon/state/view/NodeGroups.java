package io.meshd.daemon.state.view;

import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.RecordGroups;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.util.ArrayList;
import java.util.List;

/** The records of the state by node, network and service, to find what a node has to do with. */
final class NodeGroups {

  final RecordGroups<TaskRecord> tasksByNode = new RecordGroups<>(task -> List.of(task.nodeId()));
  final RecordGroups<TaskRecord> tasksByNetwork = new RecordGroups<>(NodeGroups::networks);
  final RecordGroups<TaskRecord> tasksByService =
      new RecordGroups<>(task -> List.of(task.serviceId()));

  final RecordGroups<ServiceRecord> servicesByNetwork = new RecordGroups<>(NodeGroups::networks);

  final RecordGroups<EndpointRecord> endpointsByNode =
      new RecordGroups<>(endpoint -> List.of(endpoint.nodeId()));
  final RecordGroups<EndpointRecord> endpointsByNetwork =
      new RecordGroups<>(endpoint -> List.of(endpoint.attachment().networkId()));
  final RecordGroups<EndpointRecord> endpointsByService =
      new RecordGroups<>(
          endpoint -> endpoint.serviceId() == null ? List.of() : List.of(endpoint.serviceId()));

  final RecordGroups<NodeAddress> addressesByNode =
      new RecordGroups<>(address -> List.of(address.nodeId()));
  final RecordGroups<NodeAddress> addressesByNetwork =
      new RecordGroups<>(address -> List.of(address.attachment().networkId()));

  static List<String> networks(TaskRecord task) {
    return task.attachments().stream().map(Attachment::networkId).toList();
  }

  static List<String> networks(ServiceRecord service) {
    List<String> networks = new ArrayList<>();
    service.virtualIps().forEach(vip -> networks.add(vip.networkId()));
    ServiceSpecs.networks(service.spec()).forEach(config -> networks.add(config.target()));
    return networks;
  }

  /**
   * Whether a task still ends while one of its networks is removed. Any node may have connections
   * to it, and the state no longer says which.
   */
  static boolean lacksNetwork(TaskRecord task) {
    if (task.nodeId().isEmpty()
        || task.status().state().terminal()
        || task.spec().networks() == null
        || ServiceSpecs.onHostNetwork(task.spec())) {
      return false;
    }
    List<String> attached = networks(task);
    return task.spec().networks().stream()
        .anyMatch(config -> !config.onNodeLocalNetwork() && !attached.contains(config.target()));
  }
}
