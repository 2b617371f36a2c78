package io.meshd.daemon.state.check;

import io.meshd.api.Nodes;
import io.meshd.api.Services.NetworkAttachmentConfig;
import io.meshd.api.Services.ServiceSpec;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.FloatingIps;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.PayloadReference;
import io.meshd.daemon.state.References;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.format.StateLimit;
import io.meshd.daemon.state.format.StateSize;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the node with the smallest heap can hold all services. Any node may get a task of
 * any service, so roles, placement and availability do not matter.
 *
 * <p>Only growth is refused: a cluster that is past a limit keeps its services, and can update and
 * shrink them. As with the {@link StateLimit}, the state machine does not know these limits. Pure.
 *
 * <p>Limit: The limit on services' tables is checked when a service changes or a node joins. More
 * tasks of a global service, containers that a wildcard rule matches, or a lower {@code -Xmx} can
 * exceed it later. Workaround: Act on the warning of {@code meshctl doctor}.
 */
public final class NodeCapacity {
  /**
   * The {@link NodeCost} may take an eighth of a heap. A change builds new tables beside the old
   * ones, with as much again of temporary objects, and the state and connections need the rest.
   */
  private static final int HEAP_DIVISOR = 8;

  /** Two descriptors each: the eighth of meshd.service's limit that connections leave free. */
  static final int MAX_LISTENERS = 65_536;

  /** Each has an election, and two packet sockets that see all of the link's ARP or NDP. */
  static final int MAX_FLOATING_IPS = 256;

  private final ClusterState state;

  /** By name. */
  private final Map<String, ServiceSpec> specs = new HashMap<>();

  /**
   * @param pending results of {@link #valid} that the state will have soon
   */
  NodeCapacity(ClusterState state, Collection<ServiceSpec> pending) {
    this.state = state;
    state.services().values().forEach(service -> specs.put(service.name(), service.spec()));
    pending.forEach(spec -> specs.put(spec.name(), spec));
  }

  /** A requested spec with IDs as networks; null if the state machine will refuse it. */
  static @Nullable ServiceSpec valid(ClusterState state, ServiceSpec requested) {
    try {
      ServiceSpec spec = ServiceSpecCheck.checked(requested);
      PolicyCheck.checkSyntax(spec);
      List<NetworkAttachmentConfig> overlays =
          ServiceSpecs.attachments(spec).stream()
              .<NetworkAttachmentConfig>mapMulti(
                  (on, found) -> {
                    NetworkRecord network =
                        References.find(state.networks(), NetworkRecord::name, on.target());
                    if (network != null) {
                      found.accept(new NetworkAttachmentConfig(network.id(), on.aliases(), null));
                    }
                  })
              .toList();
      return new ServiceSpec(
          spec.name(),
          spec.labels(),
          ServiceSpecs.with(spec.taskTemplate(), null, overlays),
          spec.mode(),
          null,
          null,
          null,
          spec.endpointSpec());
    } catch (Refusal _) {
      return null;
    }
  }

  /** Says how the services exceed the smallest node's heap, and what helps; null if they fit. */
  public static @Nullable String excess(ClusterState state) {
    NodeCapacity capacity = new NodeCapacity(state, List.of());
    Nodes.NodeDescription node = smallest(state);
    return node == null ? null : capacity.excess(node);
  }

  private @Nullable String excess(Nodes.NodeDescription node) {
    NodeCost cost = new NodeCost(state, specs.values());
    return cost.bytes() > limit(node) ? tooLarge(cost, node, NodeCost.Item::bytes) : null;
  }

  /** Why a node cannot join; null if it can. One that is no smaller than another always can. */
  @Nullable String refusal(Nodes.NodeDescription joining) {
    Nodes.NodeDescription smallest = smallest(state);
    return smallest != null && limit(joining) < limit(smallest) ? excess(joining) : null;
  }

