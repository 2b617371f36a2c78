package io.meshd.daemon.tasks.reconcile;

import io.meshd.daemon.host.link.ReplyRoutes;
import io.meshd.daemon.network.forwarding.ForwardingCompiler;
import io.meshd.daemon.network.forwarding.PreservedPorts;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Ipv4Subnet;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.sys.netlink.Link;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Routes in the namespaces of tasks and endpoints that send replies to preserved client addresses
 * back over the overlay. They follow the published ports; the namespace stays as it is.
 */
final class ReplyPaths {
  private static final ReplyRoutes NOTHING = new ReplyRoutes("", List.of(), Set.of());

  private final PreservedPorts ports;

  /** The routes that each task or endpoint got in this run of the daemon, by ID. */
  private final Map<String, ReplyRoutes> placed = new HashMap<>();

  /** {@code ports}: as the switch has them. */
  ReplyPaths(PreservedPorts ports) {
    this.ports = ports;
  }

  /**
   * Updates a namespace to the published ports of its service.
   *
   * @param device the namespace's interface on the attachment's network; a container's interface
   *     may have another name
   */
  void bring(
      String id,
      Path netns,
      String device,
      Attachment attachment,
      @Nullable String serviceId,
      ClusterState state)
      throws IOException {
    NetworkRecord network = state.networks().get(attachment.networkId());
    if (network == null || needsNone(id, serviceId)) {
      return;
    }
    Set<ReplyRoutes.Port> preserving = Set.copyOf(ports.ofService(serviceId));
    ReplyRoutes before = placed.get(id);
    ReplyRoutes wanted = new ReplyRoutes(device, ways(network, attachment.address()), preserving);
    if (!wanted.equals(before)) {
      onInterfaceOf(attachment, wanted, netns).apply(netns);
      placed.put(id, wanted);
    }
  }

  /** Whether the namespace has no such routes and needs none, as most. */
  boolean needsNone(String id, @Nullable String serviceId) {
    ReplyRoutes before = placed.get(id);
    return before != null && before.ports().isEmpty() && ports.ofService(serviceId).isEmpty();
  }

  /**
   * The routes on the interface with the attachment's MAC. Docker numbers a container's interfaces
   * in an order of its own, so that eth0 may be on any of its networks.
   */
  private static ReplyRoutes onInterfaceOf(Attachment attachment, ReplyRoutes routes, Path netns)
      throws IOException {
    if (routes.ports().isEmpty()) {
      return routes; // only removes rules, which name no interface
    }
    return new ReplyRoutes(
        interfaceOf(attachment, netns).orElse(routes.device()), routes.routes(), routes.ports());
  }

  /** The name of the interface with the attachment's MAC. */
  static Optional<String> interfaceOf(Attachment attachment, Path netns) throws IOException {
    return Link.list(netns).stream()
        .filter(link -> link.mac().equals(attachment.mac()))
        .map(Link::name)
        .findFirst();
  }

  private static List<ReplyRoutes.Route> ways(NetworkRecord network, String address) {
    List<ReplyRoutes.Route> ways = new ArrayList<>();
    ways.add(
        new ReplyRoutes.Route(
            address,
            network.subnets().stream().map(Ipv4Subnet::subnet).toList(),
            network.subnetOf(address).gateway(),
            null));
    String ipv6 = network.ipv6Of(address);
    if (ipv6 != null && network.ipv6() != null) {
      String mac = ForwardingCompiler.macOf(Ipv4Address.parse(network.gateway())).toString();
      ways.add(
          new ReplyRoutes.Route(
              ipv6, List.of(network.ipv6().subnet()), network.ipv6().gateway(), mac));
    }
    return List.copyOf(ways);
  }

  /** For a new namespace, which has no routes of an earlier daemon. */
  void begin(String id) {
    placed.put(id, NOTHING);
  }

  /** For a namespace that is gone, or about to be removed. */
  void forget(String id) {
    placed.remove(id);
  }

  /** Removes the routes from a namespace that stays. */
  void remove(String id, Path netns) throws IOException {
    ReplyRoutes before = placed.remove(id);
    if (before != null) {
      before.withoutPorts().apply(netns);
    }
  }
}
