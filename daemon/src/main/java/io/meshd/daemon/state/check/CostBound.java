package io.meshd.daemon.state.check;

import io.meshd.api.Nodes;
import io.meshd.api.Services.ServiceSpec;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.RecordMap;
import io.meshd.daemon.state.ServiceAccess;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/**
 * A running upper bound of what all services need on a node. Most changes are far from every limit,
 * and so need no {@link NodeCapacity} of all services. Not thread-safe.
 */
final class CostBound {
  /** More than any limit, and small enough to add up. */
  private static final long HUGE = 1L << 40;

  private Map<String, ServiceRecord> counted = RecordMap.empty();
  private Cost sum = Cost.NONE;

  /** The number of nodes is all that a service's own cost depends on. */
  private int nodes;

  /** {@code wildcards}: rules that may match every other service and endpoint. */
  private record Cost(long bytes, long listeners, long floatingIps, long wildcards) {
    static final Cost NONE = new Cost(0, 0, 0, 0);

    Cost plus(int sign, Cost other) {
      return new Cost(
          bytes + sign * other.bytes,
          listeners + sign * other.listeners,
          floatingIps + sign * other.floatingIps,
          wildcards + sign * other.wildcards);
    }
  }

  /** True only if {@link NodeCapacity} would admit the spec. */
  boolean surelyFits(ClusterState state, Collection<ServiceSpec> pending, ServiceSpec spec) {
    follow(state);
    Cost all = sum.plus(1, of(spec));
    for (ServiceSpec other : pending) {
      all = all.plus(1, of(other));
    }
    long clients = 1L + pending.size() + state.services().size() + state.endpoints().size();
    long rules = all.wildcards * clients * NodeCost.Unit.POLICY_RULE.bytes;
    Nodes.NodeDescription smallest = NodeCapacity.smallest(state);
    return smallest != null
        && all.listeners <= NodeCapacity.MAX_LISTENERS
        && all.floatingIps <= NodeCapacity.MAX_FLOATING_IPS
        && Math.max(all.bytes + rules, NodeCapacity.payloadBytes(state, spec))
            <= NodeCapacity.limit(smallest);
  }

  private void follow(ClusterState state) {
    int present = state.presentNodes().size();
    if (present != nodes) {
      nodes = present;
      counted = RecordMap.empty();
      sum = Cost.NONE;
    }
    RecordMap.changes(
        counted,
        state.services(),
        (_, old, next) -> {
          sum = old == null ? sum : sum.plus(-1, of(old.spec()));
          sum = next == null ? sum : sum.plus(1, of(next.spec()));
        });
    counted = state.services();
  }

  private Cost of(ServiceSpec spec) {
    NodeCost own = new NodeCost(nodes, List.of(), List.of(spec));
    ServiceAccess access = ServiceAccess.of(spec);
    long wildcards =
        access == null ? 0 : access.rules().stream().filter(rule -> rule.contains("*")).count();
    return new Cost(
        Math.min(own.bytes(), HUGE),
        own.count(NodeCost.Unit.LISTENER),
        NodeCapacity.floatingIps(List.of(spec)),
        wildcards * ServiceSpecs.networks(spec).size());
  }
}
