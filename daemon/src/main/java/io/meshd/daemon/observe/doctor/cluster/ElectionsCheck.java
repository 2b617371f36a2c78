package io.meshd.daemon.observe.doctor.cluster;

import io.meshd.api.FindingCode;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.raft.Strain;
import java.time.Duration;

/** Reports that the leader keeps changing, and whether this manager's disk or CPU is the cause. */
public record ElectionsCheck(Strain strain) implements Check {
  /** More than a manager sees when the others are restarted in turn. */
  private static final int MANY = 5;

  private static final Duration SLOW = Duration.ofSeconds(1);

  @Override
  public void run(Notes notes) {
    if (strain.elections() < MANY) {
      return;
    }
    String text =
        "the managers have held %d elections in the last %d minutes"
            .formatted(strain.elections(), Strain.WINDOW.toMinutes());
    // A pause during a sync looks like a slow disk.
    if (strain.longestSync().minus(strain.pause()).compareTo(SLOW) >= 0) {
      notes.warning(
          FindingCode.LEADER_UNSTABLE,
          "%s, and this one's disk took up to %d ms for an fsync"
              .formatted(text, strain.longestSync().toMillis()),
          "move its data directory to a faster disk, or raise the volume's IOPS limit");
    } else if (strain.pause().compareTo(SLOW) >= 0) {
      notes.warning(
          FindingCode.LEADER_UNSTABLE,
          "%s, and this one got no CPU time for up to %d ms"
              .formatted(text, strain.pause().toMillis()),
          "check its CPU limit, steal time and swap (`vmstat 1`), or drain it");
    } else {
      notes.note(
          FindingCode.LEADER_UNSTABLE,
          text + "; this one's disk and CPU were not slow",
          "see the other managers' findings, and check the network between them");
    }
  }
}
