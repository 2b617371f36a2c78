package io.meshd.dataplane.flowcache;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.ForwardingSpec.Address;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.Ipv6Address;
import io.meshd.dataplane.MacAddress;
import io.meshd.dataplane.flowcache.Fields.Endpoint;
import io.meshd.dataplane.flowcache.Fields.EndpointKey;
import io.meshd.dataplane.flowcache.Fields.Ethernet;
import io.meshd.dataplane.sys.Bpf;
import io.meshd.dataplane.sys.Libc;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.ToIntFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the BPF programs where each endpoint is. Compiles the {@link ForwardingSpec} into a BPF map
 * that leads from a network and a MAC address to the endpoint's IP addresses and its place: a veth
 * of this node, or another node. Virtual IPs and the other nodes' own addresses are in the map too.
 *
 * <p>Frames of endpoints that are not in the map go by the switch. These are all endpoints of
 * encrypted networks, this node's own port, and endpoints that have a TAP in place of a veth.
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
   * @param flags {@link Endpoint#ON_LINK}, {@link Endpoint#ANSWERS_NODES}
   * @param device index of the host end of its veth, on this node; 0 for a virtual IP
   */
  record Entry(int vtep, int flags, int device, int ip, long ipv6High, long ipv6Low) {}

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
   */
  static Map<Key, Entry> compile(
      ForwardingSpec spec, ToIntFunction<String> deviceOfPort, UnderlayRoutes routes) {
    Map<Key, Entry> entries = new HashMap<>();
    for (ForwardingSpec.Network network : spec.networks()) {
      if (!mayUseKernel(network)) {
        continue;
      }
      int endpoint = network.nodeFlowsOnly() ? Endpoint.ANSWERS_NODES : 0;
      for (ForwardingSpec.VirtualService service : network.services()) {
        entries.put(key(network, service.vip().mac()), entry(0, endpoint, 0, service.vip()));
      }
      Set<IpAddress> vteps = new HashSet<>(network.vteps());
      for (ForwardingSpec.RemoteEndpoint remote : network.remotes()) {
        if (remote.vtep() instanceof Ipv4Address vtep
            && vteps.contains(vtep)
            && routes.reachable().contains(vtep)) {
          int link = routes.onLink().contains(vtep) ? Endpoint.ON_LINK : 0;
          entries.put(
              key(network, remote.address().mac()),
              entry(vtep.bits(), link | (remote.node() ? 0 : endpoint), 0, remote.address()));
        }
      }
      // An address that a spec in transition has twice is the local one's, as in the switch.
      for (ForwardingSpec.LocalPort port : network.ports()) {
        Key key = key(network, port.address().mac());
        int device = deviceOfPort.applyAsInt(port.port());
        if (device == 0) {
          entries.remove(key);
        } else {
          entries.put(key, entry(0, endpoint, device, port.address()));
        }
      }
    }
    return entries;
  }

  /** Whether the programs know all rules of a network. */
  static boolean mayUseKernel(ForwardingSpec.Network network) {
    return !network.encrypted();
  }

  private static Key key(ForwardingSpec.Network network, MacAddress mac) {
    return new Key(network.vni(), mac.bits());
  }

  private static Entry entry(int vtep, int flags, int device, Address address) {
    Ipv6Address ipv6 = address.ipv6();
    return new Entry(
        vtep,
        flags,
        device,
        address.ip().bits(),
        ipv6 == null ? 0 : ipv6.high(),
        ipv6 == null ? 0 : ipv6.low());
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
    for (int i = 0; i < Ethernet.MAC_BYTES; i++) {
      int shift = Byte.SIZE * (Ethernet.MAC_BYTES - 1 - i);
      to.set(JAVA_BYTE, EndpointKey.MAC + (long) i, (byte) (key.mac >>> shift));
    }
  }

  private static void write(Entry entry, MemorySegment to) {
    to.set(JAVA_INT, Endpoint.VTEP.offset(), Wire.order(entry.vtep));
    to.set(JAVA_INT, Endpoint.FLAGS.offset(), entry.flags);
    to.set(JAVA_INT, Endpoint.DEVICE.offset(), entry.device);
    to.set(JAVA_INT, Endpoint.IP.offset(), Wire.order(entry.ip));
    to.set(JAVA_LONG, Endpoint.IPV6_HIGH.offset(), Wire.order(entry.ipv6High));
    to.set(JAVA_LONG, Endpoint.IPV6_LOW.offset(), Wire.order(entry.ipv6Low));
  }

  @Override
  public void close() {
    Libc.close(map);
  }
}
