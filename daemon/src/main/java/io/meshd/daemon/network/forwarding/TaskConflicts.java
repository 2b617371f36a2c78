package io.meshd.daemon.network.forwarding;

import io.meshd.api.Services.PortConfig;
import io.meshd.daemon.host.link.TaskRouting;
import io.meshd.daemon.host.linux.ResolvConf;
import io.meshd.daemon.host.socket.ListeningSockets;
import io.meshd.daemon.network.ingress.HalfOpenProbe;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.IngressSource;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.dataplane.sys.netlink.IpRoute;
import io.meshd.dataplane.sys.netlink.RouteMessages.Found;
import java.io.IOException;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Finds where a task's own networking conflicts with the nodes' addresses, from which published
 * ports connect to it. For doctor and trace, on the task's node.
 *
 * @param nodeNetns the node namespace
 * @param netns a task's own network namespace, by its ID; null unless it runs now and has one
 */
public record TaskConflicts(
    ClusterState state, Path nodeNetns, Function<String, @Nullable Path> netns) {
  /** Leaves time for a second SYN. */
  private static final Duration LIMIT = Duration.ofMillis(1200);

  private static final String OVERLAY =
      "set client-address=overlay on the port. All its clients then pass for members of the task's"
          + " overlay, and so pass every rule that trusts that network";

  /** What is wrong, and what helps. */
  public record Conflict(String text, String fix) {}

  /** The ports that connect to the task from the nodes' addresses. */
  public List<PortConfig> ports(TaskRecord task) {
    ServiceRecord service = state.services().get(task.serviceId());
    NodeRecord node = state.nodes().get(task.nodeId());
    return service == null || node == null || !IngressSource.isOnOverlay(task, state.networks())
        ? List.of()
        : IngressSource.ports(service).stream()
            .filter(port -> IngressSource.isReady(task, node, port))
            .toList();
  }

  /**
   * Whether the task's firewall keeps this node's address from a TCP port. The task's server
   * notices no probe.
   */
  public @Nullable Conflict firewall(TaskRecord task, int targetPort) {
    NodeRecord node = state.nodes().get(task.nodeId());
    String alias = node == null ? null : new NodeAliases(state).source(node);
    if (alias == null || ports(task).isEmpty() || probe(task, targetPort, alias) == null) {
      return null;
    }
    IOException fromOverlay = probe(task, targetPort, null);
    boolean admitsOverlay = fromOverlay == null;
    boolean silent = fromOverlay instanceof SocketTimeoutException;
    // The second probe is for a server that has started meanwhile.
    if (!(admitsOverlay || (silent && mayFilterItsServer(task, targetPort)))
        || probe(task, targetPort, alias) == null) {
      return null;
    }
    String admit =
        "let the task's firewall admit the subnet that `meshctl network inspect ingress` shows";
    return admitsOverlay
        ? new Conflict(
            ("task %s accepts connections to port %d from its overlay, but not from the node's address"
                    + " %s: the task's own firewall drops them")
                .formatted(task.name(), targetPort, alias),
            admit + ", or " + OVERLAY)
        : new Conflict(
            ("task %s listens on port %d, but accepts no connection: the task's own firewall drops them"
                    + " or their replies, unless the server's backlog is full")
                .formatted(task.name(), targetPort),
            admit + ", in both directions. client-address=overlay would not help");
  }

  private boolean mayFilterItsServer(TaskRecord task, int port) {
    Path path = netns.apply(task.id());
    InetAddress address = InetAddress.ofLiteral(task.attachments().getFirst().address());
    try {
      return path != null
          && ServiceSpecs.canManageItsNetwork(task.spec())
          && ListeningSockets.of(path).missing("tcp", port, address) == null;
    } catch (IOException _) {
      return false; // the task has just ended
    }
  }

  /** Returns why the port did not accept a SYN, or null. */
  private @Nullable IOException probe(TaskRecord task, int port, @Nullable String source) {
    try {
      HalfOpenProbe.probe(nodeNetns, source, task.attachments().getFirst().address(), port, LIMIT);
      return null;
    } catch (IOException e) {
      return e;
    }
  }

  /**
   * Whether the task needs a node's address for itself in a way that no rule can tell from a reply:
   * as its own address, for a host behind a router on its overlay, or for a resolver that only the
   * container knows.
   */
  public @Nullable Conflict address(TaskRecord task) {
    Path path = netns.apply(task.id());
    if (path == null || ports(task).isEmpty() || !ServiceSpecs.canManageItsNetwork(task.spec())) {
      return null;
    }
    try {
      TaskRouting now = TaskRouting.read(path, task.attachments().getFirst().address());
      List<String> resolvers = ResolvConf.upstreams(task.resolvers());
      List<String> named = addressesInResolvConf(path);
      boolean byRouter = now.ownRoutes().anyMatch(one -> one.isDefault() && now.isOnOverlay(one));
      for (String node : new NodeAliases(state).hosts()) {
        List<Found> own = now.ownRoutesTo(node).toList();
        boolean routed = own.stream().anyMatch(now::isOnOverlay);
        String fix = "give the ingress network a subnet that the task does not use, or " + OVERLAY;
        if (own.stream().anyMatch(route -> route.type() == IpRoute.LOCAL)) {
          return new Conflict(
              "task %s has the address %s itself, so it drops the connections of that node"
                  .formatted(task.name(), node),
              fix);
        }
        boolean resolver =
            resolvers.contains(node) ? routed || byRouter : own.isEmpty() && named.contains(node);
        if (resolver || routed) {
          return new Conflict(
              "task %s cannot reach %s %s, because the route for its replies to a node hides it"
                  .formatted(task.name(), resolver ? "its resolver" : "the routed host", node),
              fix);
        }
      }
    } catch (IOException _) {
      // The task has just ended.
    }
    return null;
  }

  /**
   * The addresses in a container's resolv.conf. A VPN client may have written them, and the Engine
   * lists its external servers in a comment.
   *
   * @param netns a container's is {@code /proc/PID/ns/net}
   */
  private static List<String> addressesInResolvConf(Path netns) throws IOException {
    Path file = netns.resolveSibling("../root/etc/resolv.conf");
    return netns.startsWith("/proc") && Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)
        ? List.of(ResolvConf.readText(file).split("[^0-9.]+", -1))
        : List.of();
  }
}
