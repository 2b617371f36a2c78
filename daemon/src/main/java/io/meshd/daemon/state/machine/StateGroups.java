package io.meshd.daemon.state.machine;

import io.meshd.api.Services;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.PayloadRecord;
import io.meshd.daemon.state.PayloadReference;
import io.meshd.daemon.state.RecordGroups;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.util.List;

/**
 * Finds the records that a command concerns without a walk through all others. One object follows
 * the versions of a {@link StateMachine}, and its drafts.
 */
final class StateGroups {
  private final RecordGroups<TaskRecord> tasksByService =
      new RecordGroups<>(task -> List.of(task.serviceId()));
  private final RecordGroups<TaskRecord> tasksByNetwork =
      new RecordGroups<>(task -> networks(task.attachments()));
  private final RecordGroups<ServiceRecord> servicesByName =
      new RecordGroups<>(service -> List.of(service.name()));
  private final RecordGroups<ServiceRecord> servicesByNetwork =
      new RecordGroups<>(
          service -> service.virtualIps().stream().map(vip -> vip.networkId()).toList());
  private final RecordGroups<ServiceRecord> servicesOnRemovedNetworks =
      new RecordGroups<>(
          service ->
              service.ownVirtualIps().size() < service.virtualIps().size()
                  ? List.of("")
                  : List.of());
  private final RecordGroups<ServiceRecord> servicesReserving =
      new RecordGroups<>(
          service ->
              SlotAddresses.areReservedBy(service)
                  ? ServiceSpecs.networks(service.spec()).stream().map(one -> one.target()).toList()
                  : List.of());
  private final RecordGroups<ServiceRecord> servicesThatReserved =
      new RecordGroups<>(RollbackAddresses::networks);
  private final RecordGroups<EndpointRecord> endpointsByNetwork =
      new RecordGroups<>(endpoint -> List.of(endpoint.attachment().networkId()));
  private final RecordGroups<NodeAddress> nodesByNetwork =
      new RecordGroups<>(address -> List.of(address.attachment().networkId()));

  private final RecordGroups<PayloadRecord> superseded =
      new RecordGroups<>(payload -> payload.successor() == null ? List.of() : List.of(""));
  private final RecordGroups<ServiceRecord> servicesByPayload =
      new RecordGroups<>(
          service ->
              service
                  .storedSpecs()
                  .flatMap(spec -> payloads(spec.taskTemplate()).stream())
                  .toList());
  private final RecordGroups<TaskRecord> tasksByPayload =
      new RecordGroups<>(
          task -> task.status().state().terminal() ? List.of() : payloads(task.spec()));

  private static List<String> payloads(Services.TaskSpec task) {
    return PayloadReference.of(task).stream().map(PayloadReference::id).toList();
  }

  List<PayloadRecord> supersededPayloads(Draft draft) {
    return superseded.of(draft.payloads.records(), "");
  }

  boolean usesPayload(Draft draft, String id) {
    return !servicesByPayload.of(draft.services, id).isEmpty()
        || !tasksByPayload.of(draft.tasks, id).isEmpty();
  }

  private static List<String> networks(List<Attachment> attachments) {
    return attachments.stream().map(Attachment::networkId).toList();
  }

  List<TaskRecord> tasksOfService(Draft draft, String serviceId) {
    return tasksByService.of(draft.tasks, serviceId);
  }

  List<ServiceRecord> servicesNamed(Draft draft, String name) {
    return servicesByName.of(draft.services, name);
  }

  /** Tasks with an address on the network. */
  List<TaskRecord> tasksOn(Draft draft, String networkId) {
    return tasksByNetwork.of(draft.tasks, networkId);
  }

  /** Services with a virtual IP on the network. */
  List<ServiceRecord> servicesOn(Draft draft, String networkId) {
    return servicesByNetwork.of(draft.services, networkId);
  }

  /** Services with a virtual IP that only tasks from before an update need. */
  List<ServiceRecord> servicesOnRemovedNetworks(Draft draft) {
    return servicesOnRemovedNetworks.of(draft.services, "");
  }

  /** Services on the network that have slot addresses, there or on another. */
  List<ServiceRecord> servicesReserving(Draft draft, String networkId) {
    return servicesReserving.of(draft.services, networkId);
  }

  /** Services whose previous spec is on the network and has fixed addresses. */
  List<ServiceRecord> servicesThatReserved(Draft draft, String networkId) {
    return servicesThatReserved.of(draft.services, networkId);
  }

  List<EndpointRecord> endpointsOn(Draft draft, String networkId) {
    return endpointsByNetwork.of(draft.endpoints, networkId);
  }

  /** The nodes' own addresses on the network. */
  List<NodeAddress> nodesOn(Draft draft, String networkId) {
    return nodesByNetwork.of(draft.nodeAddresses, networkId);
  }
}
