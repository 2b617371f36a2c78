package io.meshd.daemon.state.machine;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import io.meshd.daemon.state.Allocation;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.Ipv4Subnet;
import io.meshd.daemon.state.Ipv6Subnet;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.RecordMap;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.ipam.AddressPool;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.DualStackSubnet;
import io.meshd.ipam.Ipv4;
import io.meshd.ipam.Ipv6;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalInt;

/**
 * The free addresses of a draft's networks. A network's subnets are filled in the user's order: the
 * second gives addresses only while the first has none. Swarm takes any of them.
 */
final class AddressPools {
  private final Draft draft;

  /** The pools that this command has built so far, by search key. */
  private final Map<String, AddressPool> pools = new HashMap<>();

  /** What this command has taken from each pool; perhaps it is in no record yet. */
  private final SetMultimap<String, Integer> taken = HashMultimap.create();

  private RecordMap<Long> nextHost;

  /** {@code nextHost}: see {@link Allocation}. */
  AddressPools(Draft draft, Map<String, Long> nextHost) {
    this.draft = draft;
    this.nextHost = RecordMap.of(nextHost);
  }

  Map<String, Long> nextHost() {
    return nextHost;
  }

  void continueFrom(Map<String, Long> restored) {
    nextHost = nextHost.plusAll(restored);
  }

  /** Allocates the next free address of a network; empty when all its subnets are full. */
  OptionalInt allocate(NetworkRecord network) {
    OptionalInt address = allocateFree(network);
    while (address.isEmpty() && AbandonedNodes.release(draft, network.id())) {
      pools.clear();
      address = allocateFree(network);
    }
    return address;
  }

  private OptionalInt allocateFree(NetworkRecord network) {
    for (Ipv4Subnet subnet : network.subnets()) {
      AddressPool pool = pool(network, subnet);
      OptionalInt address = pool.allocate();
      if (address.isPresent()) {
        nextHost = nextHost.plus(key(network, subnet), pool.next());
        taken.put(key(network, subnet), address.getAsInt());
        return address;
      }
    }
    return OptionalInt.empty();
  }

  /** Allocates the given address, which must be in a subnet of the network; false if in use. */
  boolean reserve(NetworkRecord network, int address) {
    Ipv4Subnet subnet = network.subnetOf(Ipv4.format(address));
    boolean free = pool(network, subnet).reserve(address);
    taken.put(key(network, subnet), address);
    return free;
  }

  void forget(String networkId) {
    nextHost =
        nextHost.minusAll(
            nextHost.keySet().stream()
                .filter(key -> key.equals(networkId) || key.startsWith(networkId + "/"))
                .toList());
  }

  /** The first subnet has the network's ID, as in states of networks with one subnet. */
  private static String key(NetworkRecord network, Ipv4Subnet subnet) {
    return subnet.subnet().equals(network.subnet())
        ? network.id()
        : network.id() + "/" + subnet.subnet();
  }

  private AddressPool pool(NetworkRecord network, Ipv4Subnet subnet) {
    return pools.computeIfAbsent(key(network, subnet), key -> build(network, subnet, key));
  }

  private AddressPool build(NetworkRecord network, Ipv4Subnet subnet, String key) {
    String id = network.id();
    Cidr block = Cidr.parse(subnet.subnet());
    String range = subnet.ipRange();
    AddressPool pool =
        new AddressPool(
            block, range == null ? null : Cidr.parse(range), nextHost.getOrDefault(key, 0L));
    pool.reserve(Ipv4.parse(subnet.gateway()));
    pairOfIpv6Gateway(network).ifPresent(pool::reserve);
    taken.get(key).forEach(pool::reserve);
    if (network.auxiliaryAddresses() != null) {
      network.auxiliaryAddresses().values().forEach(a -> reserve(pool, block, Ipv4.parse(a)));
    }
    StateGroups groups = draft.groups;
    groups
        .servicesOn(draft, id)
        .forEach(
            service ->
                service.virtualIps().stream()
                    .filter(vip -> vip.networkId().equals(id))
                    .forEach(vip -> reserve(pool, block, ServiceRecord.address(vip))));
    for (ServiceRecord service : groups.servicesReserving(draft, id)) {
      service.slotAddresses(network).forEach(a -> reserve(pool, block, Ipv4.parse(a)));
    }
    RollbackAddresses.on(draft, network).keySet().forEach(a -> reserve(pool, block, Ipv4.parse(a)));
    groups
        .tasksOn(draft, id)
        .forEach(task -> task.attachments().forEach(a -> reserve(pool, block, id, a)));
    groups.endpointsOn(draft, id).forEach(each -> reserve(pool, block, id, each.attachment()));
    groups.nodesOn(draft, id).forEach(each -> reserve(pool, block, id, each.attachment()));
    return pool;
  }

  /** The IPv4 address that is paired with the IPv6 gateway. */
  static OptionalInt pairOfIpv6Gateway(NetworkRecord network) {
    DualStackSubnet pairs = network.pairs();
    Ipv6Subnet ipv6 = network.ipv6();
    return pairs == null || ipv6 == null
        ? OptionalInt.empty()
        : pairs.ipv4Of(Ipv6.parse(ipv6.gateway()));
  }

  private static void reserve(
      AddressPool pool, Cidr block, String networkId, Attachment attachment) {
    if (attachment.networkId().equals(networkId)) {
      reserve(pool, block, Ipv4.parse(attachment.address()));
    }
  }

  private static void reserve(AddressPool pool, Cidr block, int address) {
    if (block.contains(address)) {
      pool.reserve(address);
    }
  }
}
