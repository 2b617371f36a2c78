package io.meshd.testcluster.matrix;

import static io.meshd.testcluster.matrix.Diagnosis.ofNetwork;
import static io.meshd.testcluster.matrix.Diagnosis.ofNode;
import static io.meshd.testcluster.matrix.Effect.CONNECTIONS_END;
import static io.meshd.testcluster.matrix.Effect.CONNECTIONS_WAIT;
import static io.meshd.testcluster.matrix.Effect.FLOATING_ADDRESS_FAILS;
import static io.meshd.testcluster.matrix.Effect.HEALTH_CHECK_MISLEADS;
import static io.meshd.testcluster.matrix.Effect.OWN_CLIENTS_FAIL;
import static io.meshd.testcluster.matrix.Effect.OWN_CLIENTS_WAIT;
import static io.meshd.testcluster.matrix.Effect.OWN_TASK_NAMES_FAIL;
import static io.meshd.testcluster.matrix.Effect.SHARED_SERVICE_FAILS;
import static io.meshd.testcluster.matrix.Effect.TASKS_REPLACED;
import static io.meshd.testcluster.matrix.NodeFault.blocked;
import static io.meshd.testcluster.matrix.NodeFault.blockedInbound;
import static io.meshd.testcluster.matrix.NodeFault.blockedOutbound;
import static io.meshd.testcluster.matrix.NodeFault.clock;
import static io.meshd.testcluster.matrix.NodeFault.corrupt;
import static io.meshd.testcluster.matrix.NodeFault.cutFromAllNodes;
import static io.meshd.testcluster.matrix.NodeFault.cutFromLeader;
import static io.meshd.testcluster.matrix.NodeFault.disk;
import static io.meshd.testcluster.matrix.NodeFault.engineHung;
import static io.meshd.testcluster.matrix.NodeFault.firewallRestarted;
import static io.meshd.testcluster.matrix.NodeFault.frozen;
import static io.meshd.testcluster.matrix.NodeFault.killed;
import static io.meshd.testcluster.matrix.NodeFault.link;
import static io.meshd.testcluster.matrix.NodeFault.locked;
import static io.meshd.testcluster.matrix.NodeFault.logBlocked;
import static io.meshd.testcluster.matrix.NodeFault.loss;
import static io.meshd.testcluster.matrix.NodeFault.managersKilled;
import static io.meshd.testcluster.matrix.NodeFault.processLimit;
import static io.meshd.testcluster.matrix.NodeFault.restarted;
import static io.meshd.testcluster.matrix.NodeFault.sourcePortsLost;
import static io.meshd.testcluster.matrix.Row.Excuse.atFirst;
import static io.meshd.testcluster.matrix.Row.Excuse.untilHealed;
import static io.meshd.testcluster.matrix.Row.Role.EBPF_WORKER;
import static io.meshd.testcluster.matrix.Row.Role.FOLLOWER;
import static io.meshd.testcluster.matrix.Row.Role.LEADER;
import static io.meshd.testcluster.matrix.Row.Role.WORKER;

import io.meshd.testcluster.matrix.FloatingRun.Outcome;
import io.meshd.testcluster.matrix.MatrixCluster.Equipment;
import io.meshd.testcluster.matrix.Row.Excuse;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The rows of the failure matrix. A row without exceptions allows no failed request, no broken
 * connection and no replaced task on any node. The table in docs/reference/FAILURES.md says the
 * same.
 */
final class FailureTable {
  /** Beyond the 15 s after which a silent node is Down. */
  private static final int PAST_DOWN = 22;

  /**
   * Beyond the 30 s that nodes have to find a leader, and that gossip keeps a dead node's flows.
   */
  private static final int PAST_GRACE = 38;

  /** Beyond the 90 s that a leader waits when it loses all other nodes together. */
  private static final int PAST_ISOLATION = 100;

  private static final Excuse CANNOT_FORWARD =
      untilHealed(
          "the node has no daemon that forwards, or no path to the tasks",
          OWN_CLIENTS_WAIT,
          OWN_CLIENTS_FAIL,
          OWN_TASK_NAMES_FAIL,
          CONNECTIONS_WAIT,
          CONNECTIONS_END);
  private static final Excuse NOT_YET_NOTICED =
      atFirst(10, "other nodes use its tasks until they notice the silence", SHARED_SERVICE_FAILS);
  private static final Excuse DECLARED_DOWN =
      untilHealed(
          "a node without heartbeats or gossip cannot report on its tasks, so it is Down",
          TASKS_REPLACED,
          CONNECTIONS_WAIT,
          CONNECTIONS_END);
  private static final Excuse PAUSE =
      atFirst(
          30,
          "packets wait until the daemon runs again; `bench restart` measures how long",
          OWN_CLIENTS_WAIT,
          CONNECTIONS_WAIT,
          SHARED_SERVICE_FAILS);
  private static final Excuse MISSED_UPDATE =
      atFirst(
          15,
          "a daemon that resumes forwards before it learns which tasks have stopped meanwhile",
          OWN_CLIENTS_FAIL);
  private static final Excuse STALE_NAMES =
      atFirst(
          15,
          "a daemon that resumes serves DNS before it learns of the new tasks",
          OWN_TASK_NAMES_FAIL);
  private static final Excuse NO_PATH =
      untilHealed("frames are not relayed by a third node", CONNECTIONS_WAIT);
  private static final Excuse RETRANSMISSIONS =
      untilHealed(
          "a packet that is lost several times delays a single request by seconds",
          OWN_CLIENTS_WAIT,
          HEALTH_CHECK_MISLEADS,
          CONNECTIONS_WAIT,
          SHARED_SERVICE_FAILS);
  private static final Excuse TASK_FORGOTTEN =
      untilHealed(
          "a task without its file is killed", TASKS_REPLACED, CONNECTIONS_WAIT, CONNECTIONS_END);

