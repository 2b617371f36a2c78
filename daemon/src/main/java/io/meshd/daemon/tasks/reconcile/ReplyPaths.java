package io.meshd.daemon.tasks.reconcile;

import io.meshd.api.Services.PortConfig;
import io.meshd.daemon.host.link.ReplyRoutes;
import io.meshd.daemon.host.link.ReplyRoutes.Control;
import io.meshd.daemon.host.linux.ResolvConf;
import io.meshd.daemon.network.forwarding.ForwardingCompiler;
import io.meshd.daemon.network.forwarding.NodeAliases;
import io.meshd.daemon.network.forwarding.PreservedPorts;
import io.meshd.daemon.network.forwarding.UninformedNodes;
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
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the {@link ReplyPath} of each task and endpoint of this node in line with its ports.
 *
 * <p>The reconciler says which ports a namespace has. But it may wait for a disk, the Engine or a
 * manager, and traffic must not. So a loop of this class follows the nodes of the live state, and
 * repairs what a task has changed. The holder of their lock waits only for the kernel.
 */
final class ReplyPaths implements AutoCloseable {
  private static final Duration POSTPONED_REPAIR = Duration.ofMillis(100);

  private final PreservedPorts preserved;
  private final Runnable onFailure;
  private final ControlLoop loop =
      new ControlLoop("reply-routes", "update the reply routes of tasks", this::refresh)
          .onPlatformThread();

  /** By the ID of the task or endpoint. */
  private final Map<String, ReplyPath> paths = new HashMap<>();

  /** The state as gossip has corrected it, which the switch follows too. */
  private volatile @Nullable ClusterState live;

  // The nodes' addresses, and the state that they are from.
  private List<String> nodes = List.of();
  private @Nullable ClusterState nodesOf;

  /**
   * @param preserved as the switch has them
   * @param onFailure asks the reconciler for a pass, which repeats and reports a failed update
   */
  ReplyPaths(PreservedPorts preserved, Runnable onFailure) {
    this.preserved = preserved;
    this.onFailure = onFailure;
  }

  void start() {
    loop.start();
  }

  /** Does not block. */
  void onLiveState(ClusterState state) {
    live = state;
    loop.wake();
  }

  private synchronized void refresh() {
    ClusterState state = live;
    if (state == null) {
      return;
    }
    for (ReplyPath path : paths.values()) {
      try {
        if (!path.refresh(nodes(state))) {
          loop.repeatIn(POSTPONED_REPAIR);
        }
      } catch (IOException _) {
        onFailure.run(); // the reconciler knows whether the task has just ended
      }
    }
  }

  /** Whether {@link #update} has nothing to do, which takes no system call to find. */
  boolean isCurrent(TaskRecord task, ClusterState state) {
    return !isDue(task, state, false);
  }

  private synchronized boolean isDue(TaskRecord task, ClusterState state, boolean repair) {
    ReplyRoutes wanted = wanted(task, state);
    return wanted != null && path(task.id()).isDue(wanted, repair);
  }

  /** {@code repair}: whether to look for changes that no notification has reported. */
  void update(TaskRecord task, Path netns, ClusterState state, boolean repair) throws IOException {
    if (!isDue(task, state, repair)) {
      return;
    }
    List<String> resolvers =
        control(task) == Control.ROUTES_AND_NAT
            ? ResolvConf.upstreams(task.resolvers())
            : List.of();
    synchronized (this) {
      ReplyPath path = path(task.id());
      if (hasUninformedNode(state)) {
        path.expectNodes();
      }
      path.update(netns, Objects.requireNonNull(wanted(task, state)), nodes(state), resolvers);
    }
  }

  boolean hasUninformedNode(ClusterState fromManagers) {
    return UninformedNodes.exist(fromManagers, Objects.requireNonNullElse(live, fromManagers));
  }

  /** Nodes connect to an endpoint from its overlay, so only preserved addresses need routes. */
  synchronized void update(EndpointRecord endpoint, NetworkRecord network, boolean repair)
      throws IOException {
    String address = endpoint.attachment().address();
    ReplyRoutes wanted =
        new ReplyRoutes(
            ipv4(network, address),
            ipv6(network, address),
            List.of(),
            Set.of(),
            preserved.ofService(endpoint.serviceId()),
            Control.NONE);
    if (path(endpoint.id()).isDue(wanted, repair)) {
      path(endpoint.id()).update(Path.of(endpoint.netns()), wanted, List.of(), List.of());
    }
  }

  private ReplyPath path(String id) {
    return paths.computeIfAbsent(id, _ -> new ReplyPath(false, loop::wake, System::nanoTime));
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
        control(task));
  }

  private static Control control(TaskRecord task) {
    if (!ServiceSpecs.canManageItsNetwork(task.spec())) {
      return Control.NONE;
    }
    return ServiceSpecs.managesItsNetwork(task.spec()) ? Control.ROUTES_AND_NAT : Control.ROUTES;
  }

  /** The live state has all nodes of the managers' state, and may know newer ones. */
  @SuppressWarnings("ReferenceEquality") // a pass gives all tasks the same state
  private List<String> nodes(ClusterState fromManagers) {
    ClusterState state = Objects.requireNonNullElse(live, fromManagers);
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
  synchronized void begin(String id) {
    forget(id);
    paths.put(id, new ReplyPath(true, loop::wake, System::nanoTime));
  }

  /** For a namespace that is gone, or about to be removed. */
  synchronized void forget(String id) {
    ReplyPath path = paths.remove(id);
    if (path != null) {
      path.close();
    }
  }

  /** Removes the rules from a namespace that stays, after its overlay interface has gone. */
  synchronized void remove(String id, Path netns) throws IOException {
    forget(id);
    path(id).update(netns, ReplyRoutes.none(), List.of(), List.of());
    forget(id);
  }

  /** Leaves the routes in place, for the next daemon. */
  @Override
  public void close() {
    loop.finish();
    synchronized (this) {
      paths.values().forEach(ReplyPath::close);
    }
  }
}
