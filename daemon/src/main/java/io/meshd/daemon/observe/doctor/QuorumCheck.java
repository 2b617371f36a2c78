package io.meshd.daemon.observe.doctor;

import io.meshd.api.FindingCode;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.state.NodeRecord;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** Reports a lost quorum. It is skipped if the leader asked for the examination. */
final class QuorumCheck implements Check {
  /** An ordinary election ends in this time. */
  private static final Duration PATIENCE = Duration.ofSeconds(3);

  /** For the managers' second responses; with the patience, it is within a check's limit. */
  private static final Duration LIMIT = Duration.ofSeconds(5);

  @Override
  public void run(CheckContext context, Notes notes) throws InterruptedException {
    if (!context.alone() || !isLeaderless(context)) {
      return;
    }
    notes.error(
        FindingCode.NO_LEADER,
        isWorker(context)
            ? "no manager responds that knows a leader: the swarm has lost its quorum, or this node cannot reach it"
            : "this manager knows no leader: the swarm has lost its quorum, or this manager cannot take part in it",
        "more than half of the managers must be running, unlocked, able to write to their disks,"
            + " and connected; run `meshctl doctor --local` on each");
  }

  /** Blocks for some seconds if it is true. */
  static boolean isLeaderless(CheckContext context) throws InterruptedException {
    long began = System.nanoTime();
    if (knowsLeader(context, 0, PATIENCE)) {
      return false;
    }
    Thread.sleep(PATIENCE.minusNanos(System.nanoTime() - began));
    return !knowsLeader(context, 1, LIMIT); // with padding, the first responses are not reused
  }

  /** A worker asks the managers. One with 0.4 does not say, and is assumed to know a leader. */
  private static boolean knowsLeader(CheckContext context, int padding, Duration limit)
      throws InterruptedException {
    if (!isWorker(context)) {
      return !context.leaderless().getAsBoolean();
    }
    List<NodeRecord> managers =
        context.state().nodes().values().stream().filter(NodeRecord::manager).toList();
    return NodeRequests.ask(managers, limit, node -> context.clocks().ask(node, padding)).stream()
        .flatMap(answer -> Stream.ofNullable(answer.answer()))
        .anyMatch(time -> !time.leaderless());
  }

  private static boolean isWorker(CheckContext context) {
    NodeRecord self = context.self();
    return self != null && !self.manager();
  }
}
