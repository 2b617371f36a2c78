package io.meshd.daemon.state.machine;

import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import java.util.BitSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Numbers the nodes from 0 up. A node derives its share of a common resource, such as ports, from
 * its number without asking the others. Unlike a position in a list, the number does not change
 * when another node leaves. It changes only to pass a slice on to a node that has none.
 */
final class NodeNumbers {
  private NodeNumbers() {}

  /**
   * Gives every node without a number the smallest free one, and a slice if it can; oldest first.
   */
  static void complete(Draft draft) {
    boolean passesSlices = draft.means(CommandFormat.GONE_NODES);
    List<NodeRecord> needy =
        draft.nodesByAge(node -> node.number() == null || (passesSlices && node.lacksSlice()));
    if (needy.isEmpty()) {
      return;
    }
    BitSet taken = new BitSet();
    for (NodeRecord node : draft.nodes.values()) {
      Optional.ofNullable(node.number()).ifPresent(taken::set);
      Optional.ofNullable(node.formerNumber()).ifPresent(taken::set);
    }
    Iterator<NodeRecord> donors =
        draft.nodes.values().stream()
            .filter(
                node ->
                    node.abandoned() && node.number() != null && node.number() < NodeRecord.SLICES)
            .sorted(AbandonedNodes.LONGEST_GONE)
            .iterator();
    for (NodeRecord node : needy) {
      int free = taken.nextClearBit(0);
      if (free >= NodeRecord.SLICES && donors.hasNext()) {
        NodeRecord donor = donors.next();
        renumber(draft, node, donor.number(), node.number());
        renumber(draft, donor, free, null);
        taken.set(free);
      } else if (free < NodeRecord.SLICES || node.number() == null) {
        renumber(draft, node, free, node.number());
        taken.set(free);
      }
    }
  }

  private static void renumber(
      Draft draft, NodeRecord node, @Nullable Integer number, @Nullable Integer former) {
    NodeRecord.Edit edit = node.new Edit();
    edit.version = draft.version();
    edit.number = number;
    edit.formerNumber = former;
    draft.nodes = draft.nodes.plus(node.id(), edit.build());
  }
}
