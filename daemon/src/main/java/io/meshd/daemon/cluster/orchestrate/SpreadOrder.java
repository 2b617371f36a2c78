package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.Services;
import io.meshd.daemon.state.NodeLabels;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.SpreadPreferences;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Orders nodes by a service's placement preferences, as swarmkit does
 * (manager/scheduler/nodeset.go, scheduler.go). The first preference divides all nodes into
 * branches, one for each value of its label; nodes without the label are a branch too. Each further
 * preference divides every branch. The next task goes into the branch with the fewest tasks of the
 * service, so that branches differ by one at most, as long as they have suitable nodes.
 */
final class SpreadOrder {
  private final List<String> labels;
  private final Map<List<String>, Integer> tasksByBranch = new HashMap<>();

  /**
   * @param nodes all nodes, suitable or not
   * @param tasks counts the service's tasks on a node
   */
  SpreadOrder(
      Services.@Nullable Placement placement,
      List<NodeRecord> nodes,
      ToIntFunction<NodeRecord> tasks) {
    // Preferences for anything else have no effect, as in Swarm.
    labels = SpreadPreferences.of(placement).stream().filter(NodeLabels::isLabel).toList();
    for (int depth = 1; depth <= labels.size(); depth++) {
      for (NodeRecord node : nodes) {
        tasksByBranch.merge(branch(node, depth), tasks.applyAsInt(node), Integer::sum);
      }
    }
  }

  /** The node's values of the first labels. */
  private List<String> branch(NodeRecord node, int depth) {
    return labels.stream().limit(depth).map(label -> NodeLabels.value(label, node)).toList();
  }

  /** Puts nodes of the emptiest branches first; nodes of one branch are equal. */
  Comparator<NodeRecord> comparator() {
    Comparator<NodeRecord> order = (_, _) -> 0;
    for (int depth = 1; depth <= labels.size(); depth++) {
      int here = depth;
      order = order.thenComparingInt(node -> tasksByBranch.getOrDefault(branch(node, here), 0));
    }
    return order;
  }
}
