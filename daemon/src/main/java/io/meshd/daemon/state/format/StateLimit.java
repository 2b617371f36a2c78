package io.meshd.daemon.state.format;

import io.meshd.api.Nodes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.SwarmSettings;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * The {@link StateSize} that a state may grow to. It is the lower of the cluster's setting and of
 * what the manager with the smallest heap can hold. Both are in the state, so all managers compute
 * the same limit.
 *
 * <p>A manager checks the limit before it proposes a command ({@code StateGrowth}). The state
 * machine does not know it: every entry of the log means the same to managers of all versions, and
 * a state that is past its limit opens like any other.
 *
 * @param remedy how to raise this limit
 */
public record StateLimit(long bytes, String remedy) {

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
      if (node.manager() && Heap.capacity(heap(node.description())) < lowest.bytes) {
        lowest = ofManager(node.description());
      }
    }
    return lowest;
  }

  /** The limit that a node imposes as a manager. */
  public static StateLimit ofManager(Nodes.NodeDescription node) {
    return new StateLimit(
        Heap.capacity(heap(node)),
        "give manager %s more memory or a larger heap (-Xmx in MESHD_OPTS)"
            .formatted(node.hostname()));
  }

  /** The heap that a node announces; {@link Long#MAX_VALUE} if it is unknown. */
  public static long heap(Nodes.NodeDescription node) {
    Nodes.Engine engine = node.engine();
    Map<String, String> labels = engine == null ? null : engine.labels();
    String heap = labels == null ? null : labels.get(HEAP_LABEL);
    return heap != null && NUMBER.matcher(heap).matches() ? Long.parseLong(heap) : Long.MAX_VALUE;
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
