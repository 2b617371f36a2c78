package io.meshd.daemon.network.forwarding;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.meshd.daemon.network.ingress.PreservationConfig;
import io.meshd.daemon.network.ingress.StandInAddress;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TestCluster;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PreservedCompilerTest {
  private final TestCluster cluster = TestCluster.of(3);

  private PreservationConfig config() {
    return PreservedCompiler.config(cluster.state(), "n2", List.of());
  }

  @Test
  void nodeUsesItsStandInOnlyIfAllLiveNodesKnowIt() {
    assertEquals(StandInAddress.ofNode(1), config().standIn());
    cluster.describe("n3", Map.of("meshd.log-format", "11"));
    assertNull(config().standIn());
    cluster.status(3, NodeRecord.NodeState.DOWN);
    assertEquals(StandInAddress.ofNode(1), config().standIn());
  }
}
