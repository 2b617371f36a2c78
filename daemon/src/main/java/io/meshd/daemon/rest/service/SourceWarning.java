package io.meshd.daemon.rest.service;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.IngressSource;
import io.meshd.daemon.state.Ipv4Subnet;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.ServiceRecord;
import java.util.List;
import java.util.stream.Collectors;

/** Says that an update has moved the client address of existing ports off the tasks' overlay. */
final class SourceWarning {
  private SourceWarning() {}

  static List<String> of(ServiceRecord old, ClusterState state) {
    ServiceRecord now = state.services().get(old.id());
    NetworkRecord overlay = now == null ? null : IngressSource.overlayOf(now, state);
    if (now == null || overlay == null) {
      return List.of();
    }
    List<String> ports = IngressSource.ports(now).stream().map(IngressSource::label).toList();
    List<String> changed =
        old.ports().stream()
            .filter(port -> IngressSource.usesOverlay(old, port))
            .map(IngressSource::label)
            .filter(ports::contains)
            .toList();
    return changed.isEmpty()
        ? List.of()
        : List.of(
            ("service %s: nodes now connect to its tasks for %s from %s, and no longer from network %s. If its"
                    + " server trusts the nodes' addresses, allow the new ones, or set client-address=overlay. Open connections and UDP sessions keep the old address until they end, or until `meshctl service update --force %s`")
                .formatted(
                    now.name(),
                    IngressSource.describe(changed),
                    source(state),
                    overlay.name(),
                    now.name()));
  }

  private static String source(ClusterState state) {
    NetworkRecord ingress = IngressSource.network(state);
    return ingress == null
        ? "their stand-in addresses in 248.0.0.0/8"
        : ingress.subnets().stream()
            .map(Ipv4Subnet::subnet)
            .collect(Collectors.joining(", ", "the ingress network (", ")"));
  }
}
