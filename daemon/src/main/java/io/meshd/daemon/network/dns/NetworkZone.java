package io.meshd.daemon.network.dns;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.Ipv4Subnet;
import io.meshd.daemon.state.Ipv6Subnet;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.view.NamedBackends;
import io.meshd.ipam.Cidr6;
import io.meshd.ipam.DualStackSubnet;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The zone of one network. Only the names of services and endpoints that have changed are compiled
 * again, because a network's zone changes with every task that starts on it. Not thread-safe.
 */
final class NetworkZone {
  private ClusterState last = ClusterState.empty();
  private Map<String, Group> groups = Map.of();
  private @Nullable Zone zone;

  /** A service with its tasks and endpoints, or an endpoint without a service. */
  private static final class Group {
    final List<TaskRecord> tasks = new ArrayList<>();
    final List<EndpointRecord> endpoints = new ArrayList<>();
    @Nullable ServiceRecord service;
    ZonePart names = ZonePart.EMPTY;

    boolean hasRecordsOf(Group other) {
      return Objects.equals(service, other.service)
          && tasks.equals(other.tasks)
          && endpoints.equals(other.endpoints);
    }
  }

  /** {@code state}: the network's part of it. */
  @SuppressWarnings("ReferenceEquality") // versions share unchanged maps
  Zone of(ClusterState state, NetworkRecord network) {
    if (zone != null && last.hasSameRecords(state)) {
      return zone;
    }
    boolean reusable = last.nodes() == state.nodes() && last.networks() == state.networks();
    Map<String, Group> next = network.ingress() ? Map.of() : groups(state);
    NamedBackends named = new NamedBackends(state);
    List<ZonePart> parts = new ArrayList<>();
    for (Map.Entry<String, Group> entry : next.entrySet()) {
      Group group = entry.getValue();
      Group before = groups.get(entry.getKey());
      group.names =
          reusable && before != null && before.hasRecordsOf(group)
              ? before.names
              : new ZonePartCompiler(state, network)
                  .compile(group.service, group.tasks, group.endpoints, named);
      parts.add(group.names);
    }
    Zone built = builder(network).build(parts);
    zone = built;
    groups = next;
    last = state;
    return built;
  }

  /** Sorted by the ID of the service or endpoint, so that all nodes resolve conflicts alike. */
  private static Map<String, Group> groups(ClusterState state) {
    Map<String, Group> all = new TreeMap<>();
    for (ServiceRecord service : state.services().values()) {
      group(all, service.id()).service = service;
    }
    for (TaskRecord task : state.tasks().values()) {
      if (!task.nodeId().isEmpty() && !task.status().state().terminal()) {
        group(all, task.serviceId()).tasks.add(task);
      }
    }
    for (EndpointRecord endpoint : state.endpoints().values()) {
      group(all, Objects.requireNonNullElse(endpoint.serviceId(), endpoint.id()))
          .endpoints
          .add(endpoint);
    }
    return all;
  }

  private static Group group(Map<String, Group> all, String id) {
    return all.computeIfAbsent(id, _ -> new Group());
  }

  /** A zone in which only this task has its service's names. */
  static Zone ofTask(ClusterState state, NetworkRecord network, TaskRecord task) {
    Zone.Builder zone = builder(network);
    ServiceRecord service = state.services().get(task.serviceId());
    if (service != null) {
      ServiceNames names = new ServiceNames(state, network.id());
      names.addFallback(task);
      names.addTo(zone, service);
    }
    return zone.build();
  }

  private static Zone.Builder builder(NetworkRecord network) {
    Zone.Builder builder =
        new Zone.Builder(
            network.name(), network.subnets().stream().map(Ipv4Subnet::subnet).toList());
    Ipv6Subnet ipv6 = network.ipv6();
    DualStackSubnet pairs = network.pairs();
    return ipv6 == null || pairs == null
        ? builder
        : builder.ipv6(Cidr6.parse(ipv6.subnet()), pairs);
  }
}
