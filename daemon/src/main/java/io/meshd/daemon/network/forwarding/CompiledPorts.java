package io.meshd.daemon.network.forwarding;

import io.meshd.daemon.network.ingress.IngressPort;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.RecordMap;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The published ports of one node as {@link IngressCompiler} makes them, compiled only when a
 * change can concern them. Not thread-safe.
 */
final class CompiledPorts {
  private final String nodeId;
  private List<String> bridges = List.of();
  private ClusterState followed = ClusterState.empty();
  private List<IngressPort> ports = List.of();

  CompiledPorts(String nodeId) {
    this.nodeId = nodeId;
  }

  /** {@code subnets}: those of the node's bridges. */
  List<IngressPort> compile(ClusterState state, List<String> subnets) {
    if (!subnets.equals(bridges) || concernsPorts(followed, state)) {
      ports = IngressCompiler.compile(state, nodeId, subnets);
      bridges = subnets;
    }
    followed = state;
    return ports;
  }

  /** False if nothing has changed but services without published ports, and their tasks. */
  @SuppressWarnings("ReferenceEquality") // versions share unchanged maps
  private static boolean concernsPorts(ClusterState old, ClusterState next) {
    if (old.nodes() != next.nodes()
        || old.networks() != next.networks()
        || old.endpoints() != next.endpoints()
        || old.nodeAddresses() != next.nodeAddresses()) {
      return true;
    }
    Set<String> services = new HashSet<>();
    RecordMap.changes(old.services(), next.services(), (id, _, _) -> services.add(id));
    RecordMap.eachChanged(old.tasks(), next.tasks(), task -> services.add(task.serviceId()));
    return services.stream()
        .anyMatch(id -> publishes(old.services().get(id)) || publishes(next.services().get(id)));
  }

  private static boolean publishes(@Nullable ServiceRecord service) {
    return service != null && ServiceSpecs.publishesIngress(service.ports());
  }
}
