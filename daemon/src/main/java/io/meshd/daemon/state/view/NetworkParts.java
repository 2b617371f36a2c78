package io.meshd.daemon.state.view;

import io.meshd.daemon.state.Allocation;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.IngressSource;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.PayloadStore;
import io.meshd.daemon.state.RecordMap;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.pcollections.PMap;

/**
 * Divides the state by networks, for what is compiled network by network. While nothing changes on
 * a network, its parts have the same maps ({@link ClusterState#hasSameRecords}). Not thread-safe.
 */
public final class NetworkParts {
  private final NodeGroups groups = new NodeGroups();
  private final Map<String, ClusterState> parts = new HashMap<>();

  /** IDs of the networks whose parts are older than their records in {@link #followed}. */
  private final Set<String> changed = new HashSet<>();

  private ClusterState followed = ClusterState.empty();

  /** Forgets all networks but these. */
  public void retain(Set<String> networkIds) {
    parts.keySet().retainAll(networkIds);
    changed.retainAll(networkIds);
  }

  /**
   * The part of one network: its services with all their tasks, its endpoints, its nodes' addresses
   * there and on the ingress network, and all nodes and networks.
   */
  public ClusterState of(ClusterState state, String networkId) {
    follow(state);
    ClusterState last = parts.get(networkId);
    ClusterState part =
        changed.remove(networkId) || last == null
            ? select(state, networkId, last == null ? ClusterState.empty() : last)
            : part(state, last.services(), last.tasks(), last.endpoints(), last.nodeAddresses());
    parts.put(networkId, part);
    return part;
  }

  /** Notes the networks whose parts differ between the last state and this one. */
  private void follow(ClusterState state) {
    ClusterState old = followed;
    followed = state;
    if (state.hasSameRecords(old)) {
      return;
    }
    Set<String> services = new HashSet<>();
    RecordMap.eachChanged(
        old.services(),
        state.services(),
        service -> {
          services.add(service.id());
          changed.addAll(NodeGroups.networks(service));
        });
    RecordMap.eachChanged(
        old.tasks(),
        state.tasks(),
        task -> {
          services.add(task.serviceId());
          changed.addAll(NodeGroups.networks(task));
        });
    // A service and all its tasks are in the part of each network that one of them is on.
    for (String id : services) {
      ServiceRecord service = state.services().get(id);
      if (service != null) {
        changed.addAll(NodeGroups.networks(service));
      }
      groups
          .tasksByService
          .of(state.tasks(), id)
          .forEach(task -> changed.addAll(NodeGroups.networks(task)));
    }
    RecordMap.eachChanged(
        old.endpoints(),
        state.endpoints(),
        endpoint -> changed.add(endpoint.attachment().networkId()));
    RecordMap.eachChanged(
        old.nodeAddresses(),
        state.nodeAddresses(),
        address -> {
          String id = address.attachment().networkId();
          NetworkRecord network = state.networks().get(id);
          changed.addAll(network == null || network.ingress() ? parts.keySet() : Set.of(id));
        });
  }

  private ClusterState select(ClusterState state, String networkId, ClusterState last) {

    Selection<ServiceRecord> services = new Selection<>(ServiceRecord::id);
    services.add(groups.servicesByNetwork.of(state.services(), networkId));

    Selection<TaskRecord> tasks = new Selection<>(TaskRecord::id);
    tasks.add(groups.tasksByNetwork.of(state.tasks(), networkId));
    tasks.records().forEach(task -> services.add(state.services().get(task.serviceId())));
    services.ids().forEach(id -> tasks.add(groups.tasksByService.of(state.tasks(), id)));

    Selection<EndpointRecord> endpoints = new Selection<>(EndpointRecord::id);
    endpoints.add(groups.endpointsByNetwork.of(state.endpoints(), networkId));

    Selection<NodeAddress> addresses = new Selection<>(NodeAddress::key);
    addresses.add(groups.addressesByNetwork.of(state.nodeAddresses(), networkId));
    NetworkRecord ingress = addresses.ids().isEmpty() ? null : IngressSource.network(state);
    if (ingress != null) {
      addresses.add(groups.addressesByNetwork.of(state.nodeAddresses(), ingress.id()));
    }

    return part(
        state,
        services.from(last.services()),
        tasks.from(last.tasks()),
        endpoints.from(last.endpoints()),
        addresses.from(last.nodeAddresses()));
  }

  private static ClusterState part(
      ClusterState state,
      PMap<String, ServiceRecord> services,
      PMap<String, TaskRecord> tasks,
      PMap<String, EndpointRecord> endpoints,
      PMap<String, NodeAddress> addresses) {
    return new ClusterState(
        state.version(),
        state.cluster(),
        state.nodes(),
        state.networks(),
        services,
        tasks,
        endpoints,
        addresses,
        Allocation.EMPTY,
        PayloadStore.EMPTY);
  }
}
