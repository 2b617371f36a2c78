package io.meshd.daemon.network.peers;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.daemon.state.TestCluster;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class DisconnectedNodesTest {
  private static final long LIMIT = DisconnectedNodes.LIMIT.toNanos();

  private final TestCluster cluster = TestCluster.of(2);
  private final DisconnectedNodes nodes = new DisconnectedNodes();

  @Test
  void eachRestartGetsItsWholeTime() {
    cluster.status(2, NodeState.DISCONNECTED);
    assertEquals(Set.of(), nodes.overdue(cluster.state(), 0));
    assertEquals(Set.of(), nodes.overdue(cluster.state(), LIMIT - 1));
    assertEquals(Optional.of(Duration.ofNanos(1)), nodes.untilNext(LIMIT - 1));
    assertEquals(Set.of("n2"), nodes.overdue(cluster.state(), LIMIT));
    assertEquals(Optional.empty(), nodes.untilNext(LIMIT));

    cluster.status(2, NodeState.READY);
    cluster.status(2, NodeState.DISCONNECTED);
    assertEquals(Set.of(), nodes.overdue(cluster.state(), 2 * LIMIT));
  }
}
