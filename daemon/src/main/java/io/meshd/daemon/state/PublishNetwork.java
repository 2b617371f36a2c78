package io.meshd.daemon.state;

import io.meshd.api.Services.ServiceSpec;
import io.meshd.api.SpecOutline;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.pcollections.PMap;

/**
 * Chooses the network over which ingress ports reach a service's tasks. It is each task's first
 * attachment, so nodes need not know why it was chosen.
 *
 * <p>It is the overlay that the setting {@code publish-network} names, or else the service's first.
 * Tasks are also attached to {@code ingress} if they have no overlay, or if {@code ingress} is
 * encrypted and that overlay is not. Only nodes can connect to them there.
 */
public final class PublishNetwork {
  private PublishNetwork() {}

  public static @Nullable String setting(ServiceSpec spec) {
    return spec.endpointSpec() == null ? null : spec.endpointSpec().publishNetwork();
  }

  /** The overlays of a stored spec, beginning with the chosen one. */
  public static List<NetworkRecord> overlays(
      ServiceSpec spec, Map<String, NetworkRecord> networks) {
    List<NetworkRecord> overlays =
        new ArrayList<>(
            ServiceSpecs.networks(spec).stream()
                .flatMap(config -> Stream.ofNullable(networks.get(config.target())))
                .toList());
    NetworkRecord chosen = chosen(spec, overlays);
    if (chosen != null) {
      overlays.remove(chosen);
      overlays.addFirst(chosen);
    }
    return overlays;
  }

  /** Looks the name up in the service's stack first. */
  private static @Nullable NetworkRecord chosen(ServiceSpec spec, List<NetworkRecord> overlays) {
    String name = setting(spec);
    if (name == null) {
      return null;
    }
    String stack = spec.labels() == null ? null : spec.labels().get(SpecOutline.STACK_LABEL);
    return Stream.of(stack == null ? name : stack + "_" + name, name)
        .flatMap(full -> overlays.stream().filter(network -> network.name().equals(full)))
        .findFirst()
        .orElse(null);
  }

  /** The networks of a stored spec's new tasks, in the order of their attachments. */
  public static List<NetworkRecord> taskNetworks(
      ServiceSpec spec, Map<String, NetworkRecord> networks) {
    List<NetworkRecord> all = overlays(spec, networks);
    if (ServiceSpecs.publishesIngress(ServiceSpecs.ports(spec))) {
      networks.values().stream()
          .filter(NetworkRecord::ingress)
          .filter(ingress -> all.isEmpty() || (ingress.encrypted() && !all.getFirst().encrypted()))
          .findAny()
          .ifPresent(all::addFirst);
    }
    return all;
  }

  /** Whether the traffic of all ingress ports must be encrypted between nodes. */
  public static boolean isIngressEncrypted(Map<String, NetworkRecord> networks) {
    return networks.values().stream().anyMatch(network -> network.ingress() && network.encrypted());
  }

  /**
   * Whether ingress ports must not use an attached endpoint. Unlike a task, it gets no interface on
   * an encrypted {@code ingress}, so its traffic would be in plaintext.
   */
  public static boolean excludes(EndpointRecord endpoint, Map<String, NetworkRecord> networks) {
    NetworkRecord network = networks.get(endpoint.attachment().networkId());
    return network != null && !network.encrypted() && isIngressEncrypted(networks);
  }

  /** Refuses a setting that has no effect, or that would undo the encryption of ingress. */
  public static void check(PMap<String, NetworkRecord> networks, ServiceSpec spec) {
    if (setting(spec) == null) {
      return;
    }
    if (!ServiceSpecs.publishesIngress(ServiceSpecs.ports(spec))) {
      throw Refusal.invalid(
          "publish-network applies only to ports in ingress mode, and service %s has none: remove the setting"
              .formatted(spec.name()));
    }
    List<NetworkRecord> overlays = overlays(spec, networks);
    NetworkRecord chosen = chosen(spec, overlays);
    if (chosen == null) {
      throw Refusal.invalid(
          "publish-network must name an overlay network of service %s, which has %s"
              .formatted(
                  spec.name(),
                  overlays.isEmpty()
                      ? "none"
                      : String.join(", ", overlays.stream().map(NetworkRecord::name).toList())));
    }
    if (!chosen.encrypted() && isIngressEncrypted(networks)) {
      throw Refusal.invalid(
          "the ingress network is encrypted, but publish-network %s is not: choose an encrypted network, or remove the setting"
              .formatted(chosen.name()));
    }
  }

  /**
   * Whether a node can run a task that is on {@code ingress} beside its overlays. An earlier meshd
   * would give it no name server, and egress even from internal networks.
   */
  public static boolean isSupportedBy(NodeRecord node) {
    return node.knows(CommandFormat.PUBLISH_NETWORK);
  }

  /** Whether the task is reached over that network, or will be once it has addresses. */
  public static boolean reaches(@Nullable String networkId, TaskRecord task) {
    return networkId == null
        || task.attachments().isEmpty()
        || task.attachments().getFirst().networkId().equals(networkId);
  }
}
