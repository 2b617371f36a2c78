package io.meshd.daemon.network.peers;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What the nodes announced about themselves. Immutable.
 *
 * @param nodes by node ID; has no entry for nodes not heard of since this daemon started
 * @param announced endpoints by {@link Announcer#key} and by their IDs; has no entry until a node's
 *     complete list for a network is known
 * @param unattended IDs of nodes whose kernel carries frames without a daemon. What they do not
 *     announce is there all the same
 * @param recentlyDead IDs of nodes that gossip declared dead so recently that they may only be
 *     stalled
 * @param overdue IDs of nodes that have been disconnected for longer than a restart may take
 * @param unreachable IDs of nodes that do not respond to the probes of the data path
 */
public record PeerFacts(
    Map<String, Life> nodes,
    Map<String, Map<String, Presence>> announced,
    Set<String> unattended,
    Set<String> recentlyDead,
    Set<String> overdue,
    Set<String> unreachable) {

  public static final PeerFacts NONE = new PeerFacts(Map.of(), Map.of());

  /** Makes facts without unattended or recently dead nodes. */
  public PeerFacts(Map<String, Life> nodes, Map<String, Map<String, Presence>> announced) {
    this(nodes, announced, Set.of(), Set.of());
  }

  /** Makes the facts that gossip alone knows. */
  public PeerFacts(
      Map<String, Life> nodes,
      Map<String, Map<String, Presence>> announced,
      Set<String> unattended,
      Set<String> recentlyDead) {
    this(nodes, announced, unattended, recentlyDead, Set.of(), Set.of());
  }

  /** These facts with what this node has noticed apart from gossip. */
  public PeerFacts with(Set<String> overdueNodes, Set<String> unreachableNodes) {
    return new PeerFacts(
        nodes, announced, unattended, recentlyDead, overdueNodes, unreachableNodes);
  }

  /** Whether both say the same of all nodes, apart from their endpoints. */
  @SuppressWarnings("ReferenceEquality") // versions share unchanged maps
  boolean hasSameNodes(PeerFacts other) {
    return nodes == other.nodes
        && unattended.equals(other.unattended)
        && recentlyDead.equals(other.recentlyDead)
        && overdue.equals(other.overdue)
        && unreachable.equals(other.unreachable);
  }

  /** Gossip's verdict on a node. */
  public enum Life {
    ALIVE,
    /** The node does not answer. If it is alive, it refutes this within seconds. */
    SUSPECTED,
    /** The node is dead or left. Its endpoints are remembered in case it returns, but not used. */
    GONE
  }

  /** Identifies a node's announcements on a network. */
  public record Announcer(String node, String network) {
    public String key() {
      return node + " " + network;
    }
  }

  /** These facts without gossip's verdict on some nodes, and without their announcements. */
  PeerFacts without(Set<String> nodeIds) {
    Map<String, Life> others = new HashMap<>(nodes);
    others.keySet().removeAll(nodeIds);
    Map<String, Map<String, Presence>> heard = new HashMap<>(announced);
    heard.keySet().removeIf(key -> !others.containsKey(key.substring(0, key.indexOf(' '))));
    return new PeerFacts(others, heard, unattended, recentlyDead, overdue, unreachable);
  }

  /** All endpoints of a node on a network; null while the list is incomplete. */
  @Nullable Map<String, Presence> announced(String nodeId, String networkId) {
    return announced.get(new Announcer(nodeId, networkId).key());
  }
}