  private static final String LINK_CHECKS = "nodes|control|gossip|vxlan|firewall";

  private FailureTable() {}

  static Stream<Row> rows() {
    return Stream.of(
            disks(), daemons(), ports(), sourcePorts(), links(), floatingAddresses(), hosts())
        .flatMap(List::stream);
  }

  private static List<Row> disks() {
    String checks = "disk|nodes|internal";
    Diagnosis hung = ofNode("SICK disk: .*write.* has not finished", checks);
    return List.of(
        new Row("disk-hung", disk("freeze", "thaw"), PAST_GRACE, WORKER, FOLLOWER)
            .getsNewRules()
            .doctor(hung),
        new Row("disk-hung", disk("freeze", "thaw"), PAST_ISOLATION, LEADER)
            .getsNewRules()
            .doctor(hung),
        new Row("disk-full", disk("fill", "free"), PAST_GRACE, LEADER, EBPF_WORKER)
            .getsNewRules()
            .doctor(ofNode("SICK disk: .*(is full|only 0 MiB)", checks)),
        new Row("disk-read-only", disk("protect", "unprotect"), PAST_GRACE, LEADER, WORKER)
            .getsNewRules()
            .doctor(ofNode("SICK disk: cannot write", checks)),
        new Row("corrupt-state", corrupt("state.json seen-version /run/meshd/view"), 0, WORKER)
            .except(PAUSE, STALE_NAMES),
        new Row("corrupt-task", corrupt("tasks/*/task.json bridges.json"), 0, WORKER)
            .except(PAUSE, STALE_NAMES, TASK_FORGOTTEN),
        new Row("corrupt-raft-log", corrupt("raft/*.log"), 0, FOLLOWER).except(PAUSE, STALE_NAMES));
  }

  private static List<Row> daemons() {
    return List.of(
        new Row("log-blocked", logBlocked(), PAST_DOWN, LEADER).doctor(ofNode("SICK log: ", "log")),
        new Row("stalled", frozen(), 6, WORKER).except(PAUSE, STALE_NAMES, MISSED_UPDATE),
        new Row("frozen", frozen(), PAST_GRACE, LEADER, EBPF_WORKER)
            .doctor(ofNode("SICK nodes: .*meshd does not respond", LINK_CHECKS))
            .except(CANNOT_FORWARD, NOT_YET_NOTICED, DECLARED_DOWN),
        new Row("killed", killed(), PAST_GRACE, LEADER, WORKER)
            .doctor(ofNode("SICK nodes: .*meshd is running", LINK_CHECKS))
            .except(CANNOT_FORWARD, NOT_YET_NOTICED, DECLARED_DOWN),
        new Row("restarted", restarted(), 0, LEADER, WORKER, EBPF_WORKER)
            .except(PAUSE, STALE_NAMES),
        new Row("locked", locked(), PAST_GRACE, FOLLOWER)
            .doctor(ofNode("SICK nodes: .*locked", "nodes|control"))
            .except(PAUSE, STALE_NAMES));
  }

  private static List<Row> ports() {
    Diagnosis control = ofNetwork("2377", "nodes|control|internal");
    Diagnosis gossip = ofNetwork("7946", "nodes|gossip");
    Diagnosis vxlan = ofNetwork("UDP 4789", "vxlan");
    return List.of(
        new Row("2377-blocked", blocked(2377), PAST_GRACE, LEADER, WORKER)
            .doctor(control)
            .except(DECLARED_DOWN),
        new Row("2377-blocked-in", blockedInbound(2377), PAST_ISOLATION, LEADER).doctor(control),
        new Row("2377-blocked-out", blockedOutbound(2377), PAST_DOWN, FOLLOWER)
            .doctor(control)
            .except(DECLARED_DOWN),
        new Row("7946-blocked", blocked(7946), PAST_GRACE, WORKER)
            .doctor(gossip)
            .except(DECLARED_DOWN),
        new Row("7946-blocked", blocked(7946), PAST_ISOLATION, LEADER)
            .doctor(gossip)
            .except(DECLARED_DOWN),
        new Row("7946-blocked-in", blockedInbound(7946), PAST_GRACE, FOLLOWER)
            .doctor(gossip)
            .except(DECLARED_DOWN),
        new Row("4789-blocked", blocked(4789), PAST_DOWN, EBPF_WORKER)
            .doctor(vxlan)
            .except(CANNOT_FORWARD, NOT_YET_NOTICED),
        new Row("4789-blocked-in", blockedInbound(4789), PAST_DOWN, WORKER)
            .doctor(vxlan)
            .except(CANNOT_FORWARD, NOT_YET_NOTICED));
  }

