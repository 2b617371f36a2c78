package io.meshd.daemon.observe.doctor.traffic;

import io.meshd.api.FindingCode;
import io.meshd.daemon.host.link.DockerBridges;
import io.meshd.daemon.host.link.HostSubnets;
import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import java.io.IOException;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Reports overlay subnets that overlap a route of this node: tasks reach only one of both. */
public record SubnetCheck(ClusterState state) implements Check {
  @Override
  public void run(Notes notes) throws IOException {
    judge(state.networks().values(), HostSubnets.hostRoutes(null), notes);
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
    Set<String> bridges = new HashSet<>();
    for (HostSubnets.Route route : routes) {
      // A bridge's local and broadcast routes say the same as that of its subnet.
      if (route.overlaps(subnet)
          && (!DockerBridges.isDefaultName(route.device()) || bridges.add(route.device()))) {
        String overlap =
            "subnet %s of network %s overlaps with the route %s dev %s on this node"
                .formatted(subnet, network.name(), route.destination(), route.device());
        report(network, overlap, route.device(), notes);
      }
    }
  }

  private static void report(NetworkRecord network, String overlap, String device, Notes notes) {
    if (device.equals(NodeBridges.DOCKER_GATEWAY)) {
      notes
          .about(network)
          .warning(
              FindingCode.SUBNET_OVERLAP,
              overlap + ", where its containers with egress cannot start",
              "recreate the network with another --subnet; or drain the node, stop its other"
                  + " containers on overlays, and run `docker network rm docker_gwbridge` there."
                  + " The next container creates the bridge with a free subnet, unless you"
                  + " create your own first");
      return;
    }
    String otherFix =
        DockerBridges.isDefaultName(device)
            ? "move the bridge (`bip` and `default-address-pools` in daemon.json)"
            : "delete the route";
    notes
        .about(network)
        .warning(
            FindingCode.SUBNET_OVERLAP,
            overlap,
            ("tasks on %s cannot reach hosts behind that route: recreate the network with"
                    + " another --subnet, or %s")
                .formatted(network.name(), otherFix));
  }
}
