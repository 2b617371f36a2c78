package io.meshd.daemon.network.peers;

import io.meshd.daemon.state.Assignment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.gossip.wire.Bytes;
import java.util.List;
import java.util.Map;
import java.util.Set;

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
    return view(state).live();
  }

  public PeerView view(ClusterState state) {
    return own.view(state, state, table.facts());
  }

  /** Receives the end of another node's endpoint. */
  public void withdraw(String owner, String network, String id) {
    table.record(network, owner, PresenceCodec.BACKEND + id, null);
    table.record(network, owner, PresenceCodec.ENDPOINT + id, null);
  }

  public void resume(ClusterState part, List<Assignment> assignments, Set<String> withdrawn) {
    own.resume(part, assignments, withdrawn);
  }

  /** The number of assignments that were refused. */
  public long rejected() {
    return own.rejectedAssignments();
  }

  public void setFollowsLeader(boolean now) {
    own.setFollowsLeader(now);
  }
}
