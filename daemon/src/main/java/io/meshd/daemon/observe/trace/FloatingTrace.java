package io.meshd.daemon.observe.trace;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.FloatingIps;
import io.meshd.daemon.state.NodeRecord;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * The first step of a trace to a floating IPv4 address. The state does not name the holder, but
 * every node has the address's listeners, so any node can stand in for it.
 */
final class FloatingTrace {
  private FloatingTrace() {}

  /** Adds a hop and returns the node to continue on; null if the address is not a floating one. */
  static @Nullable NodeRecord enter(TraceRun run, ClusterState state, String address) {
    boolean floating =
        !address.contains(":")
            && state.services().values().stream()
                .flatMap(service -> service.ports().stream())
                .anyMatch(port -> FloatingIps.of(port).contains(address));
    NodeRecord node =
        state.nodes().values().stream()
            .filter(NodeRecord::up)
            .min(Comparator.comparing(NodeRecord::hostname))
            .orElse(null);
    if (!floating || node == null) {
      return null;
    }
    run.hop(
        node.id(),
        "listener",
        "%s is a floating address, traced as if %s held it; `meshctl doctor --all` names the holder"
            .formatted(address, node.hostname()));
    return node;
  }
}
