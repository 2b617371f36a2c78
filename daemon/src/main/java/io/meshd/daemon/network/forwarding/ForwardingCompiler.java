package io.meshd.daemon.network.forwarding;

import io.meshd.daemon.host.link.NodeNamespace;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.dataplane.DataKey;
import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.ForwardingSpec.Address;
import io.meshd.dataplane.ForwardingSpec.LocalPort;
import io.meshd.dataplane.ForwardingSpec.NodePort;
import io.meshd.dataplane.ForwardingSpec.RemoteEndpoint;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.Ipv6Address;
import io.meshd.dataplane.MacAddress;
import io.meshd.ipam.DualStackSubnet;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compiles the switch tables of one node from the cluster's state. Pure; equal states give equal
 * tables in the same order.
 */
public final class ForwardingCompiler {
  private static final Ipv4Address RESOLVER = Ipv4Address.parse(NodeNamespace.RESOLVER);

  private final ClusterState state;
  private final String nodeId;

  /** The only network to compile; null for all. */
  private final @Nullable String only;

  private final Map<String, Parts> byNetwork = new HashMap<>();
  private final Map<String, Optional<DualStackSubnet>> pairs = new HashMap<>();
  private final VirtualServiceCompiler services;
  private final PreservedCompiler preserved;

  private static final class Parts {
    final List<LocalPort> ports = new ArrayList<>();
    final List<RemoteEndpoint> remotes = new ArrayList<>();
    final Set<IpAddress> vteps = new TreeSet<>(Comparator.comparingInt(IpAddress::vtepKey));
  }

  private ForwardingCompiler(
      ClusterState state, @Nullable String only, String nodeId, PreservedPorts ports) {
    this.only = only;
    this.state = state;
    this.nodeId = nodeId;
    services = new VirtualServiceCompiler(state, nodeId);
    preserved = new PreservedCompiler(state, ports);
  }

  /**
   * The tables of a node: the networks on which it has a task, an endpoint or an address of its
   * own.
   *
   * @param hasPlaceHere selects this node's tasks to forward for: {@link TaskRecord#reachable},
   *     corrected by what this node knows of them
   */
  public static ForwardingSpec compile(
      ClusterState state, String nodeId, Predicate<TaskRecord> hasPlaceHere) {
    return compile(state, nodeId, hasPlaceHere, PreservedPorts.of(state));
  }

  /**
   * Like {@link #compile(ClusterState, String, Predicate)}, with given ports.
   *
   * @param ports that preserve their clients' addresses, or did until a moment ago
   */
  static ForwardingSpec compile(
      ClusterState state, String nodeId, Predicate<TaskRecord> hasPlaceHere, PreservedPorts ports) {
    return new ForwardingSpec(
        new ForwardingCompiler(state, null, nodeId, ports).compile(hasPlaceHere), dataKeys(state));
  }

  /** Compiles one network; null if the node is not on it. */
  static ForwardingSpec.@Nullable Network compile(
      ClusterState state,
      String networkId,
      String nodeId,
      Predicate<TaskRecord> hasPlaceHere,
      PreservedPorts ports) {
    List<ForwardingSpec.Network> compiled =
        new ForwardingCompiler(state, networkId, nodeId, ports).compile(hasPlaceHere);
    return compiled.isEmpty() ? null : compiled.getFirst();
  }

  private List<ForwardingSpec.Network> compile(Predicate<TaskRecord> hasPlaceHere) {
    for (TaskRecord task : state.tasks().values()) {
      if (task.nodeId().equals(nodeId)) {
        if (hasPlaceHere.test(task)) {
          task.attachments().forEach(a -> local(PortNames.task(task.id(), a.networkId()), a));
        }
      } else if (!task.nodeId().isEmpty() && !task.status().state().terminal()) {
        // Includes tasks that are shutting down: their connections should close, not hang.
        task.attachments().forEach(a -> remote(task.nodeId(), a, false));
      }
    }
    for (EndpointRecord endpoint : state.endpoints().values()) {
      if (endpoint.nodeId().equals(nodeId)) {
        local(PortNames.endpoint(endpoint.id()), endpoint.attachment());
      } else {
        remote(endpoint.nodeId(), endpoint.attachment(), false);
      }
    }
    Map<String, Address> own = new HashMap<>();
    for (NodeAddress address : state.nodeAddresses().values()) {
      Attachment attachment = address.attachment();
      if (address.nodeId().equals(nodeId)) {
        own.put(attachment.networkId(), address(attachment));
      } else {
        remote(address.nodeId(), attachment, true);
      }
    }
    Stream<NetworkRecord> wanted =
        only == null
            ? state.networks().values().stream()
            : Stream.ofNullable(state.networks().get(only));
    return wanted
        .filter(n -> own.containsKey(n.id()) || !parts(n.id()).ports.isEmpty())
        .sorted(Comparator.comparing(NetworkRecord::id))
        .map(n -> PolicyCompiler.complete(network(n, own), state, n))
        .toList();
  }

