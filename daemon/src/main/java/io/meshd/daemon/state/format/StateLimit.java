package io.meshd.daemon.state.format;

import io.meshd.api.Nodes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.SwarmSettings;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * The {@link StateSize} that a state may grow to. It is the lowest of the cluster's setting, of
 * what the manager with the smallest heap can hold, and of 8 MiB while some node has a meshd with a
 * fixed heap. All three are in the state, so all managers compute the same limit.
 *
 * <p>A manager checks the limit before it proposes a command ({@code StateGrowth}). The state
 * machine does not know it: every entry of the log means the same to managers of all versions, and
 * a state that is past its limit opens like any other.
 *
 * @param remedy how to raise this limit
 */
public record StateLimit(long bytes, String remedy) {
  /**
   * The limit while nodes before {@link CommandFormat#CLUSTER_LIMITS} are in the cluster. They have
   * a heap of 160 MiB and copy the state several times, so 17 MB end them.
   */
  static final long OF_EARLIER_NODES = 8L << 20;

  private static final long HEAP_OF_EARLIER_NODES = 160L << 20;

  private static final String HEAP_LABEL = "meshd.heap-bytes";
  private static final Pattern NUMBER = Pattern.compile("\\d{1,18}");

  /** The engine label with which a node announces its heap. */
  public static Map<String, String> labels() {
    return Map.of(HEAP_LABEL, Long.toString(Heap.ceiling()));
  }

  /** The limit of a manager's state. */
  public static StateLimit of(ClusterState state) {
    Long setting = SwarmSettings.of(state).stateLimit();
    StateLimit lowest =
        new StateLimit(
            Objects.requireNonNullElse(setting, SwarmSettings.DEFAULT_STATE_LIMIT),
            "raise the limit with `meshctl swarm update --state-limit SIZE`");
    for (NodeRecord node : state.presentNodes()) {
      if (capacity(node.description(), node.manager()) < lowest.bytes) {
        lowest = of(node.description(), node.manager());
      }
    }
    return lowest;
  }

  /** The limit that a node in that role imposes. */
  public static StateLimit of(Nodes.NodeDescription node, boolean manager) {
    String remedy =
        isEarlier(node)
            ? "upgrade or remove node %s, whose older meshd version cannot hold more"
            : "give manager %s more memory or a larger heap (-Xmx in MESHD_OPTS)";
    return new StateLimit(capacity(node, manager), remedy.formatted(node.hostname()));
  }

  private static long capacity(Nodes.NodeDescription node, boolean manager) {
    if (isEarlier(node)) {
      return OF_EARLIER_NODES;
    }
    return manager ? Heap.capacity(heap(node)) : Long.MAX_VALUE;
  }

  /** The heap that a node announces; {@link Long#MAX_VALUE} if it is unknown. */
  public static long heap(Nodes.NodeDescription node) {
    Nodes.Engine engine = node.engine();
    Map<String, String> labels = engine == null ? null : engine.labels();
    String heap = labels == null ? null : labels.get(HEAP_LABEL);
    if (heap != null && NUMBER.matcher(heap).matches()) {
      return Long.parseLong(heap);
    }
    return isEarlier(node) ? HEAP_OF_EARLIER_NODES : Long.MAX_VALUE;
  }

  private static boolean isEarlier(Nodes.NodeDescription node) {
    return CommandFormat.of(node) < CommandFormat.CLUSTER_LIMITS;
  }

  /** Whether the state is larger than its limit. */
  public static boolean isExceeded(ClusterState state) {
    return StateSize.of(state) > of(state).bytes;
  }

  /** What an operator can do when the state is near or past this limit. */
  public String advice() {
    return "remove unused configs, secrets or services, lower --task-history-limit, or " + remedy;
  }
}
