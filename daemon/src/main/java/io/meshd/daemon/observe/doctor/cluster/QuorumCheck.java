package io.meshd.daemon.observe.doctor.cluster;

import io.meshd.api.FindingCode;
import io.meshd.daemon.cluster.control.ClusterClient;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Clocks;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** Notes a cluster with two managers, and reports a lost quorum unless the leader is asking. */
public record QuorumCheck(ExaminedNode here, Clocks clocks, BooleanSupplier leaderless)
    implements Check {
  /** An ordinary election ends in this time. */
  private static final Duration PATIENCE = Duration.ofSeconds(3);

  /** For the managers' second responses; with the patience, it is within a check's limit. */
  private static final Duration LIMIT = Duration.ofSeconds(5);

  @Override
  public void run(Notes notes) throws InterruptedException {
    if (!isWorker()) {
      noteTwoManagers(here.state(), notes);
    }
    if (here.alone() && isLeaderless()) {
      reportNoLeader(isWorker(), notes);
    }
  }

  public static void noteTwoManagers(ClusterState state, Notes notes) {
    if (state.nodes().values().stream().filter(NodeRecord::manager).count() == 2) {
      notes.note(
          FindingCode.TWO_MANAGERS,
          "the swarm has two managers, and loses its quorum if either fails",
          "promote a third node (`meshctl node promote NODE`), or demote one of the two");
    }
  }

  public static void reportNoLeader(boolean worker, Notes notes) {
    notes.error(
        FindingCode.NO_LEADER,
        worker
            ? "no manager responds that knows a leader: the swarm has lost its quorum, or this node cannot reach it"
            : "this manager knows no leader: the swarm has lost its quorum, or this manager cannot take part in it",
        "more than half of the managers must be running, unlocked, able to write to their disks,"
            + " and connected; run `meshctl doctor --local` on each"
            + (worker
                ? ""
                : "; only if half of them or more are lost for good, run `meshctl swarm init --force-new-cluster` on one that is left"));
  }

  /** Blocks for some seconds if it is true. */
  boolean isLeaderless() throws InterruptedException {
    long began = System.nanoTime();
    if (knowsLeader(0, PATIENCE)) {
      return false;
    }
    Thread.sleep(PATIENCE.minusNanos(System.nanoTime() - began));
    return !knowsLeader(1, LIMIT); // with padding, the first responses are not reused
  }

  /** A worker asks the managers. */
  private boolean knowsLeader(int padding, Duration limit) throws InterruptedException {
    if (!isWorker()) {
      return !leaderless.getAsBoolean();
    }
    return NodeRequests.ask(
            managers(),
            here.links().extend(limit, ClusterClient.REQUEST_TRIPS),
            node -> clocks.ask(node, padding))
        .stream()
        .flatMap(answer -> Stream.ofNullable(answer.answer()))
        .anyMatch(time -> !time.leaderless());
  }

  private boolean isWorker() {
    NodeRecord self = here.self();
    return self != null && !self.manager();
  }

  private List<NodeRecord> managers() {
    return here.state().nodes().values().stream().filter(NodeRecord::manager).toList();
  }
}
