package io.meshd.daemon.network.dns;

import io.meshd.daemon.state.ClusterState;
import java.util.List;

/** Compiles DNS names for tests of other packages. */
public final class TestZones {
  private TestZones() {}

  /** All that a node keeps of its zones. */
  public static Object compile(ClusterState state, String nodeId) {
    CompiledZones zones = new CompiledZones(nodeId);
    return List.of(zones, ZoneCompiler.compile(state, nodeId, zones));
  }
}
