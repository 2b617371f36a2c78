package io.meshd.daemon.state.check;

import com.google.common.math.LongMath;
import io.meshd.api.Services.NetworkAttachmentConfig;
import io.meshd.api.Services.PortConfig;
import io.meshd.api.Services.ServiceSpec;
import io.meshd.daemon.state.AllowRule;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.ServiceAccess;
import io.meshd.daemon.state.ServiceSpecs;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the heap that a node needs for the tables of services, if it is on all their networks.
 * It counts what multiplies, such as ports times tasks. What grows only with the records, such as a
 * task's first address, is bounded by the {@code StateLimit}. Pure.
 *
 * <p>A new field of a spec that nodes expand needs a {@link Unit}, and a case in {@code
 * NodeCostTest}, which compares these sizes with the real tables.
 */
final class NodeCost {
  /** An entry of a node's tables, with its bytes of heap. */
  enum Unit {
    LISTENER(6144, "listeners (published ports times their addresses)"),
    ALLOW_ENTRY(48, "allow-list entries (entries times ports, addresses and tasks)"),
    AFFINITY_TABLE(257 << 10, "tables for client-ip affinity (up to four for each service)"),
    PORT_BACKEND(1024, "backends of published ports (listeners times tasks)"),
    POLICY_RULE(160, "policy rules (allow-from rules times the clients that they match)"),
    ROUTE(160, "routes (routed subnets times tasks and networks)"),
    DNS_NAME(512, "DNS names (names and aliases times published ports)"),
    DNS_ADDRESS(16, "DNS addresses (aliases times tasks)"),
    ATTACHMENT(2048, "further addresses (tasks times networks)");

    final int bytes;
    final String text;

    Unit(int bytes, String text) {
      this.bytes = bytes;
      this.text = text;
    }
  }

  /** The entries of one kind that a service needs. */
  record Item(String service, Unit unit, long count) {
    long bytes() {
      return LongMath.saturatedMultiply(count, unit.bytes);
    }
  }

  private final int nodes;
  private final List<Item> items = new ArrayList<>();
  private final Map<String, RuleMatches> networks = new HashMap<>();

  /**
   * @param specs valid ones with IDs as networks, in place of the state's services
   */
  NodeCost(ClusterState state, Collection<ServiceSpec> specs) {
    this(state.presentNodes().size(), state.endpoints().values(), specs);
  }

  NodeCost(int nodes, Collection<EndpointRecord> endpoints, Collection<ServiceSpec> specs) {
    this.nodes = nodes;
    for (ServiceSpec spec : specs) {
      ServiceSpecs.networks(spec)
          .forEach(on -> members(on.target()).add(AllowRule.Kind.SERVICE, spec.name()));
    }
    for (EndpointRecord endpoint : endpoints) {
      members(endpoint.attachment().networkId())
          .add(
              endpoint.container() == null ? AllowRule.Kind.ENDPOINT : AllowRule.Kind.CONTAINER,
              endpoint.name());
    }
    for (ServiceSpec spec : specs) {
      long tasks = tasks(spec);
      addPorts(spec, tasks);
      addNetworks(spec, tasks);
      addAffinity(spec);
    }
  }

  List<Item> items() {
    return items;
  }

  long bytes() {
    return items.stream().mapToLong(Item::bytes).reduce(0, LongMath::saturatedAdd);
  }

  long count(Unit unit) {
    return items.stream().filter(item -> item.unit == unit).mapToLong(Item::count).sum();
  }

  private RuleMatches members(String networkId) {
    return networks.computeIfAbsent(networkId, _ -> new RuleMatches());
  }

  /** Tasks that run concurrently; few enough that no product overflows. */
  private long tasks(ServiceSpec spec) {
    if (ServiceSpecs.global(spec)) {
      return nodes;
    }
    long most = ServiceSpecs.job(spec) ? ServiceSpecs.maxConcurrent(spec) : Long.MAX_VALUE;
    return Math.clamp(Math.min(most, ServiceSpecs.replicas(spec)), 0, Integer.MAX_VALUE);
  }

  private void addPorts(ServiceSpec spec, long tasks) {
    long ownTasks = Math.ceilDiv(tasks, Math.max(1, nodes));
    long listeners = 0;
    long entries = 0;
    for (PortConfig port : ServiceSpecs.ports(spec)) {
      long addresses = ServiceSpecs.ingress(port) ? Math.max(1, size(port.floatingIps())) : 0;
      listeners += addresses;
      entries += size(port.allow()) * (addresses + ownTasks);
    }
    add(spec, Unit.LISTENER, listeners);
    add(spec, Unit.ALLOW_ENTRY, entries);
    add(spec, Unit.PORT_BACKEND, listeners * tasks);
  }

  private void addNetworks(ServiceSpec spec, long tasks) {
    List<NetworkAttachmentConfig> overlays = ServiceSpecs.networks(spec);
    long aliases = overlays.stream().mapToLong(on -> size(on.aliases())).sum();
    long srvNames =
        ServiceSpecs.ports(spec).stream()
            .mapToLong(port -> Objects.requireNonNullElse(port.name(), "").isEmpty() ? 1 : 2)
            .sum();
    // A name also stands for tasks.NAME.
    add(spec, Unit.DNS_NAME, (overlays.size() + aliases) * (2 + srvNames));
    // Aliases share their addresses, unless another service has the same alias.
    add(spec, Unit.DNS_ADDRESS, aliases * tasks);
    add(spec, Unit.ATTACHMENT, (overlays.size() - 1) * tasks);
    ServiceAccess access = ServiceAccess.of(spec);
    if (access != null) {
      add(spec, Unit.ROUTE, access.subnets().size() * tasks * overlays.size());
      add(
          spec,
          Unit.POLICY_RULE,
          overlays.stream().mapToLong(on -> members(on.target()).count(access)).sum());
    }
  }

  /** The virtual IPs share a table, the ports another, and each preference adds one to both. */
  private void addAffinity(ServiceSpec spec) {
    var balancing = ServiceSpecs.balancing(spec);
    if ("client-ip".equals(balancing.affinity())) {
      long published = ServiceSpecs.publishesIngress(ServiceSpecs.ports(spec)) ? 1 : 0;
      long vips =
          ServiceSpecs.dnsrr(spec)
              ? 0
              : Math.min(1, ServiceSpecs.networks(spec).size() + published);
      long each =
          1L
              + (Boolean.TRUE.equals(balancing.preferLocal()) ? 1 : 0)
              + (balancing.preferSame() != null ? 1 : 0);
      add(spec, Unit.AFFINITY_TABLE, (vips + published) * each);
    }
  }

  private void add(ServiceSpec spec, Unit unit, long count) {
    if (count > 0) {
      items.add(new Item(spec.name(), unit, count));
    }
  }

  private static long size(@Nullable List<String> list) {
    return list == null ? 0 : list.size();
  }
}
