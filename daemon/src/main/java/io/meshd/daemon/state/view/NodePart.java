package io.meshd.daemon.state.view;

import com.google.common.collect.Sets;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.IngressSource;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.RecordMap;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.pcollections.PMap;

/**
 * Selects from each version of the state what one node needs for its tables, names, ports and
 * tasks: everything on its networks, the services of its tasks, published ones, and all nodes and
 * networks. Only the services that a change touches are selected again, so a change costs the same
 * in a large cluster as in a small one. While nothing in the part changes, the parts have the same
 * maps. Not thread-safe.
 */
public final class NodePart {
  private final String nodeId;
  private final NodeGroups groups = new NodeGroups();
  private ClusterState whole = ClusterState.empty();

  /** IDs of the networks on which the node has a task, an endpoint or an address. */
  private Set<String> networks = Set.of();

  // The records of the part.
  private @Nullable ClusterRecord cluster;
  private PMap<String, ServiceRecord> services = whole.services();
  private PMap<String, TaskRecord> tasks = whole.tasks();
  private PMap<String, EndpointRecord> endpoints = whole.endpoints();
  private PMap<String, NodeAddress> addresses = whole.nodeAddresses();

  public NodePart(String nodeId) {
    this.nodeId = nodeId;
  }

  /** The node's part of the newest version. */
  @SuppressWarnings("ReferenceEquality") // versions share unchanged maps
  public ClusterState of(ClusterState newest) {
    ClusterState old = whole;
    whole = newest;
    Set<String> touched = new HashSet<>();
    boolean ownTasksChanged = followTasks(old, touched);
    RecordMap.changes(old.services(), whole.services(), (id, _, _) -> touched.add(id));

    boolean attachmentsChanged =
        old.endpoints() != whole.endpoints() || old.nodeAddresses() != whole.nodeAddresses();
    if (ownTasksChanged || attachmentsChanged) {
      attachmentsChanged |= followNetworks(touched);
    }
    for (String id : touched) {
      selectService(id);
      attachmentsChanged |= !groups.endpointsByService.of(whole.endpoints(), id).isEmpty();
    }
    if (attachmentsChanged) {
      selectEndpointsAndAddresses();
    }
    if (old.cluster() != whole.cluster()) {
      selectCluster(whole.cluster());
    }
    return new ClusterState(
        whole.version(),
        cluster,
        whole.nodes(),
        whole.networks(),
        services,
        tasks,
        endpoints,
        addresses,
        whole.allocation(),
        whole.payloads(),
        whole.nodeLocalNetworks());
  }

  /** A manager's record notes each change by a user, which alone changes nothing on its node. */
  private void selectCluster(@Nullable ClusterRecord newest) {
    ClusterRecord needed = newest == null ? null : newest.withUserChange(null);
    cluster = Objects.equals(needed, cluster) ? cluster : needed;
  }

  /**
   * Drops removed tasks, and adds the services of all changed tasks to {@code touched}.
   *
   * @return whether a task of this node has changed
   */
  private boolean followTasks(ClusterState old, Set<String> touched) {
    Set<String> nodes = new HashSet<>();
    RecordMap.changes(
        old.tasks(),
        whole.tasks(),
        (id, before, now) -> {
          if (before != null) {
            touched.add(before.serviceId());
            nodes.add(before.nodeId());
          }
          if (now == null) {
            tasks = tasks.minus(id);
          } else {
            touched.add(now.serviceId());
            nodes.add(now.nodeId());
          }
        });
    return nodes.contains(nodeId);
  }

  /**
   * Finds the node's networks, and adds the services on those that it has joined or left to {@code
   * touched}.
   *
   * @return whether the networks have changed
   */
  private boolean followNetworks(Set<String> touched) {
    Set<String> before = networks;
    Set<String> now = new HashSet<>();
    for (TaskRecord task : groups.tasksByNode.of(whole.tasks(), nodeId)) {
      task.attachments().forEach(at -> now.add(at.networkId()));
    }
    for (EndpointRecord endpoint : groups.endpointsByNode.of(whole.endpoints(), nodeId)) {
      now.add(endpoint.attachment().networkId());
    }
    for (NodeAddress address : groups.addressesByNode.of(whole.nodeAddresses(), nodeId)) {
      now.add(address.attachment().networkId());
    }
    networks = now;
    for (String id : Sets.symmetricDifference(before, now)) {
      groups.servicesByNetwork.of(whole.services(), id).forEach(each -> touched.add(each.id()));
      groups.tasksByNetwork.of(whole.tasks(), id).forEach(each -> touched.add(each.serviceId()));
    }
    return !before.equals(now);
  }

  /** Takes a service with all its tasks, or none. Of a removed one, single tasks may be needed. */
  private void selectService(String id) {
    ServiceRecord service = whole.services().get(id);
    List<TaskRecord> all = groups.tasksByService.of(whole.tasks(), id);
    boolean needed = service != null && (needs(service) || all.stream().anyMatch(this::needs));
    services = service != null && needed ? services.plus(id, service) : services.minus(id);
    for (TaskRecord task : all) {
      tasks = needed || needs(task) ? tasks.plus(task.id(), task) : tasks.minus(task.id());
    }
  }

  private boolean needs(ServiceRecord service) {
    return ServiceSpecs.publishesIngress(service.ports())
        || NodeGroups.networks(service).stream().anyMatch(networks::contains);
  }

  private boolean needs(TaskRecord task) {
    return task.nodeId().equals(nodeId)
        || task.attachments().stream().anyMatch(at -> networks.contains(at.networkId()))
        || NodeGroups.lacksNetwork(task);
  }

  /** Endpoints on the node's networks and of its services; nodes' addresses on their networks. */
  private void selectEndpointsAndAddresses() {
    Selection<EndpointRecord> chosen = new Selection<>(EndpointRecord::id);
    if (!whole.endpoints().isEmpty()) {
      networks.forEach(id -> chosen.add(groups.endpointsByNetwork.of(whole.endpoints(), id)));
      services.forEach((id, _) -> chosen.add(groups.endpointsByService.of(whole.endpoints(), id)));
    }
    endpoints = chosen.from(endpoints);

    Set<String> reached = new HashSet<>(networks);
    chosen.records().forEach(endpoint -> reached.add(endpoint.attachment().networkId()));
    // Published ports connect from there, also to a node that has no address there itself.
    Stream.ofNullable(IngressSource.network(whole)).forEach(ingress -> reached.add(ingress.id()));
    Selection<NodeAddress> ofNodes = new Selection<>(NodeAddress::key);
    reached.forEach(id -> ofNodes.add(groups.addressesByNetwork.of(whole.nodeAddresses(), id)));
    addresses = ofNodes.from(addresses);
  }
}
