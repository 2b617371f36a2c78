package io.meshd.daemon.network.peers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.network.peers.PeerFacts.Life;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.TestCluster;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class OverruledNodesTest {
  private static final PeerFacts N2_DEAD = new PeerFacts(Map.of("n2", Life.GONE), Map.of());

  private final ClusterState state = TestCluster.of(3).state();
  private final OverruledNodes overruled = new OverruledNodes();

  @Test
  void nodeStaysOverruledWithoutLeader() {
    assertEquals(Map.of(), withLeader(N2_DEAD));
    assertEquals(Map.of(), withoutLeader(N2_DEAD));
    assertFalse(overruled.isEmpty());
  }

  @Test
  void nodeThatDiesWithoutLeaderIsDead() {
    assertEquals(Map.of(), withLeader(N2_DEAD));
    PeerFacts bothDead = new PeerFacts(Map.of("n2", Life.GONE, "n3", Life.GONE), Map.of());
    assertEquals(Map.of("n3", Life.GONE), withoutLeader(bothDead));
  }

  @Test
  void overruledNodeIsDeadOnceItsPathIsSilent() {
    assertEquals(Map.of(), withLeader(N2_DEAD));
    assertEquals(N2_DEAD.nodes(), withoutLeader(N2_DEAD.with(Set.of(), Set.of("n2"))));
    assertTrue(overruled.isEmpty());
  }

  @Test
  void gossipCountsAgainOnceItHasHeardTheNode() {
    assertEquals(Map.of(), withLeader(N2_DEAD));
    PeerFacts alive = new PeerFacts(Map.of("n2", Life.ALIVE), Map.of());
    assertEquals(alive.nodes(), withoutLeader(alive));
    assertEquals(N2_DEAD.nodes(), withoutLeader(N2_DEAD));
  }

  private Map<String, Life> withLeader(PeerFacts facts) {
    return overruled.correct(facts, state, true).nodes();
  }

  private Map<String, Life> withoutLeader(PeerFacts facts) {
    return overruled.correct(facts, state, false).nodes();
  }
}
