package io.meshd.daemon.state;

import io.meshd.api.Services.PortConfig;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether an ingress port connects to a task from the node's address on {@code ingress}, as
 * in Swarm, or from the node's address on the task's overlay, which servers often trust.
 *
 * <p>The first needs reply routes in the task. A new task gets them when it starts. A task that
 * already has clients from its overlay keeps those, by {@link TaskRecord#overlayPorts}, until its
 * node reports the routes. So a change loses no connection, and no new port or task ever uses the
 * overlay's address.
 */
public final class IngressSource {
  /** The value of {@code client-address} that asks for the node's address on the overlay. */
  public static final String OVERLAY = "overlay";

  private IngressSource() {}

  /** Whether the port is to connect from the ingress network. */
  public static boolean isWanted(ServiceRecord service, PortConfig port) {
    return Boolean.TRUE.equals(service.ingressSource()) && isAsked(port);
  }

  /** Whether it is an ingress port that connects from the task's overlay. */
  public static boolean usesOverlay(ServiceRecord service, PortConfig port) {
    return ServiceSpecs.ingress(port) && !isWanted(service, port);
  }

  /** The service's ports that are to connect from the ingress network. */
  public static List<PortConfig> ports(ServiceRecord service) {
    return service.ports().stream().filter(port -> isWanted(service, port)).toList();
  }

  /** The ports that 0.8 has stored, and that change at the service's next update. */
  public static List<PortConfig> awaitingUpdate(ServiceRecord service) {
    return service.ingressSource() == null
        ? service.ports().stream().filter(IngressSource::isAsked).toList()
        : List.of();
  }

  private static boolean isAsked(PortConfig port) {
    return ServiceSpecs.ingress(port) && !OVERLAY.equals(port.clientAddress());
  }

  /** Whether the task and its node can take the port's connections from the ingress network. */
  public static boolean isReady(TaskRecord task, NodeRecord node, PortConfig port) {
    return node.knows(CommandFormat.INGRESS_SOURCE)
        && (task.overlayPorts() == null || !task.overlayPorts().contains(label(port)));
  }

  /** Whether published ports reach the task over an overlay other than {@code ingress}. */
  public static boolean isOnOverlay(TaskRecord task, Map<String, NetworkRecord> networks) {
    NetworkRecord network =
        task.attachments().isEmpty()
            ? null
            : networks.get(task.attachments().getFirst().networkId());
    return network != null && !network.ingress();
  }

  /**
   * The network over which ports reach the service's new tasks; null if that is {@code ingress}.
   */
  public static @Nullable NetworkRecord overlayOf(ServiceRecord service, ClusterState state) {
    return PublishNetwork.taskNetworks(service.spec(), state.networks()).stream()
        .limit(1)
        .filter(network -> !network.ingress())
        .findAny()
        .orElse(null);
  }

  /** The ingress network; null if it was removed. */
  public static @Nullable NetworkRecord network(ClusterState state) {
    return state.networks().values().stream().filter(NetworkRecord::ingress).findAny().orElse(null);
  }

  /** Such as "port 8080/tcp", or "port 8080/tcp and 2 more". */
  public static String describe(List<String> labels) {
    return "port "
        + labels.getFirst()
        + (labels.size() == 1 ? "" : " and " + (labels.size() - 1) + " more");
  }

  /** Such as 8080/tcp. */
  public static String label(PortConfig port) {
    return ServiceSpecs.publishedPort(port) + "/" + ServiceSpecs.protocol(port);
  }
}
