package io.meshd.daemon.network.peers;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Times how long the state has shown each node as disconnected. Only a leader ends that status, and
 * there may be none. Times are those of {@link System#nanoTime}. Not thread-safe.
 */
final class DisconnectedNodes {
  /** As long as a leader waits for a node's next daemon. */
  static final Duration LIMIT = Duration.ofSeconds(30);

  private Map<Pause, Long> deadlines = Map.of();

  /** {@code version}: of the node's record, which tells one restart from the next. */
  private record Pause(String nodeId, long version) {}

  /** Returns the IDs of the nodes whose time is over. */
  Set<String> overdue(ClusterState state, long now) {
    Map<Pause, Long> next = new HashMap<>();
    for (NodeRecord node : state.nodes().values()) {
      if (node.status() == NodeRecord.NodeState.DISCONNECTED) {
        Pause pause = new Pause(node.id(), node.version());
        next.put(pause, deadlines.getOrDefault(pause, now + LIMIT.toNanos()));
      }
    }
    deadlines = next;
    return next.entrySet().stream()
        .filter(each -> now - each.getValue() >= 0)
        .map(each -> each.getKey().nodeId)
        .collect(Collectors.toSet());
  }

  /** The time until another node of the last state is overdue. */
  Optional<Duration> untilNext(long now) {
    return deadlines.values().stream()
        .map(deadline -> Duration.ofNanos(deadline - now))
        .filter(Duration::isPositive)
        .min(Comparator.naturalOrder());
  }
}
