package io.meshd.daemon.tasks.reconcile;

import io.meshd.api.Services.PortConfig;
import io.meshd.daemon.host.link.ReplyRoutes;
import io.meshd.daemon.host.linux.ResolvConf;
import io.meshd.daemon.network.forwarding.ForwardingCompiler;
import io.meshd.daemon.network.forwarding.NodeAliases;
import io.meshd.daemon.network.forwarding.PreservedPorts;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.IngressSource;
import io.meshd.daemon.state.Ipv4Subnet;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.dataplane.Ipv4Address;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Keeps the {@link ReplyPath} of each task and endpoint of this node in line with its ports. */
final class ReplyPaths implements AutoCloseable {
  private final PreservedPorts preserved;
  private final Runnable onChange;

  /** By the ID of the task or endpoint. */
  private final Map<String, ReplyPath> paths = new HashMap<>();

  private boolean postponed;

  // The nodes' addresses, and the state that they are from.
  private List<String> nodes = List.of();
  private @Nullable ClusterState nodesOf;

  /**
   * @param preserved as the switch has them
   * @param onChange asks for a pass, after a task has changed its networking
   */
  ReplyPaths(PreservedPorts preserved, Runnable onChange) {
    this.preserved = preserved;
    this.onChange = onChange;
  }

  /** Whether {@link #update} has nothing to do, which takes no system call to find. */
  boolean isCurrent(TaskRecord task, ClusterState state) {
    ReplyRoutes wanted = wanted(task, state);
    return wanted == null || !isDue(task.id(), wanted, false);
  }

  /** {@code repair}: whether to look for changes that no notification has reported. */
  void update(TaskRecord task, Path netns, ClusterState state, boolean repair) throws IOException {
    ReplyRoutes wanted = wanted(task, state);
    if (wanted != null && isDue(task.id(), wanted, repair)) {
      List<String> resolvers =
          wanted.managesNetwork() ? ResolvConf.upstreams(task.resolvers()) : List.of();
      path(task.id()).update(netns, wanted, nodes(state), resolvers);
    }
  }

  /** Nodes connect to an endpoint from its overlay, so only preserved addresses need routes. */
  void update(EndpointRecord endpoint, NetworkRecord network, boolean repair) throws IOException {
    String address = endpoint.attachment().address();
    ReplyRoutes wanted =
        new ReplyRoutes(
            ipv4(network, address),
            ipv6(network, address),
            List.of(),
            Set.of(),
            preserved.ofService(endpoint.serviceId()),
            false);
    if (isDue(endpoint.id(), wanted, repair)) {
      path(endpoint.id()).update(Path.of(endpoint.netns()), wanted, List.of(), List.of());
    }
  }

  private boolean isDue(String id, ReplyRoutes wanted, boolean repair) {
    boolean due = path(id).isDue(wanted, repair);
    postponed |= !due && path(id).hasChanged();
    return due;
  }

  /** Whether the update for a task's change was put off since the last call. */
  boolean takePostponed() {
    boolean was = postponed;
    postponed = false;
    return was;
  }

  private ReplyPath path(String id) {
    return paths.computeIfAbsent(id, _ -> new ReplyPath(false, onChange, System::nanoTime));
  }

  /** Null for a task that is on no network of the state. */
  private @Nullable ReplyRoutes wanted(TaskRecord task, ClusterState state) {
    Attachment at = task.attachments().isEmpty() ? null : task.attachments().getFirst();
    NetworkRecord network = at == null ? null : state.networks().get(at.networkId());
    if (at == null || network == null) {
      return null;
    }
    ServiceRecord service = state.services().get(task.serviceId());
    List<PortConfig> ports =
        service == null || network.ingress() ? List.of() : IngressSource.ports(service);
    Set<Integer> udpPorts =
        service == null
            ? Set.of()
            : ports.stream()
                .filter(
                    port ->
                        ServiceSpecs.protocol(port).equals("udp") && !ServiceSpecs.preserves(port))
                .map(port -> service.targetPort(task, port))
                .collect(Collectors.toSet());
    return new ReplyRoutes(
        ipv4(network, at.address()),
        ipv6(network, at.address()),
        ports.isEmpty() ? List.of() : nodes(state),
        udpPorts,
        preserved.ofService(task.serviceId()),
        ServiceSpecs.canManageItsNetwork(task.spec()));
  }

  @SuppressWarnings("ReferenceEquality") // a pass gives all tasks the same state
  private List<String> nodes(ClusterState state) {
    if (state != nodesOf) {
      nodes = new NodeAliases(state).hosts();
      nodesOf = state;
    }
    return nodes;
  }

  private static ReplyRoutes.Overlay ipv4(NetworkRecord network, String address) {
    List<String> subnets = network.subnets().stream().map(Ipv4Subnet::subnet).toList();
    return new ReplyRoutes.Overlay(address, subnets, network.subnetOf(address).gateway(), null);
  }

  private static ReplyRoutes.@Nullable Overlay ipv6(NetworkRecord network, String ipv4) {
    String address = network.ipv6Of(ipv4);
    if (address == null || network.ipv6() == null) {
      return null;
    }
    String mac = ForwardingCompiler.macOf(Ipv4Address.parse(network.gateway())).toString();
    return new ReplyRoutes.Overlay(
        address, List.of(network.ipv6().subnet()), network.ipv6().gateway(), mac);
  }

  /** For a new namespace, which has no routes of an earlier daemon. */
  void begin(String id) {
    forget(id);
    paths.put(id, new ReplyPath(true, onChange, System::nanoTime));
  }

  /** For a namespace that is gone, or about to be removed. */
  void forget(String id) {
    ReplyPath path = paths.remove(id);
    if (path != null) {
      path.close();
    }
  }

  /** Removes the rules from a namespace that stays, after its overlay interface has gone. */
  void remove(String id, Path netns) throws IOException {
    forget(id);
    path(id).update(netns, ReplyRoutes.none(), List.of(), List.of());
    forget(id);
  }

  /** Leaves the routes in place, for the next daemon. */
  @Override
  public void close() {
    paths.values().forEach(ReplyPath::close);
  }
}
