package io.meshd.daemon.observe.doctor;

import io.meshd.api.FindingCode;
import io.meshd.daemon.cluster.history.HistoryConflict;

/** Reports a second history of the cluster: a split, or managers that this node does not follow. */
final class HistoryCheck implements Check {
  @Override
  public void run(CheckContext context, Notes notes) {
    HistoryConflict conflict = context.historyConflict();
    if (conflict != null) {
      notes.error(FindingCode.HISTORY_CONFLICT, conflict.text(), conflict.fix());
    }
  }
}