  /** Light traffic has the remainder 0, probes have 3, and the main loops have all four. */
  private static List<Row> sourcePorts() {
    Excuse finding =
        atFirst(
            10,
            "a port is left only after it was silent for some seconds",
            OWN_CLIENTS_WAIT,
            CONNECTIONS_WAIT,
            SHARED_SERVICE_FAILS);
    return IntStream.range(0, 4)
        .mapToObj(
            n ->
                new Row(
                        "source-ports-" + n + "-lost",
                        sourcePortsLost(n),
                        PAST_DOWN,
                        WORKER,
                        EBPF_WORKER)
                    .doctor(new Diagnosis("vxlan: .*UDP source ports", "vxlan", "MTU|fix: allow"))
                    .except(finding))
        .toList();
  }

  private static List<Row> links() {
    Diagnosis silent = ofNetwork("SICK.*(not respond|no response)", LINK_CHECKS);
    return List.of(
        new Row("cut-from-leader", cutFromLeader(), PAST_GRACE, FOLLOWER, WORKER)
            .onLinkToLeader()
            .getsNewRules()
            .doctor(silent)
            .except(NO_PATH, NOT_YET_NOTICED),
        new Row("cut-from-all", cutFromAllNodes(), PAST_GRACE, LEADER)
            .doctor(silent)
            .except(CANNOT_FORWARD, NOT_YET_NOTICED, DECLARED_DOWN),
        new Row("firewall-restarted", firewallRestarted(), PAST_GRACE, LEADER, FOLLOWER, WORKER)
            .getsNewRules(),
        new Row("loss", loss(10), PAST_DOWN, LEADER, EBPF_WORKER)
            .doctor(new Diagnosis(" loss: ", "loss", "MTU"))
            .except(RETRANSMISSIONS),
        new Row("slow-link", link("rtt=2000"), PAST_GRACE, WORKER, EBPF_WORKER)
            .getsNewRules()
            .doctor(new Diagnosis(" link: .*round trip 20\\d\\d ms, 0 % loss", "link", "MTU")),
        new Row("lossy-link", link("rtt=100 jitter=10 loss=5"), PAST_GRACE, WORKER, EBPF_WORKER)
            .getsNewRules()
            .doctor(new Diagnosis(" loss: .*round trip 1\\d\\d ms, \\d+ % loss", "loss", "MTU")));
  }

  private static List<Row> floatingAddresses() {
    Excuse moving =
        atFirst(
            FloatingRun.MOVE_SECONDS, "the holder has to notice the fault", FLOATING_ADDRESS_FAILS);
    return List.of(
        new Row("floating-reaches-no-task", blocked(4789), PAST_DOWN, WORKER)
            .floatingAddress(Outcome.MOVES)
            .except(moving),
        new Row("floating-cut-from-all", cutFromAllNodes(), PAST_DOWN, LEADER)
            .floatingAddress(Outcome.MOVES_FROM_TASK)
            .except(moving),
        new Row(
                "floating-nobody-serves",
                blocked(4789).on(FloatingRun.TASK_NODE),
                PAST_DOWN,
                WORKER)
            .floatingAddress(Outcome.STAYS_WITHOUT_SUCCESSOR)
            .except(untilHealed("no possible holder reaches the task", FLOATING_ADDRESS_FAILS)),
        new Row("floating-2377-blocked", blocked(2377), PAST_DOWN, WORKER)
            .floatingAddress(Outcome.STAYS),
        new Row("floating-managers-killed", managersKilled(), PAST_DOWN, WORKER)
            .floatingAddress(Outcome.STAYS));
  }

  private static List<Row> hosts() {
    Diagnosis clock = ofNode("SICK (clock|nodes): .*clock", "clock|certificate|nodes|control");
    return List.of(
        new Row("engine-hung", engineHung(), PAST_GRACE, LEADER, WORKER)
            .needs(Equipment.ENGINES)
            .doctor(ofNode("SICK engine: .*does not respond", "engine")),
        new Row("pid-limit", processLimit(), PAST_GRACE, LEADER, WORKER),
        new Row("clock-ahead", clock("+60d"), 65, LEADER)
            .needs(Equipment.FAKE_CLOCKS)
            .doctor(clock),
        new Row("clock-behind", clock("-1d"), PAST_DOWN, WORKER)
            .needs(Equipment.FAKE_CLOCKS)
            .doctor(clock));
  }
}
