package io.meshd.daemon.observe.doctor.cluster;

import io.meshd.api.FindingCode;
import io.meshd.daemon.cluster.history.HistoryConflict;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import org.jspecify.annotations.Nullable;

/** Reports a second history of the cluster: a split, or managers that this node does not follow. */
public record HistoryCheck(@Nullable HistoryConflict conflict) implements Check {
  @Override
  public void run(Notes notes) {
    if (conflict != null) {
      notes.error(FindingCode.HISTORY_CONFLICT, conflict.text(), conflict.fix());
    }
  }
}
