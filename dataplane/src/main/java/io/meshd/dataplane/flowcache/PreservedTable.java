package io.meshd.dataplane.flowcache;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.ForwardingSpec.Address;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.Ipv6Address;
import io.meshd.dataplane.flowcache.Fields.Preserved;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.bpf.Bpf;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compiles {@link ForwardingSpec.Preserved} into the map of {@link PreservedProgram}. Targets,
 * slices and aliases allow frames. The addresses that no client may have forbid them, so that a
 * missing one would let a forged frame pass. They are therefore added first and removed last, and a
 * network has no targets and slices while the map lacks one of them.
 */
final class PreservedTable {
  private static final Logger LOG = LoggerFactory.getLogger(PreservedTable.class);

  /** Networks that need more entries stay with the switch. */
  static final int MOST = 1 << 18;

  /** The address in the keys of slices. */
  private static final Ipv4Address NO_ADDRESS = new Ipv4Address(0);

  /**
   * @param kind as in {@link Preserved#KIND}
   */
  private record Key(int vni, int kind, IpAddress address) {
    boolean forbids() {
      return kind == Preserved.NO_CLIENT;
    }
  }

  private final int map;

  /** What the map has: the node's MAC address for a slice or an alias, and 0 for other keys. */
  private final Map<Key, Long> entries = new HashMap<>();

  private Map<Key, Long> next = Map.of();
  private boolean full;

  /**
   * @param map from {@link #createMap}; the caller closes it
   */
  PreservedTable(int map) {
    this.map = map;
  }

  static int createMap(int capacity) throws IOException {
    return Bpf.hashMap("meshd_preserved", Preserved.KEY_BYTES, Preserved.BYTES, capacity);
  }

  int map() {
    return map;
  }

  /** Has the programs refuse what a new spec does not allow. */
  void forgetOthers(ForwardingSpec spec) {
    next = new HashMap<>();
    for (ForwardingSpec.Network network : spec.networks()) {
      if (EndpointTable.mayUseKernel(network) && !network.preserved().isEmpty()) {
        compile(network);
      }
    }
    removeOthers(key -> !key.forbids());
    Set<Integer> incomplete = addMissing(Key::forbids);
    if (!incomplete.isEmpty()) {
      next.keySet().removeIf(key -> incomplete.contains(key.vni));
      removeOthers(key -> !key.forbids());
    }
  }

  /** Has the programs forward what the last spec allows. */
  void learn() {
    removeOthers(Key::forbids);
    var _ = addMissing(key -> !key.forbids());
  }

  /** Whether the map has this slice and this target. */
  boolean allows(int vni, int slice, ForwardingSpec.PreservedTarget target) {
    return entries.containsKey(slice(vni, slice))
        && entries.containsKey(target(vni, target, target.ip()));
  }

  boolean hasAlias(int vni, Ipv4Address alias) {
    return entries.containsKey(new Key(vni, Preserved.ALIAS, alias));
  }

  private void compile(ForwardingSpec.Network network) {
    int vni = network.vni();
    List<Address> tasks = new ArrayList<>();
    List<Address> nodes = new ArrayList<>();
    List<IpAddress> taken = new ArrayList<>(network.preserved().aliases().keySet());
    taken.add(network.gateway());
    network.ports().forEach(port -> tasks.add(port.address()));
    network.remotes().forEach(remote -> (remote.node() ? nodes : tasks).add(remote.address()));
    ForwardingSpec.NodePort own = network.nodePort();
    if (own != null) {
      taken.addAll(own.also());
      Stream.ofNullable(own.address()).forEach(nodes::add);
    }
    tasks.forEach(task -> taken.addAll(ips(task)));
    nodes.forEach(node -> taken.addAll(ips(node)));
    network.services().forEach(service -> taken.addAll(ips(service.vip())));

    // The switch decides who has an address that a spec in transition has twice.
    Set<IpAddress> once = new HashSet<>();
    Set<IpAddress> twice = new HashSet<>();
    for (IpAddress address : taken) {
      if (!once.add(address)) {
        twice.add(address);
      }
    }
    if (!network.preserved().targets().isEmpty()) {
      once.forEach(address -> next.put(new Key(vni, Preserved.NO_CLIENT, address), 0L));
    }
    Map<Ipv4Address, Address> taskByIp = byIp(tasks, twice);
    for (ForwardingSpec.PreservedTarget target : network.preserved().targets()) {
      Address task = taskByIp.get(target.ip());
      if (task != null) {
        ips(task).forEach(ip -> next.put(target(vni, target, ip), 0L));
      }
    }
    Map<Ipv4Address, Address> nodeByIp = byIp(nodes, twice);
    for (ForwardingSpec.NodeSlice slice : network.preserved().slices()) {
      Address node = nodeByIp.get(slice.node());
      if (node != null) {
        next.put(slice(vni, slice.slice().number()), node.mac().bits());
      }
    }
    network
        .preserved()
        .aliases()
        .forEach(
            (alias, owner) -> {
              Address node = nodeByIp.get(owner);
              if (node != null && !twice.contains(alias)) {
                next.put(new Key(vni, Preserved.ALIAS, alias), node.mac().bits());
              }
            });
  }

