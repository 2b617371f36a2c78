package io.meshd.daemon.network.forwarding;

import io.meshd.daemon.network.ingress.IngressPort;
import io.meshd.daemon.state.ClusterState;
import java.util.List;

/** What a node compiles from a state, for tests of other packages. */
public final class TestForwarding {
  private TestForwarding() {}

  public static List<IngressPort> ports(ClusterState state, String nodeId) {
    return IngressCompiler.compile(state, nodeId, List.of());
  }
}
