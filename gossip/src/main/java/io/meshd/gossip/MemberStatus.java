package io.meshd.gossip;

import io.meshd.gossip.membership.GossipPeer;
import io.meshd.gossip.wire.Address;
import io.meshd.gossip.wire.PushPull.Liveness;
import java.util.Map;

/**
 * A member as this node sees it.
 *
 * @param tags published by the member
 * @param state SUSPECT counts as living
 * @param incarnation raised by the member each time it refutes a suspicion, from 1
 */
public record MemberStatus(
    String name, Address address, Map<String, String> tags, Liveness state, long incarnation) {
  static MemberStatus of(GossipPeer peer) {
    return new MemberStatus(
        peer.name(), peer.address(), Map.copyOf(peer.tags()), peer.state(), peer.incarnation());
  }
}
