package io.meshd.daemon.state.machine;

import io.meshd.api.Services;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ChosenAddresses;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.Ipv4Subnet;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.Ipv4;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Refuses the {@link ChosenAddresses} of a new or updated service if it cannot have them. */
final class FixedAddressCheck {
  private FixedAddressCheck() {}

  /**
   * Checks the addresses, and keeps the rest of the command from allocating them.
   *
   * @param spec with IDs as its networks; not yet in the draft
   */
  static List<ChosenAddresses> claim(Draft draft, Services.ServiceSpec spec) {
    checkModes(spec);
    List<ChosenAddresses> all = ChosenAddresses.of(spec, draft.networks);
    Stream.concat(ChosenAddresses.virtualIps(spec).stream(), ChosenAddresses.slots(spec).stream())
        .forEach(address -> requireNetwork(String.valueOf(address), all));
    for (ChosenAddresses chosen : all) {
      NetworkRecord network = chosen.network();
      int count = chosen.slots().size();
      if (count > 0 && ServiceSpecs.replicas(spec) > count) {
        throw Refusal.invalid(
            "%d replicas need as many slot addresses on network %s, but service %s lists %d"
                .formatted(ServiceSpecs.replicas(spec), network.name(), spec.name(), count));
      }
      List<String> addresses = chosen.all();
      if (draft.means(CommandFormat.ROLLBACK_ADDRESSES) && chosen.vip() != null) {
        takeFromLostTask(draft, Draft.attachment(network, Ipv4.parse(chosen.vip())));
      }
      Map<String, String> holders = addresses.isEmpty() ? Map.of() : holders(draft, spec, chosen);
      Set<String> seen = new HashSet<>();
      for (String address : addresses) {
        if (!seen.add(address)) {
          throw Refusal.invalid(shown(network, address) + " is listed twice");
        }
        if (holders.containsKey(address)) {
          throw Refusal.alreadyExists(shown(network, address) + " is " + holders.get(address));
        }
        var _ = draft.attach(network, Ipv4.parse(address)); // the service may have it already
      }
    }
    return all;
  }

  /** Frees an address of a task whose node is down, as {@link SlotAddresses} does for slots. */
  private static void takeFromLostTask(Draft draft, Attachment wanted) {
    for (TaskRecord task : draft.groups.tasksOn(draft, wanted.networkId())) {
      if (task.attachments().contains(wanted) && task.isOnLostNode(draft.nodes)) {
        TaskTransitions.disconnect(draft, task.id());
      }
    }
  }

  private static void checkModes(Services.ServiceSpec spec) {
    if (!ChosenAddresses.virtualIps(spec).isEmpty() && ServiceSpecs.dnsrr(spec)) {
      throw Refusal.invalid(
          "a service with endpoint mode dnsrr has no virtual IP: use endpoint mode vip, or slot addresses");
    }
    if (ChosenAddresses.slots(spec).isEmpty()) {
      return;
    }
    if (!ServiceSpecs.mode(spec).equals("replicated")) {
      throw Refusal.invalid("slot addresses need mode replicated, not " + ServiceSpecs.mode(spec));
    }
    refuseStartFirst("update", spec.updateConfig());
    refuseStartFirst("rollback", spec.rollbackConfig());
  }

  private static void refuseStartFirst(String kind, Services.@Nullable UpdateConfig config) {
    if (config != null && config.startsFirst()) {
      throw Refusal.invalid(
          "slot addresses need the %s order stop-first: with start-first two tasks would have one address"
              .formatted(kind));
    }
  }

  private static void requireNetwork(String address, List<ChosenAddresses> all) {
    if (all.stream().noneMatch(each -> ChosenAddresses.contains(each.network(), address))) {
      throw Refusal.invalid(
          "address %s is in no subnet of the service's overlay networks: %s"
              .formatted(
                  address,
                  all.isEmpty()
                      ? "it has none"
                      : all.stream()
                          .map(each -> subnets(each.network()))
                          .collect(Collectors.joining("; "))));
    }
  }

  private static String subnets(NetworkRecord network) {
    String ipv6 = network.ipv6() == null ? "" : ", " + network.ipv6().subnet();
    return network.name() + " has " + NetworkRecord.text(network.subnets()) + ipv6;
  }

