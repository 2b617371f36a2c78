package io.meshd.dataplane.switching;

import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.ForwardingSpec.Address;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.Ipv6Address;
import io.meshd.dataplane.lb.LoadBalancer;
import io.meshd.dataplane.lb.ServiceTable;
import io.meshd.dataplane.vxlan.VtepTable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The forwarding table of one network. Immutable. */
final class NetworkTable {
  final int vni;
  final boolean nodeFlowsOnly;
  final boolean encrypted;
  final VtepTable vteps;

  /** Slots of local endpoints that have a TAP; broadcasts go to them. */
  final int[] endpointSlots;

  /** MAC of the node port's device, which is derived from the gateway's address. */
  final long nodeDeviceMac;

  /** Entry of this node's own address on the network; null if it has none. */
  final @Nullable SwitchEntry ownNode;

  private final ForwardingSpec.Network spec;
  private final int[] slots;
  private final List<ServiceTable> services = new ArrayList<>();
  private final LongTable<SwitchEntry> byMac;
  private final LongTable<SwitchEntry> byIp;
  private final Ipv6Table byIpv6;
  private final List<Source> sources;

  /** A port of this network, as sender of frames. */
  record Source(NetworkTable network, int slot, SwitchEntry entry) {}

  /** Whether any entry has an IPv6 address. */
  final boolean hasIpv6;

  /** Whether the network has virtual IPs, so that replies may need their source rewritten. */
  final boolean hasServices;

  /** Targets that accept clients' addresses, and the nodes' aliases; null without either. */
  final @Nullable PreservedTargets preserved;

  /** Null if no endpoint is protected. */
  final @Nullable PolicyTable policy;

  final FlowDirections directions;

  /** Null if no endpoint routes. */
  private final @Nullable SubnetTable routes;

  NetworkTable(
      ForwardingSpec.Network network,
      ToIntFunction<String> slotOfPort,
      LoadBalancer balancer,
      PolicyState policies) {
    policy = network.policy().restricts() ? new PolicyTable(network, policies) : null;
    directions = policies.directions;
    routes = network.routed().routes().isEmpty() ? null : new SubnetTable(network);
    spec = network;
    slots = slots(network, slotOfPort);
    vni = network.vni();
    nodeFlowsOnly = network.nodeFlowsOnly();
    encrypted = network.encrypted();
    vteps = new VtepTable(network.vteps());
    List<SwitchEntry> entries = new ArrayList<>();
    for (ForwardingSpec.RemoteEndpoint remote : network.remotes()) {
      SwitchEntry.Kind kind = remote.node() ? SwitchEntry.Kind.NODE : SwitchEntry.Kind.ENDPOINT;
      entries.add(entry(kind, remote.address(), SwitchEntry.NO_SLOT, remote.vtep().vtepKey()));
    }
    sources = new ArrayList<>();
    for (ForwardingSpec.LocalPort port : network.ports()) {
      int slot = slotOfPort.applyAsInt(port.port());
      addLocal(entry(SwitchEntry.Kind.ENDPOINT, port.address(), slot, 0), entries);
    }
    endpointSlots = sources.stream().mapToInt(Source::slot).toArray();
    ForwardingSpec.NodePort node = network.nodePort();
    nodeDeviceMac = node == null ? 0 : node.deviceMac().bits();
    if (node != null) {
      addNodePort(node, network.gateway(), slotOfPort.applyAsInt(node.port()), entries);
    }
    ownNode = node == null || node.address() == null ? null : entries.getLast();
    hasServices = !network.services().isEmpty();
    addServices(network.services(), balancer, entries);
    // If a spec in transition has an address twice, the last entry wins: the local one.
    byMac = new LongTable<>(entries, SwitchEntry::mac);
    byIp = new LongTable<>(entries, SwitchEntry::ip);
    Map<Ipv6Address, SwitchEntry> ipv6s = new HashMap<>();
    for (SwitchEntry entry : entries) {
      if (entry.hasIpv6()) {
        ipv6s.put(new Ipv6Address(entry.ipv6High(), entry.ipv6Low()), entry);
      }
    }
    byIpv6 = new Ipv6Table(ipv6s);
    hasIpv6 = !ipv6s.isEmpty();
    preserved =
        network.preserved().isEmpty() ? null : new PreservedTargets(network.preserved(), byIp);
  }

