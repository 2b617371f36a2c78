package io.meshd.daemon.state.machine;

import io.meshd.api.Networks;
import io.meshd.daemon.state.BridgeLabels;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Ipv6Subnet;
import io.meshd.daemon.state.KeptNetworks;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.ipam.Cidr;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Keeps new networks off the subnets of removed ones while tasks there still end, as after {@code
 * stack rm} and at once {@code stack deploy}. The state frees a subnet with its network, and such a
 * task would lose its network to the next owner. Knows only what was removed through this manager.
 *
 * <p>It also avoids the nodes' bridges, which the state machine must not: older managers would
 * choose another subnet for the same command.
 */
public final class EndingNetworks {
  private static final Networks.IpamConfig NOTHING =
      new Networks.IpamConfig(null, null, null, null);

  private final Set<EndingTask> tasks = new HashSet<>();

  /** A task on a removed network with these subnets. */
  private record EndingTask(String id, List<Cidr> subnets) {
    boolean runs(ClusterState state) {
      TaskRecord task = state.tasks().get(id);
      return task != null && !task.status().state().terminal();
    }
  }

  /** {@code before}: the state that still had the network. */
  public synchronized void removed(NetworkRecord network, ClusterState before) {
    List<Cidr> subnets = KeptNetworks.subnets(network);
    before.tasks().values().stream()
        .filter(task -> NetworkTransitions.isAttached(task, network.id()))
        .forEach(task -> tasks.add(new EndingTask(task.id(), subnets)));
  }

  /**
   * Names an IPv4 subnet in a request that names none, while the pools have ending tasks or
   * bridges. Otherwise, and when there is no other subnet, returns the request as it is: the state
   * then takes the first free one.
   *
   * @param ownBridges the subnets of this node's bridges, which it may not have reported yet
   */
  public synchronized Networks.CreateRequest withSubnet(
      Networks.CreateRequest request, ClusterState state, List<String> ownBridges) {
    tasks.removeIf(task -> !task.runs(state));
    ClusterRecord cluster = state.cluster();
    Networks.Ipam ipam = request.ipam();
    List<Networks.IpamConfig> named =
        ipam == null || ipam.config() == null
            ? List.of()
            : ipam.config().stream().filter(one -> !one.equals(NOTHING)).toList();
    if (cluster == null || !named.stream().allMatch(Ipv6Subnet::isAskedBy)) {
      return request;
    }
    Function<List<Cidr>, Optional<Cidr>> freeBeside =
        others ->
            NetworkTransitions.freeSubnet(
                cluster, state.networks().values(), state.nodes().values(), others);
    List<Cidr> ending = tasks.stream().flatMap(task -> task.subnets().stream()).toList();
    List<Cidr> bridges = BridgeLabels.subnets(state, ownBridges);
    List<Cidr> both = Stream.concat(ending.stream(), bridges.stream()).toList();
    if (both.stream().noneMatch(other -> isInPools(cluster, other))) {
      return request;
    }
    String driver = ipam == null ? null : ipam.driver();
    return freeBeside
        .apply(both)
        .or(() -> freeBeside.apply(bridges))
        .or(() -> freeBeside.apply(ending))
        .map(subnet -> new Networks.IpamConfig(subnet.toString(), null, null, null))
        .map(config -> Stream.concat(Stream.of(config), named.stream()).toList())
        .map(configs -> request.withIpam(new Networks.Ipam(driver, null, configs)))
        .orElse(request);
  }

  private static boolean isInPools(ClusterRecord cluster, Cidr subnet) {
    return cluster.addressPools().stream().map(Cidr::parse).anyMatch(subnet::overlaps);
  }
}