  /** Why a service cannot get this {@link #valid} spec; null if it can. */
  @Nullable String refusal(ServiceSpec spec) {
    Map<String, ServiceSpec> next = new HashMap<>(specs);
    ServiceSpec old = next.put(spec.name(), spec);
    long floating = floatingIps(next.values());
    if (floating > MAX_FLOATING_IPS && floating > floatingIps(specs.values())) {
      return "with service %s, the cluster would have %,d floating addresses: at most %,d are allowed"
          .formatted(spec.name(), floating, MAX_FLOATING_IPS);
    }
    NodeCost after = new NodeCost(state, next.values());
    long listeners = after.count(NodeCost.Unit.LISTENER);
    if (listeners > MAX_LISTENERS
        && listeners > new NodeCost(state, specs.values()).count(NodeCost.Unit.LISTENER)) {
      return "with service %s, each node would have %,d %s: at most %,d are allowed"
          .formatted(spec.name(), listeners, NodeCost.Unit.LISTENER.text, MAX_LISTENERS);
    }
    Nodes.NodeDescription node = smallest(state);
    if (node == null) {
      return null;
    }
    long payloads = payloadBytes(state, spec);
    if (payloads > limit(node) && (old == null || payloads > payloadBytes(state, old))) {
      return ("each task of service %s would have %s of secrets and configs, but node %s can write"
              + " only %s: mount fewer of them, or %s")
          .formatted(
              spec.name(),
              StateSize.text(payloads),
              node.hostname(),
              StateSize.text(limit(node)),
              moreHeap(node));
    }
    return after.bytes() > limit(node) ? refusal(after, node) : null;
  }

  private @Nullable String refusal(NodeCost after, Nodes.NodeDescription node) {
    NodeCost before = new NodeCost(state, specs.values());
    if (after.bytes() <= before.bytes()) {
      return null;
    }
    Map<List<Object>, Long> earlier = new HashMap<>();
    before.items().forEach(item -> earlier.put(List.of(item.service(), item.unit()), item.bytes()));
    return "with this change, "
        + tooLarge(
            after,
            node,
            item -> item.bytes() - earlier.getOrDefault(List.of(item.service(), item.unit()), 0L));
  }

  /** Names the item with the highest {@code blame}. */
  private static String tooLarge(
      NodeCost cost, Nodes.NodeDescription node, ToLongFunction<NodeCost.Item> blame) {
    NodeCost.Item item = cost.items().stream().max(Comparator.comparingLong(blame)).orElseThrow();
    return ("the services' tables need %s of a node's heap, but node %s has only %s for them;"
            + " service %s needs %s for %,d %s: reduce that, remove other services, or %s")
        .formatted(
            StateSize.text(cost.bytes()),
            node.hostname(),
            StateSize.text(limit(node)),
            item.service(),
            StateSize.text(item.bytes()),
            item.count(),
            item.unit().text,
            moreHeap(node));
  }

  private static String moreHeap(Nodes.NodeDescription node) {
    return "give %s more memory or a larger heap (-Xmx in MESHD_OPTS)".formatted(node.hostname());
  }

  static Nodes.@Nullable NodeDescription smallest(ClusterState state) {
    return state.presentNodes().stream()
        .map(NodeRecord::description)
        .min(Comparator.comparingLong(StateLimit::heap))
        .orElse(null);
  }

  static long limit(Nodes.NodeDescription node) {
    return StateLimit.heap(node) / HEAP_DIVISOR;
  }

  static long floatingIps(Collection<ServiceSpec> specs) {
    return specs.stream()
        .flatMap(spec -> ServiceSpecs.ports(spec).stream())
        .flatMap(port -> FloatingIps.of(port).stream())
        .distinct()
        .count();
  }

  /** A node has all files of a task in its heap while it writes them, each copy of one too. */
  static long payloadBytes(ClusterState state, ServiceSpec spec) {
    return PayloadReference.of(spec.taskTemplate()).stream()
        .mapToLong(reference -> state.payloads().bytes(reference.id()))
        .sum();
  }
}