  /** Whether compiling this spec now would give the same table. */
  boolean isOf(ForwardingSpec.Network network, ToIntFunction<String> slotOfPort) {
    return spec.equals(network) && Arrays.equals(slots, slots(network, slotOfPort));
  }

  private static int[] slots(ForwardingSpec.Network network, ToIntFunction<String> slotOfPort) {
    ForwardingSpec.NodePort node = network.nodePort();
    return IntStream.concat(
            node == null ? IntStream.empty() : IntStream.of(slotOfPort.applyAsInt(node.port())),
            network.ports().stream().mapToInt(port -> slotOfPort.applyAsInt(port.port())))
        .toArray();
  }

  /** The services of the virtual IPs. */
  List<ServiceTable> services() {
    return services;
  }

  private void addServices(
      List<ForwardingSpec.VirtualService> services,
      LoadBalancer balancer,
      List<SwitchEntry> entries) {
    if (services.isEmpty()) {
      return;
    }
    Map<Integer, SwitchEntry> endpoints = new HashMap<>();
    for (SwitchEntry entry : entries) {
      if (entry.kind() == SwitchEntry.Kind.ENDPOINT) {
        endpoints.put(entry.ip(), entry);
      }
    }
    List<SwitchEntry> virtual = new ArrayList<>();
    for (ForwardingSpec.VirtualService service : services) {
      ServiceTable table =
          balancer.service(vni, service, endpoints::containsKey, ip -> isLocal(endpoints.get(ip)));
      this.services.add(table);
      virtual.add(entry(SwitchEntry.Kind.VIRTUAL, service.vip(), SwitchEntry.NO_SLOT, 0, table));
    }
    // First, so that an endpoint with the same address wins.
    entries.addAll(0, virtual.reversed());
  }

  private static boolean isLocal(@Nullable SwitchEntry entry) {
    return entry != null && entry.isLocal();
  }

  private void addNodePort(
      ForwardingSpec.NodePort node, Ipv4Address gateway, int slot, List<SwitchEntry> entries) {
    Address asGateway = new Address(gateway, node.deviceMac());
    addLocal(entry(SwitchEntry.Kind.GATEWAY, asGateway, slot, 0), entries);
    for (Ipv4Address other : node.also()) {
      entries.add(entry(SwitchEntry.Kind.GATEWAY, new Address(other, node.deviceMac()), slot, 0));
    }
    Address own = node.address();
    if (own != null) {
      entries.add(entry(SwitchEntry.Kind.NODE, own, slot, 0));
    }
  }

  private void addLocal(SwitchEntry entry, List<SwitchEntry> entries) {
    entries.add(entry);
    if (entry.slot() != SwitchEntry.NO_SLOT) {
      sources.add(new Source(this, entry.slot(), entry));
    }
  }

  @Nullable SwitchEntry byMac(long mac) {
    return byMac.get(mac);
  }

  @Nullable SwitchEntry byIp(int ip) {
    return byIp.get(ip);
  }

  @Nullable SwitchEntry byIpv6(long high, long low) {
    return byIpv6.get(high, low);
  }

  /** Whether the endpoint routes for this address. Nobody does for one on the network. */
  boolean routes(SwitchEntry endpoint, int ip) {
    return routes != null
        && routes.routes(endpoint, ip)
        && byIp(ip) == null
        && ip != spec.gateway().bits();
  }

  boolean routes(SwitchEntry endpoint, long high, long low) {
    return routes != null && routes.routes(endpoint, high, low) && byIpv6(high, low) == null;
  }

  /** Whether an address is on the network, or may be behind one of its routers. */
  boolean reaches(int ip) {
    return byIp(ip) != null || (routes != null && !routes.isReserved(ip));
  }

  /** The ports that have a TAP. */
  List<Source> sources() {
    return sources;
  }

  private static SwitchEntry entry(SwitchEntry.Kind kind, Address address, int slot, int vtep) {
    return entry(kind, address, slot, vtep, null);
  }

  private static SwitchEntry entry(
      SwitchEntry.Kind kind, Address address, int slot, int vtep, @Nullable ServiceTable service) {
    Ipv6Address ipv6 = address.ipv6();
    return new SwitchEntry(
        kind,
        address.mac().bits(),
        address.ip().bits(),
        ipv6 == null ? 0 : ipv6.high(),
        ipv6 == null ? 0 : ipv6.low(),
        slot,
        vtep,
        service);
  }
}
