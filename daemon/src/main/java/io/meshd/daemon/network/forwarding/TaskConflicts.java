package io.meshd.daemon.network.forwarding;

import io.meshd.api.Services.PortConfig;
import io.meshd.daemon.host.link.TaskRouting;
import io.meshd.daemon.host.linux.ResolvConf;
import io.meshd.daemon.network.ingress.HalfOpenProbe;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.IngressSource;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.dataplane.sys.netlink.IpRoute;
import java.io.IOException;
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
  private static final Duration LIMIT = Duration.ofMillis(1500);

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
   * Whether the task responds on a TCP port to its overlay, but not to this node's address. Its
   * server notices neither probe.
   */
  public @Nullable Conflict firewall(TaskRecord task, int targetPort) {
    NodeRecord node = state.nodes().get(task.nodeId());
    String alias = node == null ? null : new NodeAliases(state).source(node);
    if (alias == null
        || ports(task).isEmpty()
        || responds(task, targetPort, alias)
        || !responds(task, targetPort, null)
        || responds(task, targetPort, alias)) { // the server may have started meanwhile
      return null;
    }
    return new Conflict(
        ("task %s accepts connections to port %d from its overlay, but not from the node's address"
                + " %s: the task's own firewall drops them")
            .formatted(task.name(), targetPort, alias),
        "let the task's firewall admit the subnet that `meshctl network inspect ingress` shows, or "
            + OVERLAY);
  }

  private boolean responds(TaskRecord task, int port, @Nullable String source) {
    try {
      HalfOpenProbe.probe(nodeNetns, source, task.attachments().getFirst().address(), port, LIMIT);
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  /**
   * Whether the task needs a node's address for itself in a way that no rule can tell from a reply:
   * as its own address, or for a host that it reaches through a router on its overlay.
   */
  public @Nullable Conflict address(TaskRecord task) {
    Path path = netns.apply(task.id());
    if (path == null || ports(task).isEmpty() || !ServiceSpecs.canManageItsNetwork(task.spec())) {
      return null;
    }
    try {
      TaskRouting now = TaskRouting.read(path, task.attachments().getFirst().address());
      List<String> resolvers = ResolvConf.upstreams(task.resolvers());
      boolean byRouter = now.ownRoutes().anyMatch(one -> one.isDefault() && now.isOnOverlay(one));
      for (String node : new NodeAliases(state).hosts()) {
        boolean routed = now.ownRoutesTo(node).anyMatch(now::isOnOverlay);
        String harm =
            now.ownRoutesTo(node).anyMatch(one -> one.type() == IpRoute.LOCAL)
                ? "has the address %s itself, so it drops the connections of that node"
                : resolvers.contains(node) && (routed || byRouter)
                    ? "cannot reach its resolver %s, because a route for replies to a node hides it"
                    : routed
                        ? "cannot reach the routed host %s, because a route for replies to a node hides it"
                        : null;
        if (harm != null) {
          return new Conflict(
              "task " + task.name() + " " + harm.replace("%s", node),
              "give the ingress network a subnet that the task does not use, or " + OVERLAY);
        }
      }
    } catch (IOException _) {
      // The task has just ended.
    }
    return null;
  }
}
