package io.meshd.daemon.network.forwarding;

import io.meshd.daemon.host.link.ReplyRoutes;
import io.meshd.daemon.network.ingress.PreservationConfig;
import io.meshd.daemon.network.ingress.StandInAddress;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.Ipv4Subnet;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.dataplane.ForwardingSpec.NodeSlice;
import io.meshd.dataplane.ForwardingSpec.Preserved;
import io.meshd.dataplane.ForwardingSpec.PreservedTarget;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.PortSlice;
import io.meshd.dataplane.sys.thread.Failures;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.Cidr6;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compiles which task ports see their clients' own addresses, and the port slices and aliases of
 * the nodes that connect to them. Pure.
 */
final class PreservedCompiler {
  private static final int TCP = 6;
  private static final int UDP = 17;

  private final ClusterState state;
  private final PreservedPorts ports;
  private final Map<String, Set<PreservedTarget>> targets = new HashMap<>();

  PreservedCompiler(ClusterState state, PreservedPorts ports) {
    this.state = state;
    this.ports = ports;
    for (TaskRecord task : state.tasks().values()) {
      // Includes draining tasks, which keep their connections.
      if (!task.attachments().isEmpty() && !task.status().state().terminal()) {
        add(task.serviceId(), task.attachments().getFirst());
      }
    }
    for (EndpointRecord endpoint : state.endpoints().values()) {
      if (endpoint.serviceId() != null) {
        add(endpoint.serviceId(), endpoint.attachment());
      }
    }
  }

  /** The node's slice of source ports, or null when it has none. */
  private static @Nullable PortSlice slice(NodeRecord node) {
    Integer number = node.number();
    return number == null || !PortSlice.exists(number) ? null : new PortSlice(number);
  }

  private void add(String serviceId, Attachment attachment) {
    for (ReplyRoutes.Port port : ports.ofService(serviceId)) {
      targets
          .computeIfAbsent(attachment.networkId(), id -> new HashSet<>())
          .add(
              new PreservedTarget(
                  Ipv4Address.parse(attachment.address()),
                  port.protocol().equals("udp") ? UDP : TCP,
                  port.number()));
    }
  }

  /** The entries for a network, in an order that depends only on the state's content. */
  Preserved on(String networkId) {
    Set<PreservedTarget> wanted = targets.getOrDefault(networkId, Set.of());
    List<NodeAddress> addresses =
        state.nodeAddresses().values().stream()
            .filter(address -> address.attachment().networkId().equals(networkId))
            .toList();
    NetworkRecord network = state.networks().get(networkId);
    boolean ingress = network != null && network.ingress();
    if (wanted.isEmpty() && (ingress || addresses.isEmpty())) {
      return Preserved.NONE;
    }
    NodeAliases known = new NodeAliases(state);
    List<NodeSlice> slices = new ArrayList<>();
    Map<Ipv4Address, Ipv4Address> aliases = new HashMap<>();
    for (NodeAddress address : addresses) {
      NodeRecord node = state.nodes().get(address.nodeId());
      if (node != null && !node.abandoned()) {
        Ipv4Address own = Ipv4Address.parse(address.attachment().address());
        (ingress ? NodeAliases.standIns(node) : known.all(node))
            .forEach(alias -> aliases.put(Ipv4Address.parse(alias), own));
        PortSlice slice = slice(node);
        if (slice != null && !wanted.isEmpty()) {
          slices.add(new NodeSlice(own, slice));
        }
      }
    }
    slices.sort(Comparator.comparingInt(s -> s.slice().number()));
    return new Preserved(
        wanted.stream()
            .sorted(
                Comparator.comparingInt((PreservedTarget t) -> t.ip().bits())
                    .thenComparingInt(PreservedTarget::protocol)
                    .thenComparingInt(PreservedTarget::port))
            .toList(),
        slices,
        aliases);
  }

  /** What a node's published ports may use. {@code bridges}: the subnets of its bridges. */
  static PreservationConfig config(ClusterState state, String nodeId, List<String> bridges) {
    NodeRecord node = state.nodes().get(nodeId);
    PortSlice slice = node == null ? null : slice(node);
    List<Cidr> ours = new ArrayList<>();
    List<Cidr6> oursIpv6 = new ArrayList<>();
    for (String subnet : bridges) {
      if (subnet.contains(":")) {
        oursIpv6.add(Cidr6.parse(subnet));
      } else {
        ours.add(Cidr.parse(subnet));
      }
    }
    state.networks().values().stream()
        .flatMap(network -> network.subnets().stream())
        .map(Ipv4Subnet::subnet)
        .sorted()
        .map(Cidr::parse)
        .forEach(ours::add);
    state.networks().values().stream()
        .flatMap(network -> Stream.ofNullable(network.ipv6()))
        .map(ipv6 -> ipv6.subnet())
        .sorted()
        .map(Cidr6::parse)
        .forEach(oursIpv6::add);
    Set<InetAddress> nodes = new HashSet<>();
    for (NodeRecord each : state.presentNodes()) {
      Failures.isolate(
          "node " + each.hostname(), () -> nodes.add(InetAddress.ofLiteral(each.address())));
    }
    Integer number = node == null ? null : node.number();

    return new PreservationConfig(
        slice == null ? 0 : slice.first(),
        slice == null ? 0 : slice.last(),
        ours,
        oursIpv6,
        nodes,
        number != null ? StandInAddress.ofNode(number) : null,
        false);
  }
}
