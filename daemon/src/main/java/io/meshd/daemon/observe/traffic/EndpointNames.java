package io.meshd.daemon.observe.traffic;

import io.meshd.api.Services;
import io.meshd.api.Traffic.End;
import io.meshd.daemon.network.forwarding.PortNames;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.Ipv4Subnet;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.dataplane.IpAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Names for addresses, switch ports and VTEPs, from the newest state. */
final class EndpointNames {
  private final String nodeId;
  private final Supplier<ClusterState> states;
  private ClusterState state = ClusterState.empty();

  /** By network ID and address, IPv4 and IPv6. */
  private final Map<String, String> byAddress = new HashMap<>();

  /** By the names of services and of their tasks. */
  private final Map<String, String> services = new HashMap<>();

  private final Map<Integer, NetworkRecord> byVni = new HashMap<>();
  private final Map<String, String> byNodeAddress = new HashMap<>();

  /** Nodes use these addresses on every network, for published ports. */
  private final Map<String, String> byIngressAddress = new HashMap<>();

  EndpointNames(String nodeId, Supplier<ClusterState> states) {
    this.nodeId = nodeId;
    this.states = states;
    refresh();
  }

  /** Updates the names to the newest state. */
  void refresh() {
    ClusterState newest = states.get();
    if (newest.version() == state.version()) {
      return;
    }
    state = newest;
    byAddress.clear();
    services.clear();
    byVni.clear();
    byNodeAddress.clear();
    byIngressAddress.clear();
    for (NetworkRecord network : state.networks().values()) {
      byVni.put(network.vni(), network);
      for (Ipv4Subnet subnet : network.subnets()) {
        byAddress.put(network.id() + "/" + subnet.gateway(), "gateway");
      }
    }
    for (ServiceRecord service : state.services().values()) {
      services.put(service.name(), service.name());
      for (Services.VirtualIp virtual : service.virtualIps()) {
        String address = virtual.addr();
        if (address != null && virtual.networkId() != null) {
          put(virtual.networkId(), address.replaceFirst("/.*", ""), service.name());
        }
      }
    }
    for (EndpointRecord endpoint : state.endpoints().values()) {
      put(endpoint.attachment(), named(endpoint));
    }
    for (NodeAddress own : state.nodeAddresses().values()) {
      put(own.attachment(), state.hostname(own.nodeId()));
      NetworkRecord network = state.networks().get(own.attachment().networkId());
      if (network != null && network.ingress()) {
        byIngressAddress.put(own.attachment().address(), state.hostname(own.nodeId()));
      }
    }
    for (TaskRecord task : state.tasks().values()) {
      if (task.reachable() || task.draining()) {
        services.put(task.name(), task.serviceName());
        task.attachments().forEach(attachment -> put(attachment, task.name()));
      }
    }
    for (NodeRecord node : state.nodes().values()) {
      byNodeAddress.put(node.vtep(), node.hostname());
      byNodeAddress.put(node.address(), node.hostname());
    }
  }

  private void put(Attachment at, String name) {
    put(at.networkId(), at.address(), name);
  }

  private void put(String networkId, String address, String name) {
    byAddress.put(networkId + "/" + address, name);
    NetworkRecord network = state.networks().get(networkId);
    String ipv6 = network == null ? null : network.ipv6Of(address);
    if (ipv6 != null) {
      byAddress.put(networkId + "/" + ipv6, name);
    }
  }

  private static String named(EndpointRecord endpoint) {
    return endpoint.name().isEmpty() ? endpoint.id() : endpoint.name();
  }

  String ownHostname() {
    return state.hostname(nodeId);
  }

  /** The network's name; null if the state does not have it. */
  @Nullable String network(int vni) {
    NetworkRecord network = byVni.get(vni);
    return network == null ? null : network.name();
  }

  /** An address on a network, with its name. */
  End end(int vni, String address, int port) {
    NetworkRecord network = byVni.get(vni);
    return new End(
        network == null
            ? null
            : byAddress.getOrDefault(network.id() + "/" + address, byIngressAddress.get(address)),
        address,
        port);
  }

  /** The service with that virtual IP or task address; null for any other address. */
  @Nullable String service(int vni, String address) {
    return services.get(end(vni, address, 0).name());
  }

  /** An address outside the networks, with its name if it is a node's. */
  End outside(String address, int port) {
    return new End(byNodeAddress.get(address), address, port);
  }

  /** The name of a task or endpoint; null if it is gone. */
  @Nullable String backend(String id) {
    TaskRecord task = state.tasks().get(id);
    EndpointRecord endpoint = state.endpoints().get(id);
    return task != null ? task.name() : endpoint == null ? null : named(endpoint);
  }

  /** The name of a task's service; the task's ID if it is gone. */
  String serviceOf(String taskId) {
    TaskRecord task = state.tasks().get(taskId);
    return task == null ? taskId : task.serviceName();
  }

  /** The name of the task, endpoint or node behind a port of this node's switch. */
  @Nullable String owner(@Nullable String port) {
    if (port == null) {
      return null;
    }
    PortNames.Owner owner = PortNames.owner(port);
    String name = owner.id().isEmpty() ? ownHostname() : backend(owner.id());
    return name == null ? owner.id() : name;
  }

  /** The name of the node with that VTEP, or the address if there is none. */
  @Nullable String node(@Nullable IpAddress vtep) {
    return vtep == null ? null : byNodeAddress.getOrDefault(vtep.toString(), vtep.toString());
  }

  /** Whether {@code asked} selects a service: it is the service's name or ID, or null for all. */
  boolean isService(@Nullable String asked, String name) {
    ServiceRecord byId = asked == null ? null : state.services().get(asked);
    return asked == null || asked.equals(name) || (byId != null && byId.name().equals(name));
  }
}
