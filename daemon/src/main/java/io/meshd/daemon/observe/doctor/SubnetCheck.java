package io.meshd.daemon.observe.doctor;

import io.meshd.api.FindingCode;
import io.meshd.daemon.host.link.HostSubnets;
import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.state.NetworkRecord;
import java.io.IOException;
import java.util.Collection;
import java.util.List;

/** Reports overlay subnets that overlap a route of this node: tasks reach only one of both. */
final class SubnetCheck implements Check {
  @Override
  public void run(CheckContext context, Notes notes) throws IOException {
    judge(context.state().networks().values(), HostSubnets.hostRoutes(null), notes);
  }

  static void judge(
      Collection<NetworkRecord> networks, List<HostSubnets.Route> routes, Notes notes) {
    for (NetworkRecord network : networks) {
      network.subnets().forEach(one -> compare(network, one.subnet(), routes, notes));
      if (network.ipv6() != null) {
        compare(network, network.ipv6().subnet(), routes, notes);
      }
    }
    if (notes.isEmpty()) {
      notes.ok(
          "no overlay subnet overlaps with a route of this node (networks checked: %d)"
              .formatted(networks.size()));
    }
  }

  private static void compare(
      NetworkRecord network, String subnet, List<HostSubnets.Route> routes, Notes notes) {
    for (HostSubnets.Route route : routes) {
      if (route.overlaps(subnet) && route.device().equals(NodeBridges.DOCKER_GATEWAY)) {
        notes
            .about(network)
            .warning(
                FindingCode.SUBNET_OVERLAP,
                ("subnet %s of network %s overlaps with the route %s dev docker_gwbridge on this"
                        + " node, where its containers with egress cannot start")
                    .formatted(subnet, network.name(), route.destination()),
                "recreate the network with another --subnet; or drain the node, stop its other"
                    + " containers on overlays, and run `docker network rm docker_gwbridge` there."
                    + " The next container creates the bridge with a free subnet, unless you"
                    + " create your own first");
        return; // the bridge's other routes say the same
      }
      if (route.overlaps(subnet)) {
        notes
            .about(network)
            .warning(
                FindingCode.SUBNET_OVERLAP,
                "subnet %s of network %s overlaps with the route %s dev %s on this node"
                    .formatted(subnet, network.name(), route.destination(), route.device()),
                ("tasks on %s cannot reach hosts behind that route: recreate the network with"
                        + " another --subnet, or delete the route")
                    .formatted(network.name()));
      }
    }
  }
}
