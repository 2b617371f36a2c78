package io.meshd.daemon.state;

import io.meshd.api.Networks;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.Ipv4;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Counts an overlay's used and free addresses, as Docker's IPAM driver does. */
public final class AddressUsage {
  private AddressUsage() {}

  public static Networks.Status of(NetworkRecord network, ClusterState state) {
    List<Integer> allocated =
        Stream.concat(allocated(network, state), reserved(network, state)).distinct().toList();
    Map<String, Networks.SubnetStatus> subnets = new TreeMap<>();
    for (Ipv4Subnet subnet : network.subnets()) {
      Cidr block = Cidr.parse(subnet.subnet());
      Cidr range = subnet.ipRange() == null ? block : Cidr.parse(subnet.ipRange());
      Set<Integer> used = new HashSet<>(allocated);
      used.addAll(List.of(block.at(0), block.at(block.size() - 1), Ipv4.parse(subnet.gateway())));
      if (network.auxiliaryAddresses() != null) {
        network.auxiliaryAddresses().values().forEach(address -> used.add(Ipv4.parse(address)));
      }
      used.removeIf(address -> !block.contains(address));
      long available = range.size() - used.stream().filter(range::contains).count();
      subnets.put(subnet.subnet(), status(used.size(), available));
      if (network.ipv6() != null) {
        // Each IPv6 address is paired with an IPv4 address. The first and the gateway are reserved.
        subnets.put(network.ipv6().subnet(), status(allocated.size() + 2L, available));
      }
    }
    return new Networks.Status(new Networks.IpamStatus(subnets));
  }

  /** The addresses of tasks, endpoints, nodes and services. */
  private static Stream<Integer> allocated(NetworkRecord network, ClusterState state) {
    List<Attachment> attachments = new ArrayList<>();
    state.tasks().values().forEach(task -> attachments.addAll(task.attachments()));
    state.endpoints().values().forEach(endpoint -> attachments.add(endpoint.attachment()));
    state.nodeAddresses().values().forEach(address -> attachments.add(address.attachment()));
    return Stream.concat(
        attachments.stream()
            .filter(one -> one.networkId().equals(network.id()))
            .map(one -> Ipv4.parse(one.address())),
        state.services().values().stream()
            .flatMap(service -> service.virtualIps().stream())
            .filter(vip -> vip.networkId().equals(network.id()))
            .map(ServiceAddresses::address));
  }

  /** The addresses of slots, with or without a task. */
  private static Stream<Integer> reserved(NetworkRecord network, ClusterState state) {
    return state.services().values().stream()
        .flatMap(
            service -> ChosenAddresses.of(service.spec(), Map.of(network.id(), network)).stream())
        .flatMap(chosen -> chosen.slots().stream())
        .map(Ipv4::parse);
  }

  private static Networks.SubnetStatus status(long inUse, long available) {
    return new Networks.SubnetStatus(BigInteger.valueOf(inUse), BigInteger.valueOf(available));
  }
}