  private static String shown(NetworkRecord network, String address) {
    String ipv6 = network.ipv6() == null ? "" : " (" + network.ipv6Of(address) + ")";
    return "address " + address + ipv6 + " on network " + network.name();
  }

  /** What each address is that the service cannot have, for the end of a sentence. */
  private static Map<String, String> holders(
      Draft draft, Services.ServiceSpec spec, ChosenAddresses chosen) {
    NetworkRecord network = chosen.network();
    String id = network.id();
    Map<String, String> holders = ofNetwork(network);
    Map<String, String> reserved = RollbackAddresses.on(draft, network);
    reserved.values().removeIf(spec.name()::equals);
    for (ServiceRecord stored : draft.groups.servicesNamed(draft, spec.name())) {
      ChosenAddresses.on(network, stored.spec()).all().forEach(reserved::remove);
    }
    reserved.forEach(
        (address, name) ->
            holders.put(address, "reserved until the update of service " + name + " has ended"));
    for (ServiceRecord service : draft.groups.servicesReserving(draft, id)) {
      if (!service.name().equals(spec.name())) {
        List<String> slots = service.slotAddresses(network);
        long first = service.keptAddresses() == null ? 1 : service.keptAddresses().slot();
        for (int i = 0; i < slots.size(); i++) {
          holders.put(
              slots.get(i),
              "reserved for slot %s of service %s".formatted(first + i, service.name()));
        }
      }
    }
    for (ServiceRecord service : draft.groups.servicesOn(draft, id)) {
      boolean replaced =
          service.name().equals(spec.name()) && (chosen.vip() != null || ServiceSpecs.dnsrr(spec));
      service.virtualIps().stream()
          .filter(vip -> vip.networkId().equals(id) && !replaced)
          .map(vip -> Ipv4.format(ServiceRecord.address(vip)))
          .forEach(vip -> holders.put(vip, "the virtual IP of service " + service.name()));
    }
    for (TaskRecord task : draft.groups.tasksOn(draft, id)) {
      task.attachments().stream()
          .filter(at -> at.networkId().equals(id) && isConflict(task, at.address(), spec, chosen))
          .forEach(at -> holders.put(at.address(), "in use by task " + task.name()));
    }
    for (EndpointRecord endpoint : draft.groups.endpointsOn(draft, id)) {
      String kind = endpoint.container() == null ? "endpoint " : "container ";
      holders.put(endpoint.attachment().address(), "in use by " + kind + endpoint.name());
    }
    for (NodeAddress node : draft.groups.nodesOn(draft, id)) {
      holders.put(
          node.attachment().address(), "in use by node " + draft.node(node.nodeId()).hostname());
    }
    return holders;
  }

  /** A slot can wait for a task that ends, or is about to as a surplus one. A virtual IP cannot. */
  private static boolean isConflict(
      TaskRecord task, String address, Services.ServiceSpec spec, ChosenAddresses chosen) {
    boolean own = task.serviceName().equals(spec.name());
    boolean ends = !task.wanted() || (own && task.slot() > ServiceSpecs.replicas(spec));
    return address.equals(chosen.vip())
        || !(ends || (own && address.equals(chosen.ofSlot(task.slot()))));
  }

  private static Map<String, String> ofNetwork(NetworkRecord network) {
    Map<String, String> holders = new HashMap<>();
    if (network.auxiliaryAddresses() != null) {
      new TreeMap<>(network.auxiliaryAddresses())
          .forEach((name, address) -> holders.put(address, "the auxiliary address " + name));
    }
    for (Ipv4Subnet subnet : network.subnets()) {
      Cidr block = Cidr.parse(subnet.subnet());
      holders.put(Ipv4.format(block.at(0)), "the subnet's own address");
      holders.put(Ipv4.format(block.at(block.size() - 1)), "the broadcast address");
      holders.put(subnet.gateway(), "the gateway");
    }
    AddressPools.pairOfIpv6Gateway(network)
        .ifPresent(address -> holders.put(Ipv4.format(address), "the gateway"));
    return holders;
  }
}
