package io.meshd.daemon.state.machine;

import io.meshd.api.Networks;
import io.meshd.daemon.state.BridgeLabels;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.format.Command;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.SubnetAllocator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Moves a new cluster's ingress network off the first node's bridges and address. {@link
 * Command.InitCluster} always gives it the pool's first subnet, so further commands replace it, as
 * an operator would.
 *
 * <p>It gets the last free subnet, because the Engine's next bridges and the overlays of an
 * imported Docker Swarm have the first ones.
 */
public final class FirstIngress {
  private FirstIngress() {}

  /**
   * The commands that replace the network; none if its subnet is free, or no other one is.
   *
   * @param state of a new cluster with its first node
   * @param ownBridges the subnets of that node's bridges
   * @param id for the new network
   */
  public static List<Command> move(ClusterState state, List<String> ownBridges, String id) {
    ClusterRecord cluster = Objects.requireNonNull(state.cluster());
    NetworkRecord ingress = state.networks().values().iterator().next();
    List<Cidr> taken =
        Stream.concat(
                BridgeLabels.subnets(state, ownBridges).stream(),
                NetworkTransitions.underlay(state.nodes().values()))
            .toList();
    if (taken.stream().noneMatch(Cidr.parse(ingress.subnet())::overlaps)) {
      return List.of();
    }
    List<Cidr> pools = cluster.addressPools().stream().map(Cidr::parse).toList();
    String at = cluster.createdAt();
    return new SubnetAllocator(pools, cluster.subnetSize())
        .last(taken)
        .map(
            subnet ->
                List.<Command>of(
                    new Command.RemoveIngress(at, ingress.id()),
                    new Command.CreateNetwork(at, id, request(subnet))))
        .orElse(List.of());
  }

  private static Networks.CreateRequest request(Cidr subnet) {
    var config = new Networks.IpamConfig(subnet.toString(), null, null, null);
    return new Networks.CreateRequest(
        ClusterTransitions.INGRESS_NAME,
        "overlay",
        /* scope= */ null,
        /* checkDuplicate= */ null,
        /* enableIpv4= */ null,
        /* enableIpv6= */ null,
        new Networks.Ipam(null, null, List.of(config)),
        /* internal= */ null,
        /* attachable= */ null,
        /* ingress= */ true,
        /* configOnly= */ null,
        /* configFrom= */ null,
        /* options= */ null,
        /* labels= */ null);
  }
}
