package io.meshd.daemon.network.forwarding;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.dataplane.IpAddress;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Tells which tasks and endpoints this node's frames do not reach. Pure. */
public final class CutOffTasks {
  private CutOffTasks() {}

  /**
   * Returns a test for their IDs. A node that restarts meshd is silent too, but its tasks go on.
   *
   * @param state null before the first one
   * @param silent the VTEPs that do not respond to the data plane's probes
   */
  public static Predicate<String> in(@Nullable ClusterState state, Set<IpAddress> silent) {
    if (state == null) {
      return _ -> false;
    }
    return id -> {
      NodeRecord node = state.nodes().get(state.nodeIdOf(id));
      return node != null
          && (node.lost()
              || (node.up() && !silent.isEmpty() && silent.contains(IpAddress.parse(node.vtep()))));
    };
  }
}
