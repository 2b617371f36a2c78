package io.meshd.daemon.observe.doctor.cluster;

import io.meshd.api.FindingCode;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.check.NodeCapacity;
import io.meshd.daemon.state.format.StateLimit;
import io.meshd.daemon.state.format.StateSize;

/** Compares the size of the cluster's state with its limit. */
public record StateSizeCheck(ExaminedNode here) implements Check {
  private static final int CLOSE_PERCENT = 80;

  @Override
  public void run(Notes notes) {
    NodeRecord self = here.self();
    if (self == null || !self.manager() || here.locked()) {
      notes.ok("not checked: only unlocked managers have the full cluster state");
    } else {
      judge(here.state(), notes);
    }
  }

  static void judge(ClusterState state, Notes notes) {
    String excess = NodeCapacity.excess(state);
    if (excess != null) {
      notes.warning(
          FindingCode.TABLES_TOO_LARGE,
          "a node may run out of memory, and changes that add to its tables are refused",
          excess);
    }
    long size = StateSize.of(state);
    StateLimit limit = StateLimit.of(state);
    String text =
        "the cluster state uses %s of at most %s (secrets and configs %s, tasks %s)"
            .formatted(
                StateSize.text(size),
                StateSize.text(limit.bytes()),
                StateSize.text(StateSize.ofPayloads(state)),
                StateSize.text(StateSize.ofTasks(state)));
    if (size >= limit.bytes()) {
      notes.error(
          FindingCode.STATE_LIMIT, text + ": changes that add to it are refused", limit.advice());
    } else if (size > limit.bytes() / 100 * CLOSE_PERCENT) {
      notes.warning(
          FindingCode.STATE_LIMIT,
          text + ": at the limit, changes that add to it will be refused",
          limit.advice());
    } else {
      notes.ok(text);
    }
  }
}
