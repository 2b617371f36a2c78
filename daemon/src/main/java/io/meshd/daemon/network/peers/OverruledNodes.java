package io.meshd.daemon.network.peers;

import io.meshd.daemon.network.peers.PeerFacts.Life;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The nodes that are dead in gossip, but that the leader still hears. It notices a real death
 * sooner than gossip does, so it is this node whose gossip is blocked, and the state has to count.
 *
 * <p>They stay overruled when this node loses the leader, or every election would stop its traffic.
 * The state may then be old, so a node that is also unreachable on the data path counts as dead.
 */
final class OverruledNodes {
  private volatile Set<String> ids = Set.of();

  /** Returns the facts without these nodes. Call it from one thread. */
  PeerFacts correct(PeerFacts facts, ClusterState state, boolean followsLeader) {
    Set<String> before = ids;
    if (!facts.nodes().containsValue(Life.GONE)) {
      ids = Set.of();
      return facts;
    }
    ids =
        state.nodes().values().stream()
            .filter(NodeRecord::up)
            .map(NodeRecord::id)
            .filter(id -> facts.nodes().get(id) == Life.GONE && !facts.unreachable().contains(id))
            .filter(id -> followsLeader || before.contains(id))
            .collect(Collectors.toUnmodifiableSet());
    return isEmpty() ? facts : facts.without(ids);
  }

  boolean isEmpty() {
    return ids.isEmpty();
  }
}
