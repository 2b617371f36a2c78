package io.meshd.daemon.observe.doctor.access;

import io.meshd.api.Access;
import io.meshd.api.Checkups.Finding;
import io.meshd.api.FindingCode;
import io.meshd.daemon.observe.access.AccessReport;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.ClusterState;
import java.util.List;

/** Repeats the flags of {@code meshctl service access}, and adds {@link ResolverFindings}. */
public final class AccessFindings {
  private AccessFindings() {}

  /** {@code leader}: its hostname. */
  public static List<Finding> of(String leader, ClusterState state) {
    Notes notes = new Notes(leader, "access");
    Access.Report access = AccessReport.of(state, state.services().values());
    if (access.egress() != null) {
      access.egress().forEach(one -> report(one.service(), one.flags(), notes));
    }
    List<Access.Way> ways = access.ways();
    ways.forEach(way -> report(way.service(), way.flags(), notes));
    ResolverFindings.report(state, ways, notes);
    return notes.findings().stream().distinct().toList();
  }

  static void report(String service, List<Access.Flag> flags, Notes notes) {
    for (Access.Flag flag : flags) {
      notes
          .about("service", service)
          .warning(
              FindingCode.ACCESS_BYPASS, "service " + service + ": " + flag.text(), flag.fix());
    }
  }
}