  private static List<IpAddress> ips(Address address) {
    Ipv6Address ipv6 = address.ipv6();
    return ipv6 == null ? List.of(address.ip()) : List.of(address.ip(), ipv6);
  }

  private static Map<Ipv4Address, Address> byIp(List<Address> addresses, Set<IpAddress> except) {
    return addresses.stream()
        .filter(address -> ips(address).stream().noneMatch(except::contains))
        .collect(Collectors.toMap(Address::ip, address -> address));
  }

  private static Key target(int vni, ForwardingSpec.PreservedTarget target, IpAddress ip) {
    return new Key(vni, target.protocol() << Short.SIZE | Wire.order16(target.port()), ip);
  }

  private static Key slice(int vni, int number) {
    return new Key(vni, Preserved.FIRST_SLICE + number, NO_ADDRESS);
  }

  /** Removes those of these entries that the next table does not have, or has otherwise. */
  private void removeOthers(Predicate<Key> which) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment key = arena.allocate(Preserved.KEY_BYTES, 8);
      for (Key old : List.copyOf(entries.keySet())) {
        if (which.test(old) && !Objects.equals(entries.get(old), next.get(old))) {
          Bpf.remove(map, write(old, key));
          entries.remove(old);
        }
      }
    }
  }

  /** Adds those of these entries that are new, and returns the VNIs of those that did not fit. */
  private Set<Integer> addMissing(Predicate<Key> which) {
    Set<Integer> incomplete = new HashSet<>();
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment key = arena.allocate(Preserved.KEY_BYTES, 8);
      MemorySegment value = arena.allocate(Preserved.BYTES, 8);
      next.forEach(
          (added, mac) -> {
            if (which.test(added) && !entries.containsKey(added)) {
              Wire.writeMac(value, Preserved.NODE_MAC, mac);
              int result = Bpf.put(map, write(added, key), value);
              if (result < 0) {
                incomplete.add(added.vni);
                report(result);
              } else {
                entries.put(added, mac);
              }
            }
          });
    }
    return incomplete;
  }

  private void report(int result) {
    if (!full) {
      full = true;
      LOG.warn(
          "flow-cache: cannot add all published ports to the eBPF fast path;"
              + " meshd forwards the traffic of the rest: {}",
          Libc.strerror(-result));
    }
  }

  private static MemorySegment write(Key key, MemorySegment to) {
    to.fill((byte) 0);
    to.set(JAVA_INT, Preserved.VNI.offset(), Wire.order(key.vni << Byte.SIZE));
    to.set(JAVA_INT, Preserved.KIND.offset(), key.kind);
    switch (key.address) {
      case Ipv4Address ip -> to.set(JAVA_INT, Preserved.IPV4.offset(), Wire.order(ip.bits()));
      case Ipv6Address ip -> {
        to.set(JAVA_LONG, Preserved.IPV6_HIGH.offset(), Wire.order(ip.high()));
        to.set(JAVA_LONG, Preserved.IPV6_LOW.offset(), Wire.order(ip.low()));
      }
    }
    return to;
  }
}
