package io.meshd.daemon.state.machine;

import io.meshd.daemon.state.NodeRecord;
import java.util.BitSet;

/**
 * Numbers the nodes from 0 up. A node derives its share of a common resource, such as ports, from
 * its number without asking the others. Unlike a position in a list, the number does not change
 * when another node leaves.
 */
final class NodeNumbers {
  private NodeNumbers() {}

  /** Gives every node without a number the smallest free one, oldest node first. */
  static void complete(Draft draft) {
    if (draft.nodes.values().stream().allMatch(node -> node.number() != null)) {
      return;
    }
    BitSet taken = new BitSet();
    for (NodeRecord node : draft.nodes.values()) {
      if (node.number() != null) {
        taken.set(node.number());
      }
    }
    for (NodeRecord node : draft.nodesByAge()) {
      if (node.number() == null) {
        int free = taken.nextClearBit(0);
        taken.set(free);
        NodeRecord.Edit edit = node.new Edit();
        edit.version = draft.version();
        edit.number = free;
        draft.nodes = draft.nodes.plus(node.id(), edit.build());
      }
    }
  }
}
