package io.meshd.daemon.network.peers;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.RoundTrip;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The round trips to the other nodes, as the data plane measures them. Waits for nothing. */
public final class NodeRoundTrips {
  private volatile Function<IpAddress, RoundTrip> measured = _ -> RoundTrip.NONE;

  /** VTEPs by node ID and by control address. */
  private volatile Map<String, String> vteps = Map.of();

  /** Sets the source of the round trip to a VTEP. */
  public void measureBy(Function<IpAddress, RoundTrip> source) {
    measured = source;
  }

  void use(Collection<NodeRecord> nodes) {
    Map<String, String> all = new HashMap<>();
    for (NodeRecord node : nodes) {
      all.put(node.id(), node.vtep());
      all.put(node.controlAddress(), node.vtep());
    }
    vteps = all;
  }

  /** {@code node}: its ID, or its control address. */
  public RoundTrip to(String node) {
    String vtep = vteps.get(node);
    return vtep == null ? RoundTrip.NONE : measured.apply(IpAddress.parse(vtep));
  }

  /** The round trip to the node of a task or an endpoint. */
  public RoundTrip toBackend(@Nullable ClusterState state, String id) {
    return state == null ? RoundTrip.NONE : to(state.nodeIdOf(id));
  }
}
