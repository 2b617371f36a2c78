package io.meshd.daemon.observe.doctor.cluster;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.FindingCode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.SupersededUse;
import java.util.List;

/** Names the services that still have a superseded version of a secret or config. */
public final class PayloadFindings {
  private PayloadFindings() {}

  /** {@code leader}: its hostname. */
  public static List<Finding> of(String leader, ClusterState state) {
    Notes notes = new Notes(leader, "services");
    for (SupersededUse use : SupersededUse.in(state)) {
      String noun = use.payload().kind().noun();
      notes
          .about(use.service())
          .note(
              FindingCode.SUPERSEDED_VERSION,
              "service %s uses a superseded version of %s %s"
                  .formatted(use.service().name(), noun, use.payload().name()),
              "unless you have rolled it back, deploy its stack again, or update it with both --%s-rm and --%s-add"
                  .formatted(noun, noun));
    }
    return notes.findings();
  }
}