  /** The keys of encrypted networks. */
  static List<DataKey> dataKeys(ClusterState state) {
    ClusterRecord cluster = state.cluster();
    return cluster == null
        ? List.of()
        : cluster.dataKeys().stream()
            .map(key -> new DataKey(Base64.getDecoder().decode(key)))
            .toList();
  }

  private ForwardingSpec.Network network(NetworkRecord network, Map<String, Address> own) {
    Ipv4Address gateway = Ipv4Address.parse(network.gateway());
    Parts parts = parts(network.id());
    parts.ports.sort(Comparator.comparing(LocalPort::port));
    parts.remotes.sort(
        Comparator.comparingInt((RemoteEndpoint r) -> r.address().ip().bits())
            .thenComparingInt(r -> r.vtep().vtepKey()));
    return new ForwardingSpec.Network(
        network.id(),
        network.name(),
        network.vni(),
        gateway,
        new NodePort(
            PortNames.node(network.id()),
            macOf(gateway),
            own.get(network.id()),
            alsoOnNodePort(network)),
        List.copyOf(parts.ports),
        List.copyOf(parts.remotes),
        List.copyOf(parts.vteps),
        network.ingress(),
        services.on(network.id()),
        preserved.on(network.id()),
        network.encrypted());
  }

  /** The name server's address, and the gateways of all subnets but the first. */
  private static List<Ipv4Address> alsoOnNodePort(NetworkRecord network) {
    List<Ipv4Address> also = new ArrayList<>();
    if (!network.ingress()) {
      also.add(RESOLVER);
    }
    network.subnets().stream()
        .skip(1)
        .forEach(subnet -> also.add(Ipv4Address.parse(subnet.gateway())));
    return also;
  }

  private boolean isWanted(Attachment attachment) {
    return only == null || only.equals(attachment.networkId());
  }

  private void local(String port, Attachment attachment) {
    if (isWanted(attachment)) {
      parts(attachment.networkId()).ports.add(new LocalPort(port, address(attachment)));
    }
  }

  private void remote(String otherNode, Attachment attachment, boolean node) {
    NodeRecord record = state.nodes().get(otherNode);
    if (record == null || record.abandoned() || !isWanted(attachment)) {
      return; // a node that left: its tasks are about to be removed
    }
    IpAddress vtep = IpAddress.parse(record.vtep());
    Parts parts = parts(attachment.networkId());
    parts.remotes.add(new RemoteEndpoint(address(attachment), vtep, node));
    parts.vteps.add(vtep);
  }

  private Parts parts(String networkId) {
    return byNetwork.computeIfAbsent(networkId, id -> new Parts());
  }

  private Address address(Attachment attachment) {
    Ipv4Address ip = Ipv4Address.parse(attachment.address());
    Ipv6Address ipv6 =
        pairs(attachment.networkId())
            .map(pairs -> pairs.ipv6Of(ip.bits()))
            .map(address -> new Ipv6Address(address.high(), address.low()))
            .orElse(null);
    return new Address(ip, MacAddress.parse(attachment.mac()), ipv6);
  }

  private Optional<DualStackSubnet> pairs(String networkId) {
    return pairs.computeIfAbsent(
        networkId, id -> Optional.ofNullable(state.networks().get(id)).map(NetworkRecord::pairs));
  }

  /** 02:42 followed by the address, as in Docker. */
  public static MacAddress macOf(Ipv4Address address) {
    return new MacAddress(0x0242_0000_0000L | (address.bits() & 0xffff_ffffL));
  }
}
