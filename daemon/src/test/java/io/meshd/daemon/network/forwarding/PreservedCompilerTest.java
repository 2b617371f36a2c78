package io.meshd.daemon.network.forwarding;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.daemon.network.ingress.PreservationConfig;
import io.meshd.daemon.network.ingress.StandInAddress;
import io.meshd.daemon.state.TestCluster;
import java.util.List;
import org.junit.jupiter.api.Test;

class PreservedCompilerTest {
  private final TestCluster cluster = TestCluster.of(3);

  private PreservationConfig config() {
    return PreservedCompiler.config(cluster.state(), "n2", List.of());
  }

  @Test
  void nodeUsesItsStandIn() {
    assertEquals(StandInAddress.ofNode(1), config().standIn());
  }
}
