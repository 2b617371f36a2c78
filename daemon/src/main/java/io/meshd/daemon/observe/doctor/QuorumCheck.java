package io.meshd.daemon.observe.doctor;

import io.meshd.api.FindingCode;
import java.time.Duration;

/** Reports a manager without a leader. It is skipped if the leader asked for the examination. */
final class QuorumCheck implements Check {
  /** An ordinary election ends in this time. */
  private static final Duration PATIENCE = Duration.ofSeconds(3);

  @Override
  public void run(CheckContext context, Notes notes) throws InterruptedException {
    if (!context.alone() || !context.leaderless().getAsBoolean()) {
      return;
    }
    Thread.sleep(PATIENCE);
    if (context.leaderless().getAsBoolean()) {
      notes.error(
          FindingCode.NO_LEADER,
          "this manager knows no leader: the swarm has lost its quorum, or this manager cannot take part in it",
          "more than half of the managers must be running, unlocked, able to write to their disks,"
              + " and connected; run `meshctl doctor --local` on each");
    }
  }
}
