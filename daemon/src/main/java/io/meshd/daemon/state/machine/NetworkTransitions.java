package io.meshd.daemon.state.machine;

import io.meshd.api.FixedText;
import io.meshd.api.Networks;
import io.meshd.daemon.state.AuxiliaryAddresses;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.Ipv4Subnet;
import io.meshd.daemon.state.Ipv6Subnet;
import io.meshd.daemon.state.KeptNetworks;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.check.NetworkRequestCheck;
import io.meshd.daemon.state.format.Command;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.Ipv4;
import io.meshd.ipam.SubnetAllocator;
import io.meshd.ipam.VniAllocator;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Applies commands that create and remove overlay networks. */
public final class NetworkTransitions {
  private NetworkTransitions() {}

  /** Docker's option for chosen VNIs; one number here, because a network has one subnet. */
  public static final String VNI_OPTION = "com.docker.network.driver.overlay.vxlanid_list";

  static String create(Draft draft, Command.CreateNetwork command) {
    Networks.CreateRequest request = command.request();
    NetworkRequestCheck.check(request);
    if (draft.means(CommandFormat.AUXILIARY_NAMES)) {
      AuxiliaryAddresses.checkNames(request);
    }
    refuseTakenName(draft, request.name());
    boolean ingress = Boolean.TRUE.equals(request.ingress());
    if (ingress) {
      refuseSecondIngress(draft);
    }
    if (draft.networks.containsKey(command.id())) {
      throw Refusal.alreadyExists("network with ID " + command.id() + " already exists");
    }
    List<NetworkRequestCheck.Addressing> addressings = NetworkRequestCheck.addressing(request);
    NetworkRequestCheck.Addressing6 addressing6 = NetworkRequestCheck.addressing6(request);
    List<Ipv4Subnet> subnets = subnets(draft, request.name(), addressings);
    Ipv4Subnet first = subnets.getFirst();
    Ipv6Subnet ipv6 =
        Boolean.TRUE.equals(request.enableIpv6())
            ? Ipv6Subnets.of(
                draft, request.name(), addressing6, Cidr.parse(first.subnet()), first.gateway())
            : null;
    Map<String, String> options = orEmpty(request.options());
    int vni = vni(draft, options.get(VNI_OPTION));
    put(
        draft,
        new NetworkRecord(
            command.id(),
            draft.version(),
            draft.at(),
            request.name(),
            vni,
            first.subnet(),
            first.ipRange(),
            first.gateway(),
            Boolean.TRUE.equals(request.attachable()),
            Boolean.TRUE.equals(request.internal()),
            ingress,
            options,
            orEmpty(request.labels()),
            null,
            ipv6,
            AuxiliaryAddresses.check(
                request, addressings.getFirst().subnet() == null ? List.of() : subnets),
            subnets.size() == 1 ? null : List.copyOf(subnets.subList(1, subnets.size()))));
    if (ingress) {
      var _ = NodeAddresses.complete(draft);
    }
    return command.id();
  }

  static boolean isNameTaken(Draft draft, String name) {
    return draft.networks.values().stream().anyMatch(one -> one.name().equals(name))
        || draft.nodeLocalNetworks.values().stream().anyMatch(one -> one.name().equals(name));
  }

  static void refuseTakenName(Draft draft, String name) {
    if (isNameTaken(draft, name)) {
      throw Refusal.alreadyExists(FixedText.NETWORK_NAME_TAKEN.text(name));
    }
  }

  static void put(Draft draft, NetworkRecord network) {
    draft.networks = draft.networks.plus(network.id(), network);
  }

  private static void refuseSecondIngress(Draft draft) {
    for (NetworkRecord network : Draft.sorted(draft.networks)) {
      if (network.ingress()) {
        throw Refusal.alreadyExists("ingress network (" + network.id() + ") is already present");
      }
    }
  }

  static String defaultGateway(Cidr subnet) {
    return Ipv4.format(subnet.at(1));
  }

  private static Map<String, String> orEmpty(@Nullable Map<String, String> map) {
    return map == null ? Map.of() : map;
  }

