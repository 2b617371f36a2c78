package io.meshd.daemon.peers;

import io.meshd.daemon.state.ClusterState;
import io.meshd.gossip.wire.Bytes;
import java.util.Map;

/** A node's view of the others by gossip, whose records come at once. */
public final class SimulatedPeers {
  private final PeerTable table;
  private final LocalStateView own;

  public SimulatedPeers(String self) {
    this.table = new PeerTable(self, () -> {}, () -> {}, PeerTable.STALL_LIMIT);
    this.own = new LocalStateView(self);
  }

  /** Receives another node's complete list of endpoints on a network. */
  public void hearAll(String owner, String network, Map<String, Presence> announced) {
    announced.forEach((id, presence) -> hear(owner, network, id, presence));
    table.complete(network, owner);
  }

  /** Receives another node's endpoint. */
  public void hear(String owner, String network, String id, Presence presence) {
    table.record(network, owner, PresenceCodec.ENDPOINT + id, PresenceCodec.endpoint(presence));
    Bytes backend = PresenceCodec.backend(presence);
    if (backend != null) {
      table.record(network, owner, PresenceCodec.BACKEND + id, backend);
    }
  }

  /** The node's part of the state, corrected by what was heard. */
  public ClusterState own(ClusterState state) {
    return own.of(state, table.facts());
  }
}
