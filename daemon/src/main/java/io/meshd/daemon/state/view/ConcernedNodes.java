package io.meshd.daemon.state.view;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.format.StateDelta;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tells which nodes act on a change at once: those of a changed task or endpoint, those on its
 * networks, which forward to it, and those with tasks of its service. What nodes, networks,
 * published ports and the cluster itself are like concerns every node. Not thread-safe.
 */
public final class ConcernedNodes {
  private final NodeGroups groups = new NodeGroups();

  /** The IDs of the nodes that a change from {@code old} to {@code next} concerns; null for all. */
  public @Nullable Set<String> of(ClusterState old, ClusterState next) {
    StateDelta change = StateDelta.between(old, next);
    if (change.cluster() != null
        || change.payloads() != null
        || change.payloadParts() != null
        || change.nodeLocalNetworks() != null
        || !change.nodes().none()
        || !change.networks().none()
        || !change.nodeAddresses().none()) {
      return null;
    }
    Concern concern = new Concern();
    for (String id : change.services().keys()) {
      concern.services.add(id);
      accept(old.services().get(id), concern::add);
    }
    for (String id : change.tasks().keys()) {
      accept(old.tasks().get(id), concern::add);
      accept(next.tasks().get(id), concern::add);
    }
    for (String id : change.endpoints().keys()) {
      accept(old.endpoints().get(id), concern::add);
      accept(next.endpoints().get(id), concern::add);
    }
    for (String id : concern.services) {
      ServiceRecord service = next.services().get(id);
      accept(service, concern::add);
      for (TaskRecord task : groups.tasksByService.of(next.tasks(), id)) {
        concern.nodes.add(task.nodeId());
        if (service != null && !service.isUpToDate(task)) {
          // An update may have removed networks that the task still has.
          concern.networks.addAll(NodeGroups.networks(task));
        }
      }
    }
    if (concern.all) {
      return null;
    }
    for (String id : concern.networks) {
      groups.tasksByNetwork.of(next.tasks(), id).forEach(task -> concern.nodes.add(task.nodeId()));
      groups
          .endpointsByNetwork
          .of(next.endpoints(), id)
          .forEach(endpoint -> concern.nodes.add(endpoint.nodeId()));
      groups
          .addressesByNetwork
          .of(next.nodeAddresses(), id)
          .forEach(address -> concern.nodes.add(address.nodeId()));
    }
    return concern.nodes;
  }

  /** Collects the nodes, networks and services that the changed records belong to. */
  private static final class Concern {
    final Set<String> nodes = new HashSet<>();
    final Set<String> networks = new HashSet<>();
    final Set<String> services = new HashSet<>();
    boolean all;

    void add(TaskRecord task) {
      nodes.add(task.nodeId());
      services.add(task.serviceId());
      networks.addAll(NodeGroups.networks(task));
      all |= NodeGroups.lacksNetwork(task);
    }

    void add(EndpointRecord endpoint) {
      nodes.add(endpoint.nodeId());
      networks.add(endpoint.attachment().networkId());
      if (endpoint.serviceId() != null) {
        services.add(endpoint.serviceId());
      }
    }

    void add(ServiceRecord service) {
      nodes.addAll(service.pulls().keySet());
      networks.addAll(NodeGroups.networks(service));
      all |= ServiceSpecs.publishesIngress(service.ports());
    }
  }

  private static <T> void accept(@Nullable T record, Consumer<T> consumer) {
    if (record != null) {
      consumer.accept(record);
    }
  }
}
