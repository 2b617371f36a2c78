package io.meshd.daemon.network.forwarding;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord.NodeState;
import java.util.concurrent.TimeUnit;

/** Nodes that run but are cut off from the managers, and so keep their old published ports. */
public final class UninformedNodes {
  /**
   * Time in which every node learns that a port has changed, or the managers notice that it is cut
   * off. That takes them three heartbeat periods, 15 seconds by default.
   */
  public static final long NOTICE_NANOS = TimeUnit.SECONDS.toNanos(25);

  private UninformedNodes() {}

  /** Whether gossip hears a node that the managers do not. */
  public static boolean exist(ClusterState fromManagers, ClusterState live) {
    return live.presentNodes().stream()
        .filter(heard -> heard.status() != NodeState.DOWN)
        .map(heard -> fromManagers.nodes().get(heard.id()))
        .anyMatch(node -> node != null && node.status() != NodeState.READY);
  }
}
