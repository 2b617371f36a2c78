package io.meshd.daemon.rest.network;

import com.google.common.hash.Hashing;
import io.meshd.api.Networks;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.Ipv4Subnet;
import io.meshd.daemon.state.Ipv6Subnet;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.NodeLocalNetwork;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.view.AddressUsage;
import io.meshd.ipam.Ipv4;
import io.meshd.ipam.Mac;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Converts the cluster's and the node's own networks to the API's JSON. */
public final class NetworkView {
  /** Docker's zero time, for the node's own networks, whose creation time is not stored. */
  private static final String NO_TIME = "0001-01-01T00:00:00Z";

  private NetworkView() {}

  /** A network in a list, without endpoints and peers. */
  public static Networks.Network listed(NetworkRecord network) {
    return view(network, Map.of(), null, null, null);
  }

  /**
   * A network in detail, with its endpoints on this node and the nodes that have it.
   *
   * @param verbose also with its services and their tasks on all nodes
   * @param usage also with the numbers of used and free addresses
   */
  static Networks.Network inspected(
      NetworkRecord network, ClusterState state, String nodeId, boolean verbose, boolean usage) {
    return view(
        network,
        containers(network, state, nodeId),
        peers(network, state),
        verbose ? new NetworkServices(network, state).view() : null,
        usage ? AddressUsage.of(network, state) : null);
  }

  private static Networks.Network view(
      NetworkRecord network,
      Map<String, Networks.NetworkContainer> containers,
      @Nullable List<Networks.Peer> peers,
      @Nullable Map<String, Networks.ServiceInfo> services,
      Networks.@Nullable Status status) {
    return new Networks.Network(
        network.name(),
        network.id(),
        network.createdAt(),
        "swarm",
        "overlay",
        true,
        network.ipv6() != null,
        new Networks.Ipam("default", IpamOptions.of(network), subnets(network)),
        network.internal(),
        network.attachable(),
        network.ingress(),
        Map.of("Network", ""),
        false,
        containers,
        options(network),
        network.labels(),
        peers,
        services,
        status);
  }

  /** A node-local network as the cluster defines it. */
  public static Networks.Network listed(NodeLocalNetwork network) {
    Networks.CreateRequest request = network.request();
    return new Networks.Network(
        network.name(),
        network.id(),
        network.createdAt(),
        "swarm",
        request.driverOrBridge(),
        true,
        Boolean.TRUE.equals(request.enableIpv6()),
        Objects.requireNonNullElse(request.ipam(), new Networks.Ipam("default", null, List.of())),
        Boolean.TRUE.equals(request.internal()),
        Boolean.TRUE.equals(request.attachable()),
        false,
        Map.of("Network", request.configNetwork()),
        false,
        Map.of(),
        Objects.requireNonNullElse(request.options(), Map.of()),
        network.labels(),
        null,
        null,
        null);
  }

  /** The options that the network was made with, and the VNI as Docker shows it. */
  public static Map<String, String> options(NetworkRecord network) {
    Map<String, String> options = new TreeMap<>(network.options());
    options.keySet().removeIf(IpamOptions::isStored);
    options.put("com.docker.network.driver.overlay.vxlanid_list", String.valueOf(network.vni()));
    return options;
  }

  public static List<Networks.IpamConfig> subnets(NetworkRecord network) {
    List<Networks.IpamConfig> subnets = new ArrayList<>();
    for (Ipv4Subnet subnet : network.subnets()) {
      subnets.add(
          new Networks.IpamConfig(
              subnet.subnet(), subnet.ipRange(), subnet.gateway(), auxiliary(network, subnet)));
    }
    Ipv6Subnet ipv6 = network.ipv6();
    if (ipv6 != null) {
      subnets.add(new Networks.IpamConfig(ipv6.subnet(), ipv6.ipRange(), ipv6.gateway(), null));
    }
    return subnets;
  }

  /** The network's auxiliary addresses in a subnet; null for none. */
  private static @Nullable Map<String, String> auxiliary(NetworkRecord network, Ipv4Subnet subnet) {
    Map<String, String> inside = new TreeMap<>();
    if (network.auxiliaryAddresses() != null) {
      inside.putAll(network.auxiliaryAddresses());
      inside.values().removeIf(address -> !subnet.contains(address));
    }
    return inside.isEmpty() ? null : inside;
  }

