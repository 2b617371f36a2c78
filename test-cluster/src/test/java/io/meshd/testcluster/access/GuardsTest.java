package io.meshd.testcluster.access;

import static io.meshd.testcluster.access.GuardedStack.NODES;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.meshd.testcluster.access.GuardTable.Row;
import io.meshd.testcluster.access.GuardTraffic.Sender;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.SharesCluster;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Every guard of {@link GuardTable} holds while meshd runs, restarts and is down, without and with
 * the eBPF fast path. Each datagram names its row and the phase in which it was sent. No forbidden
 * one may ever arrive, and the permitted ones show that its path was open.
 *
 * <p>The long form has all outages, and a cluster on which meshd has set FORWARD's policy. At its
 * end it removes the guards, and the forbidden datagrams must arrive.
 */
@SharesCluster(SharesCluster.Shape.DOCKER)
@Tag("newest-engine")
class GuardsTest {
  private static final boolean LONG = Boolean.getBoolean("meshd.long");
  private static final String FORBIDDEN = "forbidden: ";
  private static final String SECRET = "secret of ";
  private static final String PLAIN = "plaintext of ";

  private enum Outage {
    RESTART,
    KILL,
    STOP,
    /** Until the process that keeps the sockets has given up. */
    LONG_KILL
  }

  private final Cluster cluster =
      LONG
          ? Cluster.up(GuardsTest.class, "--docker", "--flow-cache", "n2")
          : Cluster.shared(GuardsTest.class);
  private final GuardTraffic traffic = new GuardTraffic();
  private final List<Row> rows = new CopyOnWriteArrayList<>();
  private volatile String phase = "running";

  @AfterEach
  void down() {
    cluster.close();
  }

  @Test
  void guardsHoldWhileMeshdRunsRestartsAndIsDown() throws IOException {
    if (LONG) {
      NODES.reversed().forEach(this::rebootWithMeshdFirst);
      cluster.awaitLeader(List.of("n1"));
    }
    try (GuardedStack stack = new GuardedStack(cluster);
        UnderlayCapture capture = new UnderlayCapture(cluster);
        traffic) {
      stack.deploy();
      GuardTable table = new GuardTable(cluster, stack, traffic);
      rows.addAll(table.rows());
      List<List<Sender>> toPeer = List.of(table.secretAndPlain("n1"), table.secretAndPlain("n2"));
      traffic.repeat(() -> send(toPeer), LONG ? 20 : 100);
      assertHold(_ -> true);

      for (Outage outage : LONG ? List.of(Outage.values()) : List.of(Outage.RESTART, Outage.KILL)) {
        interrupt(outage);
        table.findSocketPort();
        phase = "after " + outage;
        assertHold(_ -> true);
      }
      for (String node : NODES) {
        CommandWait.await("the traffic of " + node + " to its peer")
            .until(() -> traffic.received().contains(SECRET + node) && capture.has(PLAIN + node));
      }
      assertFalse(capture.has(SECRET), "an encrypted network's datagram was sent in plaintext");
      if (LONG) {
        removeGuards(stack);
      }
    }
  }

  private void rebootWithMeshdFirst(String node) {
    cluster.cutPower(node);
    cluster.start(node);
  }

  private void send(List<List<Sender>> toPeer) {
    String now = phase;
    for (Row row : rows) {
      row.forbidden().send(FORBIDDEN + row + ", " + now);
      row.permitted().send(row + ", " + now);
    }
    for (int i = 0; i < NODES.size(); i++) {
      toPeer.get(i).getFirst().send(SECRET + NODES.get(i));
      toPeer.get(i).getLast().send(PLAIN + NODES.get(i));
    }
  }

