package io.meshd.dataplane;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The complete configuration of this node's switch. It is compiled into immutable tables, which are
 * replaced as a whole; nothing is learned from traffic.
 *
 * @param dataKeys keys of encrypted networks: the first seals, all open. Without a key, encrypted
 *     networks drop all frames between nodes.
 */
public record ForwardingSpec(List<Network> networks, List<DataKey> dataKeys) {
  public ForwardingSpec {
    networks = List.copyOf(networks);
    dataKeys = List.copyOf(dataKeys);
  }

  public static final ForwardingSpec EMPTY = new ForwardingSpec(List.of());

  /** A configuration without keys for encrypted networks. */
  public ForwardingSpec(List<Network> networks) {
    this(networks, List.of());
  }

  /**
   * One overlay network on this node.
   *
   * @param name the network's name, for counters and logs
   * @param vni 24 bits (RFC 7348)
   * @param gateway the network's gateway address, which every node's node port has; frames from or
   *     to it never cross to another node
   * @param nodePort the TAP in the node namespace, or null if this node needs none
   * @param ports local endpoints
   * @param remotes endpoints and node addresses behind other VTEPs
   * @param vteps all other nodes on this network: they receive its broadcasts
   * @param nodeFlowsOnly true on the ingress network: only flows from a node address to an endpoint
   *     and their replies pass; frames between endpoints are dropped
   * @param services virtual IPs of the network and their backends
   * @param preserved published ports that keep the client's address
   * @param encrypted whether frames between nodes are encrypted; frames in clear are then dropped
   * @param policy who may open flows to whom
   * @param routed subnets behind endpoints
   */
  public record Network(
      String id,
      String name,
      int vni,
      Ipv4Address gateway,
      @Nullable NodePort nodePort,
      List<LocalPort> ports,
      List<RemoteEndpoint> remotes,
      List<IpAddress> vteps,
      boolean nodeFlowsOnly,
      List<VirtualService> services,
      Preserved preserved,
      boolean encrypted,
      NetworkPolicy policy,
      RoutedSubnets routed) {
    public Network {
      ports = List.copyOf(ports);
      remotes = List.copyOf(remotes);
      vteps = List.copyOf(vteps);
      services = List.copyOf(services);
    }

    /** A network without policy and routed subnets. */
    public Network(
        String id,
        String name,
        int vni,
        Ipv4Address gateway,
        @Nullable NodePort nodePort,
        List<LocalPort> ports,
        List<RemoteEndpoint> remotes,
        List<IpAddress> vteps,
        boolean nodeFlowsOnly,
        List<VirtualService> services,
        Preserved preserved,
        boolean encrypted) {
      this(
          id,
          name,
          vni,
          gateway,
          nodePort,
          ports,
          remotes,
          vteps,
          nodeFlowsOnly,
          services,
          preserved,
          encrypted,
          NetworkPolicy.NONE,
          RoutedSubnets.NONE);
    }

    /** This network with another policy and other routed subnets. */
    public Network with(NetworkPolicy policy, RoutedSubnets routed) {
      return new Network(
          id,
          name,
          vni,
          gateway,
          nodePort,
          ports,
          remotes,
          vteps,
          nodeFlowsOnly,
          services,
          preserved,
          encrypted,
          policy,
          routed);
    }
  }

  /**
   * The network's TAP in the node namespace. The device's MAC is derived from the gateway's address
   * (02:42 + gateway) and is the same on every node. The switch translates between it and the MAC
   * of the node's own address, so that nodes differ on the wire.
   *
   * @param port name of the port in {@link Dataplane#attachTap}
   * @param address this node's own address on the network, or null if it has none yet
   * @param also further addresses that it has on every node, as the gateway's, such as the DNS
   *     server's
   */
  public record NodePort(
      String port, MacAddress deviceMac, @Nullable Address address, List<Ipv4Address> also) {
    public NodePort {
      also = List.copyOf(also);
    }
  }

  /** A local endpoint. Frames from its TAP must have this source MAC and one of these IPs. */
  public record LocalPort(String port, Address address) {}

  /**
   * An address behind another node's VTEP.
   *
   * @param node whether it is the other node's own address (its node port) and not a task's
   *     endpoint; {@code nodeFlowsOnly} treats them differently
   */
  public record RemoteEndpoint(Address address, IpAddress vtep, boolean node) {}

