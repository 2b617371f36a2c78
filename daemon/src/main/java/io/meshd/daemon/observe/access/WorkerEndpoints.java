package io.meshd.daemon.observe.access;

import io.meshd.api.Access.Flag;
import io.meshd.api.Access.Kind;
import io.meshd.api.Access.Way;
import io.meshd.daemon.network.forwarding.ClusterTables;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the endpoints by which a worker stands in for a service that a policy names or protects:
 * namespaces that are attached for it, and namespaces and containers that have one of its names.
 * The managers did not place them there. Pure.
 */
public final class WorkerEndpoints {
  private static final String POLICY = "policy";

  private final ClusterTables tables;
  private final List<WorkerEndpoint> backends = new ArrayList<>();

  /** By each of their DNS names in lower case. */
  private final Map<String, List<WorkerEndpoint>> byName = new HashMap<>();

  private record WorkerEndpoint(
      EndpointRecord endpoint,
      NodeRecord node,
      NetworkRecord network,
      @Nullable ServiceRecord service) {
    boolean isOn(Way way) {
      return way.kind() == Kind.OVERLAY && way.networks().contains(network.name());
    }

    String describe() {
      String kind = endpoint.container() == null ? "endpoint" : "container";
      return "%s %s on worker %s".formatted(kind, endpoint.name(), node.hostname());
    }
  }

  WorkerEndpoints(ClusterState state, ClusterTables tables) {
    this.tables = tables;
    state.endpoints().values().stream()
        .sorted(Comparator.comparing(EndpointRecord::id))
        .forEach(endpoint -> add(state, endpoint));
  }

  private void add(ClusterState state, EndpointRecord endpoint) {
    NodeRecord node = state.nodes().get(endpoint.nodeId());
    NetworkRecord network = state.networks().get(endpoint.attachment().networkId());
    if (node == null || node.manager() || network == null) {
      return;
    }
    ServiceRecord service =
        endpoint.serviceId() == null ? null : state.services().get(endpoint.serviceId());
    WorkerEndpoint found = new WorkerEndpoint(endpoint, node, network, service);
    if (service != null) {
      backends.add(found);
    }
    Stream.concat(
            Stream.of(endpoint.name()),
            Stream.ofNullable(endpoint.container()).flatMap(one -> one.aliases().stream()))
        .forEach(name -> byName.computeIfAbsent(lower(name), _ -> new ArrayList<>()).add(found));
  }

  /** Whether a policy on this network, also one in audit mode, names or protects the service. */
  public static boolean isInPolicy(
      ClusterState state, NetworkRecord network, ServiceRecord service) {
    return new ClusterTables(state).group(network, service).isPresent();
  }

  /**
   * The endpoints that count as the service or as a client that the way admits, or share a name.
   */
  List<Flag> flags(ServiceRecord service, Way way) {
    List<Flag> flags = new ArrayList<>();
    for (WorkerEndpoint one : backends) {
      ServiceRecord as = one.service;
      if (as != null
          && one.isOn(way)
          && (as.id().equals(service.id()) || admits(way, as))
          && tables.group(one.network, as).isPresent()) {
        flags.add(
            new Flag(
                POLICY,
                "%s counts as service %s on %s"
                    .formatted(one.describe(), as.name(), way.describe()),
                "run `meshctl endpoint detach %s`; attach it without --service and allow endpoint/%1$s, or attach it on a manager"
                    .formatted(one.endpoint.name())));
      }
    }
    for (WorkerEndpoint one : namesakes(service, way)) {
      flags.add(
          new Flag(
              POLICY,
              "%s has a DNS name of this service on %s, and gets some of its clients"
                  .formatted(one.describe(), way.describe()),
              "give it another name or alias, or use a network that is not attachable"));
    }
    return flags;
  }

  private static boolean admits(Way way, ServiceRecord client) {
    return way.admitted().stream().anyMatch(one -> one.client().equals(client.name()));
  }

  private List<WorkerEndpoint> namesakes(ServiceRecord service, Way way) {
    return ServiceSpecs.networks(service.spec()).stream()
        .flatMap(
            config ->
                Stream.concat(
                        Stream.of(service.name()),
                        Stream.ofNullable(config.aliases()).flatMap(List::stream))
                    .flatMap(name -> byName.getOrDefault(lower(name), List.of()).stream())
                    .filter(one -> one.network.id().equals(config.target())))
        .filter(one -> one.isOn(way) && !service.id().equals(one.endpoint.serviceId()))
        .filter(one -> tables.group(one.network, service).isPresent())
        .distinct()
        .toList();
  }

  private static String lower(String name) {
    return name.toLowerCase(Locale.ROOT);
  }
}