  private static List<Ipv4Subnet> subnets(
      Draft draft, String name, List<NetworkRequestCheck.Addressing> addressings) {
    List<Ipv4Subnet> subnets = new ArrayList<>();
    for (NetworkRequestCheck.Addressing addressing : addressings) {
      Cidr subnet = subnet(draft, name, addressing.subnet());
      for (Ipv4Subnet other : subnets) {
        if (Cidr.parse(other.subnet()).overlaps(subnet)) {
          throw Refusal.invalid(
              "Pool overlaps with other one on this address space: subnets %s and %s of network %s"
                  .formatted(other.subnet(), subnet, name));
        }
      }
      subnets.add(
          new Ipv4Subnet(
              subnet.toString(),
              addressing.range() == null ? null : addressing.range().toString(),
              addressing.gateway() == null ? defaultGateway(subnet) : addressing.gateway()));
    }
    return subnets;
  }

  private static Cidr subnet(Draft draft, String name, @Nullable Cidr chosen) {
    if (chosen != null) {
      refuseOverlap(draft, name, chosen);
      return chosen;
    }
    return freeSubnet(
            draft.requireCluster(), draft.networks.values(), draft.nodes.values(), List.of())
        .orElseThrow(
            () ->
                new Refusal(
                    Outcome.Reason.NO_SPACE,
                    "could not find an available, non-overlapping IPv4 address pool among the"
                        + " defaults to assign to the network"));
  }

  /**
   * The next subnet of the cluster's pools that is free; empty when there is none.
   *
   * @param others further subnets that are in use
   */
  static Optional<Cidr> freeSubnet(
      ClusterRecord cluster,
      Collection<NetworkRecord> networks,
      Collection<NodeRecord> nodes,
      List<Cidr> others) {
    List<Cidr> pools = cluster.addressPools().stream().map(Cidr::parse).toList();
    List<Cidr> taken = new ArrayList<>(others);
    networks.forEach(network -> taken.addAll(KeptNetworks.subnets(network)));
    underlay(nodes).forEach(taken::add);
    return new SubnetAllocator(pools, cluster.subnetSize()).next(taken);
  }

  static Cidr parseCidr(String text) {
    try {
      return Cidr.parse(text);
    } catch (IllegalArgumentException e) {
      throw Refusal.invalid("invalid CIDR address: " + text);
    }
  }

  static int parseIpv4(String text) {
    try {
      return Ipv4.parse(text);
    } catch (IllegalArgumentException e) {
      throw Refusal.invalid("invalid IPv4 address: " + text);
    }
  }

  private static boolean hasIpv4(NodeRecord node) {
    return !node.vtep().isEmpty() && node.vtep().indexOf(':') < 0;
  }

  /** The nodes' underlay addresses: a subnet that contains one would cut its node off. */
  static Stream<Cidr> underlay(Collection<NodeRecord> nodes) {
    return nodes.stream()
        .filter(NetworkTransitions::hasIpv4)
        .map(node -> new Cidr(Ipv4.parse(node.vtep()), 32));
  }

  static void refuseOverlap(Draft draft, String name, Cidr chosen) {
    for (NetworkRecord other : Draft.sorted(draft.networks)) {
      for (Ipv4Subnet taken : other.subnets()) {
        if (Cidr.parse(taken.subnet()).overlaps(chosen)) {
          throw overlap(chosen.toString(), name, taken.subnet(), other);
        }
      }
    }
    for (NodeRecord node : Draft.sorted(draft.nodes)) {
      if (hasIpv4(node) && chosen.contains(Ipv4.parse(node.vtep()))) {
        throw containsNode(chosen.toString(), name, node);
      }
    }
  }

  static Refusal overlap(String subnet, String network, String taken, NetworkRecord other) {
    return Refusal.invalid(
        "Pool overlaps with other one on this address space: subnet %s of network %s overlaps with subnet %s of network %s"
            .formatted(subnet, network, taken, other.name()));
  }

  static Refusal containsNode(String subnet, String network, NodeRecord node) {
    return Refusal.invalid(
        "subnet %s of network %s contains %s, the address of node %s"
            .formatted(subnet, network, node.vtep(), node.hostname()));
  }

  /** The chosen VNI if it is free, or else the next free one. */
  static int vni(Draft draft, @Nullable String chosen) {
    List<NetworkRecord> networks = Draft.sorted(draft.networks);
    if (chosen != null) {
      int vni = parseVni(chosen);
      for (NetworkRecord other : networks) {
        if (other.vni() == vni) {
          throw Refusal.invalid(
              "VXLAN ID " + vni + " is already in use by network " + other.name());
        }
      }
      return vni;
    }
    VniAllocator allocator =
        new VniAllocator(networks.stream().map(NetworkRecord::vni).toList(), draft.nextVni);
    OptionalInt vni = allocator.allocate();
    if (vni.isEmpty()) {
      throw new Refusal(Outcome.Reason.NO_SPACE, "all VXLAN IDs are in use");
    }
    draft.nextVni = allocator.next();
    return vni.getAsInt();
  }

