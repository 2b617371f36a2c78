package io.meshd.daemon.state.view;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import io.meshd.api.Networks;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ChosenAddresses;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Ipv4Subnet;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.Ipv4;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Counts an overlay's used and free addresses, as Docker's IPAM driver does. */
public final class AddressUsage {
  private AddressUsage() {}

  /**
   * The IPv4 addresses of all subnets of an overlay.
   *
   * @param size those in the ranges from which addresses are allocated
   */
  public record Capacity(NetworkRecord network, long size, long free) {
    private static final int NEARLY_FULL_PERCENT = 90;

    public boolean nearlyFull() {
      return (size - free) * 100 > size * NEARLY_FULL_PERCENT;
    }
  }

  /** Of all overlays, sorted by name. */
  public static List<Capacity> capacities(ClusterState state) {
    SetMultimap<String, Integer> allocated = allocated(state, _ -> true);
    List<Capacity> all = new ArrayList<>();
    for (NetworkRecord network : state.networks().values()) {
      long size = 0;
      long free = 0;
      for (Ipv4Subnet subnet : network.subnets()) {
        size += range(subnet).size();
        free += free(subnet, used(network, subnet, allocated.get(network.id())));
      }
      all.add(new Capacity(network, size, free));
    }
    all.sort(Comparator.comparing(capacity -> capacity.network().name()));
    return all;
  }

  public static Networks.Status of(NetworkRecord network, ClusterState state) {
    Set<Integer> allocated = allocated(state, network.id()::equals).get(network.id());
    Map<String, Networks.SubnetStatus> subnets = new TreeMap<>();
    for (Ipv4Subnet subnet : network.subnets()) {
      Set<Integer> used = used(network, subnet, allocated);
      long available = free(subnet, used);
      subnets.put(subnet.subnet(), status(used.size(), available));
      if (network.ipv6() != null) {
        // Each IPv6 address is paired with an IPv4 address. The first and the gateway are reserved.
        subnets.put(network.ipv6().subnet(), status(allocated.size() + 2L, available));
      }
    }
    return new Networks.Status(new Networks.IpamStatus(subnets));
  }

  private static Set<Integer> used(
      NetworkRecord network, Ipv4Subnet subnet, Set<Integer> allocated) {
    Cidr block = Cidr.parse(subnet.subnet());
    Set<Integer> used = new HashSet<>(allocated);
    used.addAll(List.of(block.at(0), block.at(block.size() - 1), Ipv4.parse(subnet.gateway())));
    if (network.auxiliaryAddresses() != null) {
      network.auxiliaryAddresses().values().forEach(address -> used.add(Ipv4.parse(address)));
    }
    used.removeIf(address -> !block.contains(address));
    return used;
  }

  private static Cidr range(Ipv4Subnet subnet) {
    return Cidr.parse(subnet.ipRange() == null ? subnet.subnet() : subnet.ipRange());
  }

  private static long free(Ipv4Subnet subnet, Set<Integer> used) {
    Cidr range = range(subnet);
    return range.size() - used.stream().filter(range::contains).count();
  }

  /**
   * The addresses of tasks, endpoints, nodes, services and their slots, by network ID. Those on
   * abandoned nodes are as good as free.
   */
  private static SetMultimap<String, Integer> allocated(
      ClusterState state, Predicate<String> networks) {
    SetMultimap<String, Integer> all = HashMultimap.create();
    List<Attachment> attachments = new ArrayList<>();
    Set<String> abandoned =
        state.nodes().values().stream()
            .filter(NodeRecord::abandoned)
            .map(NodeRecord::id)
            .collect(Collectors.toSet());
    state.tasks().values().stream()
        .filter(task -> !abandoned.contains(task.nodeId()))
        .forEach(task -> attachments.addAll(task.attachments()));
    state.endpoints().values().stream()
        .filter(endpoint -> !abandoned.contains(endpoint.nodeId()))
        .forEach(endpoint -> attachments.add(endpoint.attachment()));
    state.nodeAddresses().values().stream()
        .filter(address -> !abandoned.contains(address.nodeId()))
        .forEach(address -> attachments.add(address.attachment()));
    attachments.stream()
        .filter(one -> networks.test(one.networkId()))
        .forEach(one -> all.put(one.networkId(), Ipv4.parse(one.address())));
    for (ServiceRecord service : state.services().values()) {
      service.virtualIps().forEach(vip -> all.put(vip.networkId(), ServiceRecord.address(vip)));
      if (service.keptAddresses() != null) {
        service
            .keptAddresses()
            .attachments()
            .forEach(at -> all.put(at.networkId(), Ipv4.parse(at.address())));
      }
      for (ChosenAddresses chosen : ChosenAddresses.of(service.spec(), state.networks())) {
        chosen.slots().forEach(slot -> all.put(chosen.network().id(), Ipv4.parse(slot)));
      }
    }
    return all;
  }

  private static Networks.SubnetStatus status(long inUse, long available) {
    return new Networks.SubnetStatus(BigInteger.valueOf(inUse), BigInteger.valueOf(available));
  }
}
