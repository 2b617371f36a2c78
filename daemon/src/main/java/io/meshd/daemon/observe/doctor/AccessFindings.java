package io.meshd.daemon.observe.doctor;

import io.meshd.api.Access;
import io.meshd.api.Checkups.Finding;
import io.meshd.api.FindingCode;
import io.meshd.daemon.observe.access.AccessReport;
import io.meshd.daemon.state.ClusterState;
import java.util.List;

/** Repeats the flags of {@code meshctl service access}, and adds {@link ResolverFindings}. */
final class AccessFindings {
  private AccessFindings() {}

  /** {@code leader}: its hostname. */
  static List<Finding> of(String leader, ClusterState state) {
    Notes notes = new Notes(leader, "access");
    List<Access.Way> ways = AccessReport.of(state, state.services().values()).ways();
    for (Access.Way way : ways) {
      for (Access.Flag flag : way.flags()) {
        notes
            .about("service", way.service())
            .warning(
                FindingCode.ACCESS_BYPASS,
                "service " + way.service() + ": " + flag.text(),
                flag.fix());
      }
    }
    ResolverFindings.report(state, ways, notes);
    return notes.findings().stream().distinct().toList();
  }
}