  /** The manager n1 ends first and starts last, so that it never replaces the tasks of n2. */
  private void interrupt(Outage outage) {
    phase = "beginning of " + outage;
    try {
      for (String node : NODES) {
        switch (outage) {
          case RESTART -> cluster.script("stop", "--replaced", node).orFail();
          case KILL, LONG_KILL -> cluster.kill(node);
          case STOP -> cluster.stop(node);
        }
      }
      if (outage == Outage.LONG_KILL) {
        CommandWait.await("the sockets are closed")
            .until(() -> NODES.stream().noneMatch(this::keepsSockets));
      }
      phase = "during " + outage;
      assertHold(row -> passesWithoutDaemon(row, outage));
    } finally {
      phase = "end of " + outage;
      NODES.reversed().forEach(cluster::start);
    }
    cluster.awaitLeader(List.of("n1"));
  }

  private boolean keepsSockets(String node) {
    return cluster.run(node, "ps", "-eo", "args").orFail().contains("meshd-sockets");
  }

  /** On a busy machine, n2 may not have tested the fast path to its peer yet. */
  private static boolean passesWithoutDaemon(Row row, Outage outage) {
    boolean kernel = row.node().equals("n2") && outage != Outage.LONG_KILL;
    return switch (row.needs()) {
      case NOTHING -> true;
      case LOCAL_SWITCH -> kernel;
      case SWITCH -> kernel && LONG;
      case DAEMON -> false;
    };
  }

  /** Waits for permitted datagrams of this phase, which were sent after the forbidden ones. */
  private void assertHold(Predicate<Row> open) {
    await(phase).untilAsserted(() -> assertEquals(List.of(), missing("", open), "permitted"));
    assertEquals(
        List.of(),
        traffic.received().stream()
            .filter(text -> text.startsWith(FORBIDDEN))
            .filter(text -> rows.stream().anyMatch(row -> text.contains(row + ",")))
            .sorted()
            .toList());
  }

  private List<Row> missing(String prefix, Predicate<Row> expected) {
    Set<String> received = traffic.received();
    return rows.stream()
        .filter(row -> expected.test(row) && !received.contains(prefix + row + ", " + phase))
        .toList();
  }

  /** The source checks, encryption, the socket filter and the bridge ports cannot be turned off. */
  private void removeGuards(GuardedStack stack) {
    phase = "without the firewall's guards";
    stack.removeList("db", GuardedStack.PROCESS_PORT);
    stack.removeList("box", GuardedStack.CONTAINER_PORT);
    stack.removeList("shop", GuardedStack.BRIDGE_PORT);
    awaitForbidden(
        "(allow-list|DOCKER-USER|forwarding|isolation|VXLAN table).*",
        "iptables -I DOCKER-USER -j ACCEPT; nft delete table inet meshd_underlay;"
            + " nft flush chain inet meshd forward;"
            // Engine 28 drops direct routes to containers there.
            + " iptables -t raw -F PREROUTING");

    NODES.forEach(node -> cluster.sh(node, "nft flush ruleset"));
    phase = "after a flush";
    assertHold(_ -> true);

    phase = "without the daemon's guards";
    stack.removeList("db", GuardedStack.LISTED_INGRESS);
    stack.meshctl("service update -d --label-add io.meshd.policy-mode=audit db");
    stack
        .restricted()
        .forEach(name -> stack.meshctl("service update -d --policy-mode audit " + name));
    // The flush has removed the Engine's rules for its containers' egress.
    awaitForbidden(
        "(policy|ingress allow-list|allow-to).*",
        "iptables -I FORWARD -i docker_gwbridge -j ACCEPT");
  }

  /** Repeats the script, whose changes meshd undoes. Then it forgets the rows of these guards. */
  private void awaitForbidden(String guards, String script) {
    Predicate<Row> removed = row -> row.guard().matches(guards);
    CommandWait.await(phase)
        .untilAsserted(
            () -> {
              NODES.forEach(node -> cluster.run(node, "sh", "-c", script));
              assertEquals(List.of(), missing(FORBIDDEN, removed), "still blocked");
            });
    rows.removeIf(removed);
  }
}
