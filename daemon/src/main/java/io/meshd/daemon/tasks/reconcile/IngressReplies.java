package io.meshd.daemon.tasks.reconcile;

import io.meshd.api.Services.PortConfig;
import io.meshd.daemon.host.firewall.NftScript;
import io.meshd.daemon.host.link.IngressRoutes;
import io.meshd.daemon.network.forwarding.NodeAliases;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.IngressSource;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Keeps the {@link IngressRoutes} of this node's tasks in line with their published ports. */
final class IngressReplies {
  /** The routes that each task got in this run of the daemon, by ID. */
  private final Map<String, IngressRoutes> placed = new HashMap<>();

  /** Whether {@link #update} has nothing to do, which takes no system call to find. */
  boolean isCurrent(TaskRecord task, ClusterState state) {
    IngressRoutes wanted = wanted(task, state);
    return wanted == null || wanted.equals(placed.get(task.id()));
  }

  /** {@code repair}: whether to restore routes that somebody may have removed. */
  void update(TaskRecord task, Path netns, ClusterState state, boolean repair) throws IOException {
    IngressRoutes wanted = wanted(task, state);
    if (wanted == null) {
      return;
    }
    IngressRoutes before = placed.get(task.id());
    if (wanted.equals(before) && (!repair || wanted.blocks().isEmpty())) {
      return;
    }
    wanted.apply(
        netns,
        ReplyPaths.interfaceOf(task.attachments().getFirst(), netns)
            .orElse(TaskPass.FIRST_OVERLAY));
    if (!wanted.blocks().isEmpty()
        && (before == null || !before.blocks().equals(wanted.blocks()))
        && ServiceSpecs.managesItsNetwork(task.spec())) {
      markTranslated(wanted).apply(netns);
    }
    placed.put(task.id(), wanted);
  }

  /** For a namespace that is gone, or has lost its routes. */
  void forget(String id) {
    placed.remove(id);
  }

  /** Null for a task that has nothing to do with such routes, as most. */
  private static @Nullable IngressRoutes wanted(TaskRecord task, ClusterState state) {
    ServiceRecord service = state.services().get(task.serviceId());
    if (service == null
        || service.ingressSource() == null
        || !IngressSource.isOnOverlay(task, state.networks())) {
      return null;
    }
    Attachment at = task.attachments().getFirst();
    NetworkRecord network = Objects.requireNonNull(state.networks().get(at.networkId()));
    List<PortConfig> ports = IngressSource.ports(service);
    Set<Integer> udpPorts =
        ports.stream()
            .filter(port -> ServiceSpecs.protocol(port).equals("udp"))
            .map(port -> service.targetPort(task, port))
            .collect(Collectors.toSet());
    NodeAliases aliases = new NodeAliases(state);
    return new IngressRoutes(
        at.address(),
        network.subnetOf(at.address()).gateway(),
        ports.isEmpty() ? List.of() : aliases.blocks(),
        udpPorts.isEmpty() ? List.of() : aliases.hosts(),
        udpPorts);
  }

  /**
   * Marks the replies on connections that the task passes on by destination NAT, as a nested Engine
   * or a VPN gateway does. They get the task's address only after they are routed.
   */
  private static NftScript markTranslated(IngressRoutes routes) {
    return NftScript.replaceTable(
        "ip",
        "meshd_ingress",
        """
        chain replies {
          ct original ip daddr %s ct original ip saddr { %s } meta mark set %s
        }
        chain forwarded {
          type filter hook prerouting priority -140; policy accept;
          ct direction reply ct status dnat jump replies
        }
        chain own {
          type route hook output priority -140; policy accept;
          ct direction reply ct status dnat jump replies
        }
        """
            .formatted(routes.address(), String.join(", ", routes.blocks()), IngressRoutes.MARK));
  }
}