  /** This node's endpoints, those of containers by the container's ID. */
  private static Map<String, Networks.NetworkContainer> containers(
      NetworkRecord network, ClusterState state, String nodeId) {
    Map<String, Networks.NetworkContainer> found = new TreeMap<>();
    for (TaskRecord task : state.tasks().values()) {
      if (task.nodeId().equals(nodeId) && task.reachable()) {
        for (Attachment attachment : task.attachments()) {
          String container = task.status().containerId();
          put(
              found,
              network,
              container == null ? task.id() : container,
              task.id(),
              task.name(),
              attachment,
              false);
        }
      }
    }
    for (EndpointRecord endpoint : state.endpoints().values()) {
      if (endpoint.nodeId().equals(nodeId)) {
        EndpointRecord.Container container = endpoint.container();
        put(
            found,
            network,
            container == null || container.id().isEmpty() ? endpoint.id() : container.id(),
            endpoint.id(),
            endpoint.name(),
            endpoint.attachment(),
            false);
      }
    }
    NodeAddress own = state.nodeAddresses().get(NodeAddress.key(network.id(), nodeId));
    if (!found.isEmpty() || (own != null && network.ingress())) {
      // Docker shows a node's own address under these names, while anything else is on the network.
      // Clients disconnect all that they find here before they remove it.
      // It has no IPv6 address in use: a node makes its requests over IPv4.
      put(
          found,
          network,
          "lb-" + network.name(),
          "lb-" + network.name(),
          network.name() + "-endpoint",
          own == null ? gateway(network) : own.attachment(),
          true);
    }
    return found;
  }

  /** A node without an address of its own is on a network only with the gateway's. */
  private static Attachment gateway(NetworkRecord network) {
    return new Attachment(network.id(), network.gateway(), Mac.of(Ipv4.parse(network.gateway())));
  }

  private static void put(
      Map<String, Networks.NetworkContainer> found,
      NetworkRecord network,
      String key,
      String id,
      String name,
      Attachment attachment,
      boolean ownOfNode) {
    String ipv6 = ownOfNode ? null : network.ipv6WithPrefix(attachment.address());
    if (attachment.networkId().equals(network.id())) {
      found.put(
          key,
          new Networks.NetworkContainer(
              name,
              hexId(network.id(), id),
              attachment.mac(),
              network.withPrefix(attachment.address()),
              ipv6 == null ? "" : ipv6));
    }
  }

  private static @Nullable List<Networks.Peer> peers(NetworkRecord network, ClusterState state) {
    TreeSet<String> nodes = new TreeSet<>();
    for (TaskRecord task : state.tasks().values()) {
      if (task.reachable() && isOn(network, task.attachments())) {
        nodes.add(task.nodeId());
      }
    }
    for (EndpointRecord endpoint : state.endpoints().values()) {
      if (isOn(network, List.of(endpoint.attachment()))) {
        nodes.add(endpoint.nodeId());
      }
    }
    for (NodeAddress address : state.nodeAddresses().values()) {
      if (isOn(network, List.of(address.attachment()))) {
        nodes.add(address.nodeId());
      }
    }
    List<Networks.Peer> peers = new ArrayList<>();
    for (String id : nodes) {
      NodeRecord node = state.nodes().get(id);
      if (node != null) {
        // Docker shows a gossip peer under a short random ID; here it is the node's.
        peers.add(new Networks.Peer(id.substring(0, Math.min(12, id.length())), node.vtep()));
      }
    }
    return peers.isEmpty() ? null : peers;
  }

  private static boolean isOn(NetworkRecord network, List<Attachment> attachments) {
    return attachments.stream().anyMatch(one -> one.networkId().equals(network.id()));
  }

  /** The four networks that every node has, with constant IDs. */
  static List<Networks.Network> local(String nodeName, HostNetworks host) {
    return List.of(
        local(nodeName, "bridge", "bridge", host.bridgeSubnet(), host.bridgeGateway()),
        local(nodeName, "docker_gwbridge", "bridge", host.wayOutSubnet(), host.wayOutGateway()),
        local(nodeName, "host", "host", null, null),
        local(nodeName, "none", "null", null, null));
  }

  /**
   * The network {@code host} or {@code bridge} as services name it: one for all nodes, as in Swarm,
   * where each node's own has another ID.
   */
  public static Networks.Network ofServices(String name) {
    return predefined(name, name, "swarm", name, null, null);
  }

  private static Networks.Network local(
      String nodeName,
      String name,
      String driver,
      @Nullable String subnet,
      @Nullable String gateway) {
    return predefined(name, hexId(nodeName, name), "local", driver, subnet, gateway);
  }

  private static Networks.Network predefined(
      String name,
      String id,
      String scope,
      String driver,
      @Nullable String subnet,
      @Nullable String gateway) {
    Map<String, String> options = new LinkedHashMap<>();
    return new Networks.Network(
        name,
        id,
        NO_TIME,
        scope,
        driver,
        true,
        false,
        new Networks.Ipam(
            "default",
            null,
            subnet == null
                ? List.of()
                : List.of(new Networks.IpamConfig(subnet, null, gateway, null))),
        false,
        false,
        false,
        Map.of("Network", ""),
        false,
        Map.of(),
        options,
        Map.of(),
        null,
        null,
        null);
  }

  /** An ID of 64 hexadecimal digits, as Docker's node-local objects have, made from the names. */
  public static String hexId(String scope, String name) {
    return Hashing.sha256().hashString(scope + "/" + name, StandardCharsets.UTF_8).toString();
  }
}