  private static int parseVni(String text) {
    int vni = text.matches("[0-9]{1,8}") ? Integer.parseInt(text) : 0;
    if (vni < 1 || vni > VniAllocator.LAST) {
      throw Refusal.invalid(
          "invalid VXLAN ID \"%s\" in option %s: it must be one number between 1 and %s"
              .formatted(text, VNI_OPTION, VniAllocator.LAST));
    }
    return vni;
  }

  static String setDefaultPolicy(Draft draft, Command.SetDefaultPolicy command) {
    NetworkRecord network = draft.network(command.network());
    if (network.ingress() || network.swarm() != null) {
      throw Refusal.invalid(
          "network %s cannot have a default policy: it %s"
              .formatted(
                  network.name(),
                  network.ingress() ? "is the ingress network" : "belongs to the Docker Swarm"));
    }
    draft.networks =
        draft.networks.plus(
            network.id(), network.withDefaultPolicy(draft.version(), command.policy()));
    return network.id();
  }

  /** Removes a network, unless a service, a task that is to run or an endpoint uses it. */
  static String remove(Draft draft, Command.RemoveNetwork command) {
    NetworkRecord network = draft.network(command.network());
    String id = network.id();
    if (network.ingress()) {
      throw Refusal.precondition("the ingress network cannot be removed");
    }
    for (ServiceRecord service : Draft.sorted(draft.services)) {
      if (ServiceSpecs.networks(service.spec()).stream().anyMatch(n -> n.target().equals(id))) {
        throw inUse(id, "service " + service.id());
      }
    }
    for (TaskRecord task : Draft.sorted(draft.tasks)) {
      if (task.wanted() && isAttached(task, id)) {
        throw inUse(id, "task " + task.id());
      }
    }
    for (EndpointRecord endpoint : Draft.sorted(draft.endpoints)) {
      if (endpoint.attachment().networkId().equals(id)) {
        boolean lost =
            network.swarm() == null
                ? AbandonedNodes.has(draft, endpoint.nodeId())
                : AdoptionTransitions.nodeIsDown(draft, endpoint);
        if (!lost) {
          throw inUse(id, "endpoint " + endpoint.id() + containerOf(draft, endpoint));
        }
        draft.endpoints = draft.endpoints.minus(endpoint.id());
      }
    }
    return drop(draft, id);
  }

  /** Removes the ingress network, unless a service publishes a port in ingress mode. */
  static String removeIngress(Draft draft, Command.RemoveIngress command) {
    NetworkRecord network = draft.network(command.network());
    if (!network.ingress()) {
      throw Refusal.precondition("network " + network.name() + " is not the ingress network");
    }
    for (ServiceRecord service : Draft.sorted(draft.services)) {
      if (ServiceSpecs.publishesIngress(service.ports())) {
        throw Refusal.precondition(
            "ingress network cannot be removed because service " + service.id() + " depends on it");
      }
    }
    return drop(draft, network.id());
  }

  /**
   * Removes the record of a network that nothing needs. As in Swarm, ending tasks do not keep it;
   * no record may refer to it afterwards.
   */
  private static String drop(Draft draft, String id) {
    for (TaskRecord task : Draft.sorted(draft.tasks)) {
      if (isAttached(task, id)) {
        TaskTransitions.detach(draft, task, id);
      }
    }
    for (NodeAddress address : Draft.sorted(draft.nodeAddresses)) {
      if (address.attachment().networkId().equals(id)) {
        draft.nodeAddresses = draft.nodeAddresses.minus(NodeAddress.key(id, address.nodeId()));
      }
    }
    draft.networks = draft.networks.minus(id);
    draft.forgetNetwork(id);
    return id;
  }

  private static String containerOf(Draft draft, EndpointRecord endpoint) {
    NodeRecord node = draft.nodes.get(endpoint.nodeId());
    return node == null || endpoint.container() == null || endpoint.name().isEmpty()
        ? ""
        : " (container %s on node %s)".formatted(endpoint.name(), node.hostname());
  }

  static boolean isAttached(TaskRecord task, String networkId) {
    return task.attachments().stream().anyMatch(a -> a.networkId().equals(networkId));
  }

  static Refusal inUse(String networkId, String by) {
    return Refusal.precondition("network " + networkId + " is in use by " + by);
  }
}
