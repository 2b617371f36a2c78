package io.meshd.daemon.node.role;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.NodeRole;
import io.meshd.daemon.security.CertifiedNode;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.TestCluster;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/** The state has the manager n1 and the worker n2, and lacks n3. */
class StaleStateTest {
  private static final Instant CHANGED = Instant.parse(TestCluster.AT);
  private static final Instant NOW = CHANGED.plusSeconds(3600);

  private final ClusterState state = TestCluster.of(2).state();

  private static CertifiedNode manager(String id, long secondsAfterChange) {
    return new CertifiedNode(
        id, NodeRole.MANAGER, "cluster", CHANGED.plusSeconds(secondsAfterChange));
  }

  @Test
  void refusesManagerThatItKnowsAsDemotedOrRemoved() {
    assertTrue(StaleState.mayBeManager(state, manager("n1", -2), NOW));
    assertFalse(StaleState.mayBeManager(state, manager("n2", -2), NOW));
    assertFalse(StaleState.mayBeManager(state, manager("n3", -2), NOW));
  }

  @Test
  void admitsManagerThatWasPromotedOrHasJoinedSince() {
    assertTrue(StaleState.mayBeManager(state, manager("n2", 0), NOW));
    assertTrue(StaleState.mayBeManager(state, manager("n3", 60), NOW));
    assertTrue(StaleState.mayBeManager(ClusterState.empty(), manager("n3", -2), NOW));
  }

  @Test
  void changeFromClockThatWasAheadKeepsNobodyOut() {
    assertTrue(StaleState.mayBeManager(state, manager("n3", -60), CHANGED.minusSeconds(30)));
  }
}
