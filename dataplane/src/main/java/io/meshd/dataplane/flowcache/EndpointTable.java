package io.meshd.dataplane.flowcache;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.ForwardingSpec.Address;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.Ipv6Address;
import io.meshd.dataplane.MacAddress;
import io.meshd.dataplane.NetworkPolicy;
import io.meshd.dataplane.RoutedSubnets.Route;
import io.meshd.dataplane.flowcache.Fields.Endpoint;
import io.meshd.dataplane.flowcache.Fields.EndpointKey;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.bpf.Bpf;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the BPF programs where each endpoint is. Compiles the {@link ForwardingSpec} into a BPF map
 * that leads from a network and a MAC address to the endpoint's IP addresses and its place: a veth
 * of this node, or another node. Virtual IPs and the nodes' own addresses are in the map too.
 *
 * <p>Frames of endpoints that are not in the map go by the switch. These are all endpoints of
 * encrypted networks, gateways, endpoints that route for subnets, and those that have a TAP in
 * place of a veth.
 */
final class EndpointTable implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(EndpointTable.class);

  /** More endpoints stay with the switch. */
  private static final int MOST = 1 << 17;

  /** A MAC address on a network. */
  record Key(int vni, long mac) {}

  /**
   * Where an endpoint is, and its addresses.
   *
   * @param vtep other node's address, first byte highest; 0 for this node
   * @param flags as in {@link Endpoint#FLAGS}
   * @param device index of the host end of its veth, on this node; 0 for a virtual IP
   * @param group as in {@link Endpoint#GROUP}
   * @param otherMac as in {@link Endpoint#OTHER_MAC}
   */
  record Entry(
      int vtep,
      int flags,
      int device,
      int ip,
      long ipv6High,
      long ipv6Low,
      int group,
      long otherMac) {
    /** An entry without IPv6 and policy. */
    static Entry plain(int vtep, int flags, int device, int ip, long otherMac) {
      return new Entry(vtep, flags, device, ip, 0, 0, 0, otherMac);
    }
  }

  /** What a network's policy adds to the entries. */
  private static final class Groups {
    private final Map<Ipv4Address, NetworkPolicy.Group> byMember = new HashMap<>();
    private final ForwardingSpec.Network network;
    private final GrantTable grants;

    Groups(ForwardingSpec.Network network, GrantTable grants) {
      this.network = network;
      this.grants = grants;
      for (NetworkPolicy.Group group : network.policy().groups()) {
        group.members().forEach(member -> byMember.put(member, group));
      }
    }

    NetworkPolicy.Group of(Ipv4Address ip) {
      return byMember.getOrDefault(ip, network.policy().unlisted());
    }

    /** The programs check a request against the virtual IP's group, in place of the backend's. */
    boolean isUniform(ForwardingSpec.VirtualService service) {
      String name = of(service.vip().ip()).name();
      return service.backends().stream().allMatch(backend -> of(backend.ip()).name().equals(name));
    }

    Entry entry(int vtep, int flags, int device, Address address) {
      NetworkPolicy.Group group = of(address.ip());
      int protection =
          switch (group.mode()) {
            case OPEN -> 0;
            case AUDIT -> Endpoint.PROTECTED;
            case ENFORCE -> Endpoint.PROTECTED | Endpoint.ENFORCED;
          };
      Ipv6Address ipv6 = address.ipv6();
      return new Entry(
          vtep,
          flags | protection,
          device,
          address.ip().bits(),
          ipv6 == null ? 0 : ipv6.high(),
          ipv6 == null ? 0 : ipv6.low(),
          grants.number(network.vni(), group.name()),
          0);
    }
  }

  private final int map;
  private Map<Key, Entry> entries = Map.of();
  private boolean full;

  EndpointTable() throws IOException {
    map = Bpf.hashMap("meshd_endpoints", EndpointKey.BYTES, Endpoint.BYTES, MOST);
  }

  int map() {
    return map;
  }

  /**
   * Compiles a spec.
   *
   * @param deviceOfPort index of the host end of a port's veth, or 0 if it has none
   * @param routes to the VTEPs
   * @param grants has the groups of this spec
   */
  static Map<Key, Entry> compile(
      ForwardingSpec spec,
      ToIntFunction<String> deviceOfPort,
      UnderlayRoutes routes,
      GrantTable grants) {
    Map<Key, Entry> entries = new HashMap<>();
    for (ForwardingSpec.Network network : spec.networks()) {
      if (!mayUseKernel(network)) {
        continue;
      }
      Groups groups = new Groups(network, grants);
      Set<Ipv4Address> routers = routers(network);
      int endpoint = network.nodeFlowsOnly() ? Endpoint.ANSWERS_NODES : 0;
      for (ForwardingSpec.VirtualService service : network.services()) {
        if (groups.isUniform(service)) {
          entries.put(
              key(network, service.vip().mac()), groups.entry(0, endpoint, 0, service.vip()));
        }
      }
      Set<IpAddress> vteps = new HashSet<>(network.vteps());
      for (ForwardingSpec.RemoteEndpoint remote : network.remotes()) {
        if (remote.vtep() instanceof Ipv4Address vtep
            && !routers.contains(remote.address().ip())
            && vteps.contains(vtep)
            && routes.reachable().contains(vtep)) {
          int link = routes.onLink().contains(vtep) ? Endpoint.ON_LINK : 0;
          entries.put(
              key(network, remote.address().mac()),
              groups.entry(
                  vtep.bits(),
                  link | (remote.node() ? Endpoint.NODE : endpoint),
                  0,
                  remote.address()));
        }
      }
      // An address that a spec in transition has twice is the local one's, as in the switch.
      for (ForwardingSpec.LocalPort port : network.ports()) {
        Key key = key(network, port.address().mac());
        int device = deviceOfPort.applyAsInt(port.port());
        if (device == 0 || routers.contains(port.address().ip())) {
          entries.remove(key);
        } else {
          entries.put(key, groups.entry(0, endpoint, device, port.address()));
        }
      }
      addNodePort(network, deviceOfPort, entries);
    }
    return entries;
  }

  /** Adds this node's own IPv4 address, from which it connects to the tasks of published ports. */
  private static void addNodePort(
      ForwardingSpec.Network network, ToIntFunction<String> deviceOfPort, Map<Key, Entry> entries) {
    ForwardingSpec.NodePort port = network.nodePort();
    Address own = port == null ? null : port.address();
    if (port == null || own == null) {
      return;
    }
    int device = deviceOfPort.applyAsInt(port.port());
    if (device == 0) {
      entries.remove(key(network, own.mac()));
      return;
    }
    int ip = own.ip().bits();
    entries.put(
        key(network, port.deviceMac()),
        Entry.plain(0, Endpoint.NODE | Endpoint.NODE_DEVICE, device, ip, own.mac().bits()));
    entries.put(
        key(network, own.mac()),
        Entry.plain(0, Endpoint.NODE | Endpoint.OWN_NODE, device, ip, port.deviceMac().bits()));
  }

  /** Whether the programs know all rules of a network. */
  static boolean mayUseKernel(ForwardingSpec.Network network) {
    return !network.encrypted();
  }

  private static Key key(ForwardingSpec.Network network, MacAddress mac) {
    return new Key(network.vni(), mac.bits());
  }

  /** The endpoints that route for subnets. */
  static Set<Ipv4Address> routers(ForwardingSpec.Network network) {
    return network.routed().routes().stream().map(Route::endpoint).collect(Collectors.toSet());
  }

  /** Removes the entries that the next table does not have, or has otherwise. */
  void forgetOthers(Map<Key, Entry> next) {
    Map<Key, Entry> left = new HashMap<>(entries);
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment key = arena.allocate(EndpointKey.BYTES, 8);
      entries.forEach(
          (old, entry) -> {
            if (!entry.equals(next.get(old))) {
              write(old, key);
              Bpf.remove(map, key);
              left.remove(old);
            }
          });
    }
    entries = left;
  }

  /** Adds the entries that are new in this table. */
  void learn(Map<Key, Entry> next) {
    Map<Key, Entry> known = new HashMap<>(entries);
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment key = arena.allocate(EndpointKey.BYTES, 8);
      MemorySegment value = arena.allocate(Endpoint.BYTES, 8);
      next.forEach(
          (added, entry) -> {
            if (!entry.equals(entries.get(added))) {
              write(added, key);
              write(entry, value);
              int result = Bpf.put(map, key, value);
              if (result < 0) {
                report(result);
              } else {
                known.put(added, entry);
              }
            }
          });
    }
    entries = known;
  }

  private void report(int result) {
    if (!full) {
      full = true;
      LOG.warn(
          "flow-cache: cannot add all endpoints to the eBPF fast path; meshd forwards the"
              + " rest: {}",
          Libc.strerror(-result));
    }
  }

  private static void write(Key key, MemorySegment to) {
    to.set(JAVA_INT, EndpointKey.VNI.offset(), Wire.order(key.vni << Byte.SIZE));
    Wire.writeMac(to, EndpointKey.MAC, key.mac);
  }

  private static void write(Entry entry, MemorySegment to) {
    to.set(JAVA_INT, Endpoint.VTEP.offset(), Wire.order(entry.vtep));
    to.set(JAVA_INT, Endpoint.FLAGS.offset(), entry.flags);
    to.set(JAVA_INT, Endpoint.DEVICE.offset(), entry.device);
    to.set(JAVA_INT, Endpoint.IP.offset(), Wire.order(entry.ip));
    to.set(JAVA_LONG, Endpoint.IPV6_HIGH.offset(), Wire.order(entry.ipv6High));
    to.set(JAVA_LONG, Endpoint.IPV6_LOW.offset(), Wire.order(entry.ipv6Low));
    to.set(JAVA_INT, Endpoint.GROUP.offset(), entry.group);
    Wire.writeMac(to, Endpoint.OTHER_MAC, entry.otherMac);
  }

  @Override
  public void close() {
    Libc.close(map);
  }
}