  /**
   * The addresses of an endpoint, a node port or a virtual IP.
   *
   * @param ipv6 null if it has none: IPv6 frames from it are then dropped. An endpoint with an IPv6
   *     address may also use the link-local address of its MAC.
   */
  public record Address(Ipv4Address ip, MacAddress mac, @Nullable Ipv6Address ipv6) {
    /** An address without IPv6. */
    public Address(Ipv4Address ip, MacAddress mac) {
      this(ip, mac, null);
    }
  }

  /**
   * A service's virtual IP on a network. The client's node balances a flow: its frames get a
   * backend's address as destination, and their replies get the virtual IP as source.
   *
   * @param id the service's ID, by which flows find it again after the spec changes
   * @param name the service's name, for traces and logs
   * @param wantsTasks whether a backend is to be expected while there is none; false for a service
   *     that was removed or scaled to 0, whose clients are refused at once
   */
  public record VirtualService(
      String id,
      String name,
      Address vip,
      Balancing balancing,
      List<VipBackend> backends,
      boolean wantsTasks) {
    public VirtualService {
      backends = List.copyOf(backends);
    }
  }

  /**
   * The sources outside the network that nodes may use for published ports. A node sends to a
   * target with a client's address from a port of its {@link PortSlice}, and to any endpoint with
   * one of its aliases. Replies go to the gateway; the switch sends them to the node that has the
   * alias, or else the slice.
   *
   * @param slices the slice of each node that has an address on the network, this node included
   * @param aliases the nodes' addresses on the network, by further addresses that only they use: on
   *     the ingress network, and their stand-ins
   */
  public record Preserved(
      List<PreservedTarget> targets,
      List<NodeSlice> slices,
      Map<Ipv4Address, Ipv4Address> aliases) {
    public Preserved {
      targets = List.copyOf(targets);
      slices = List.copyOf(slices);
      aliases = Map.copyOf(aliases);
    }

    public static final Preserved NONE = new Preserved(List.of(), List.of(), Map.of());

    public boolean isEmpty() {
      return targets.isEmpty() && aliases.isEmpty();
    }
  }

  /**
   * A port of an endpoint, on any node, that accepts packets with a client's address as source.
   *
   * @param protocol as in the IPv4 header: 6 TCP, 17 UDP
   */
  public record PreservedTarget(Ipv4Address ip, int protocol, int port) {}

  /**
   * The ports that a node uses for clients whose address is kept.
   *
   * @param node the node's own address on the network
   */
  public record NodeSlice(Ipv4Address node, PortSlice slice) {}

  /**
   * How new flows are spread over a service's backends.
   *
   * @param preferLocal whether backends on other nodes are used only if none on this node is ready
   * @param sameSite IDs of the backends that are preferred to all others except local ones
   * @param slowStartNanos time in which a new backend's share grows to the full one; 0: at once
   * @param ejectOutliers whether new flows avoid a backend that refuses connections for a while
   */
  public record Balancing(
      Choice choice,
      boolean preferLocal,
      Set<String> sameSite,
      long slowStartNanos,
      boolean ejectOutliers) {
    public static final Balancing DEFAULT = new Balancing(Choice.FEWEST_FLOWS, false, 0, true);

    /** Without a preferred site. */
    public Balancing(
        Choice choice, boolean preferLocal, long slowStartNanos, boolean ejectOutliers) {
      this(choice, preferLocal, Set.of(), slowStartNanos, ejectOutliers);
    }
  }

  /** Which backend a new flow gets. */
  public enum Choice {
    /** The one with fewer open flows for its weight, of two drawn at random. */
    FEWEST_FLOWS,
    /** Maglev hashing of the client's IP: every node chooses the same backend. */
    CLIENT_ADDRESS
  }

  /**
   * A backend of a virtual IP: an endpoint of the network.
   *
   * @param id the task's ID, which tells it from an earlier task at the same address
   * @param weight share of new flows relative to other backends, 100 by default; 0: no new flows
   * @param draining whether it gets no new flows; it keeps those it has
   * @param readySinceMillis milliseconds since the epoch; slow start counts from there
   * @param silent whether a draining backend does not respond: its UDP flows move to another
   */
  public record VipBackend(
      String id,
      Ipv4Address ip,
      int weight,
      boolean draining,
      long readySinceMillis,
      boolean silent) {
    public VipBackend(
        String id, Ipv4Address ip, int weight, boolean draining, long readySinceMillis) {
      this(id, ip, weight, draining, readySinceMillis, false);
    }
  }
}
