package io.meshd.daemon.node;

import io.meshd.daemon.node.role.ClusterRole;

/** The parts that a node has only while it is active in a cluster, in the order of their start. */
record ActiveNode(
    NodeForwarding forwarding,
    CurrentRole currentRole,
    NodeTasks tasks,
    FlowCacheChoice.Follower flowCache) {
  ClusterRole role() {
    return currentRole.get();
  }
}
