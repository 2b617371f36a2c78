package io.meshd.daemon.network.floating;

import java.util.Set;

/**
 * Which nodes this node reaches.
 *
 * @param lost IDs of the nodes that fail in gossip or on the VXLAN port
 * @param nodes the size of the cluster
 */
record Contact(Set<String> lost, int nodes) {

  /** Whether half of the cluster is lost. That is so on at least one side of every partition. */
  boolean cutOff() {
    return !lost.isEmpty() && 2 * lost.size() >= nodes;
  }
}
