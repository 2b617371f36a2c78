package io.meshd.daemon.network.forwarding;

import io.meshd.daemon.network.ingress.IngressPort;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.dataplane.NetworkPolicy;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The parts of the forwarding tables that are the same on every node. Not thread-safe. */
public final class ClusterTables {
  private final ClusterState state;
  private final Map<String, NetworkPolicy> policies = new HashMap<>();
  private final Map<String, List<IngressPort>> ports;

  public ClusterTables(ClusterState state) {
    this.state = state;
    ports =
        IngressCompiler.compile(state, "", List.of()).stream()
            .collect(Collectors.groupingBy(IngressPort::serviceName));
  }

  public List<IngressPort> ports(ServiceRecord service) {
    return ports.getOrDefault(service.name(), List.of());
  }

  public NetworkPolicy policy(NetworkRecord network) {
    return policies.computeIfAbsent(network.id(), _ -> PolicyCompiler.policyOf(state, network));
  }

  /** A service without a group is not protected. */
  public Optional<NetworkPolicy.Group> group(NetworkRecord network, ServiceRecord service) {
    List<NetworkPolicy.Group> groups = policy(network).groups();
    // The name has the ID if tasks of a removed service with the same name still run.
    return Stream.of(service.name() + "." + service.id(), service.name())
        .flatMap(name -> groups.stream().filter(group -> group.name().equals(name)))
        .findFirst();
  }
}
