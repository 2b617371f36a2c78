package io.meshd.daemon.state.machine;

import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.NodeCondition;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.Times;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Marks workers as {@link NodeRecord#abandoned}, and takes their addresses when a network has no
 * others. A node that returns with an old state does not disturb an address's new owner, because
 * switches accept each address only from its owner's node.
 */
final class AbandonedNodes {
  static final Comparator<NodeRecord> LONGEST_GONE =
      Comparator.comparing(NodeRecord::updatedAt).thenComparing(NodeRecord::id);

  private static final Duration PATIENCE = Duration.ofDays(1);

  private AbandonedNodes() {}

  /** Marks the nodes whose time has passed; returns whether there were any. */
  static boolean mark(Draft draft) {
    boolean any = false;
    for (NodeRecord node : draft.nodes.values()) {
      if (node.abandonedAt() == null && node.gone() && !node.manager() && isDue(draft, node)) {
        NodeRecord.Edit edit = node.new Edit();
        edit.abandonedAt = draft.at();
        draft.nodes = draft.nodes.plus(node.id(), edit.build());
        any = true;
      }
    }
    return any;
  }

  private static boolean isDue(Draft draft, NodeRecord node) {
    Instant now = Times.parse(draft.at(), Instant.EPOCH);
    return node.is(NodeCondition.LEFT)
        || Times.parse(node.updatedAt(), now).isBefore(now.minus(PATIENCE));
  }

  /**
   * Frees the addresses that one abandoned node, its tasks and its endpoints have on a network;
   * false if no such node has any.
   */
  static boolean release(Draft draft, String networkId) {
    List<NodeAddress> own = draft.groups.nodesOn(draft, networkId);
    List<TaskRecord> tasks = draft.groups.tasksOn(draft, networkId);
    List<EndpointRecord> endpoints = draft.groups.endpointsOn(draft, networkId);
    String nodeId =
        Stream.of(
                own.stream().map(NodeAddress::nodeId),
                tasks.stream().map(TaskRecord::nodeId),
                endpoints.stream().map(EndpointRecord::nodeId))
            .flatMap(ids -> ids)
            .flatMap(id -> Stream.ofNullable(draft.nodes.get(id)))
            .filter(NodeRecord::abandoned)
            .min(LONGEST_GONE)
            .map(NodeRecord::id)
            .orElse(null);
    if (nodeId == null) {
      return false;
    }
    draft.nodeAddresses = draft.nodeAddresses.minus(NodeAddress.key(networkId, nodeId));
    tasks.stream()
        .filter(task -> task.nodeId().equals(nodeId))
        .forEach(task -> TaskTransitions.disconnect(draft, task.id()));
    endpoints.stream()
        .filter(endpoint -> endpoint.nodeId().equals(nodeId))
        .forEach(endpoint -> draft.endpoints = draft.endpoints.minus(endpoint.id()));
    return true;
  }

  static boolean has(Draft draft, String nodeId) {
    NodeRecord node = draft.nodes.get(nodeId);
    return node != null && node.abandoned();
  }
}
