package io.meshd.testcluster.managers;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.GossipView;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.Task;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Faults that leave a node partly working: its status and its tasks must follow the evidence. */
@LongTier
class PartialFailuresTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final Duration POLL = Duration.ofMillis(500);

  /** Longer than the 30 s after which a node refutes its death in gossip. */
  private static final Duration PAST_REFUTATION = Duration.ofSeconds(35);

  private static String node(Cluster cluster, String node, String field) {
    return cluster.meshctl(List.of("node", "inspect", "-f", "{{" + field + "}}", node));
  }

  private static void awaitState(Cluster cluster, String node, String state, Duration during) {
    await()
        .during(during)
        .atMost(TIMEOUT)
        .pollInterval(POLL)
        .until(() -> node(cluster, node, ".Status.State"), state::equals);
  }

  private static void awaitGossipOfN2(Cluster cluster, String state) {
    await()
        .atMost(Duration.ofSeconds(40))
        .pollInterval(POLL)
        .until(
            () ->
                GossipView.of(cluster, "n1").members().stream()
                    .map(member -> member.hostname() + " " + member.state())
                    .toList(),
            members -> members.contains("n2 " + state));
  }

  /** Filters what the node receives and sends, at its switch port. */
  private static void drop(Cluster cluster, String node, String match) {
    cluster.sh(
        "underlay",
        """
        nft -f - <<'END'
        table netdev fault {
          chain to_node { type filter hook egress device %1$s priority 0; %2$s drop; }
          chain from_node { type filter hook ingress device %1$s priority 0; %2$s drop; }
        }
        END
        """
            .formatted(node, match));
  }

  @Test
  void secondNodeIsReadyWithoutGossipAndDownWithoutItsAddress() {
    try (Cluster cluster = Cluster.up(PartialFailuresTest.class, "--nodes", "2")) {
      awaitGossipOfN2(cluster, "alive");
      drop(cluster, "n1", "meta l4proto { tcp, udp } th dport 7946");
      awaitGossipOfN2(cluster, "dead");
      awaitState(cluster, "n2", "ready", Duration.ofSeconds(18));
      cluster.sh("underlay", "nft delete table netdev fault");

      String renumber =
          "ip addr flush dev eth0; ip addr add %s/24 dev eth0; ip route add default via 10.99.0.254";
      cluster.sh("n2", renumber.formatted("10.99.0.33"));
      awaitState(cluster, "n2", "down", PAST_REFUTATION);
      String doctor = cluster.meshctl("n1", "doctor").out();
      assertTrue(doctor.contains("no interface has the node's address 10.99.0.2"), doctor);
      assertTrue(doctor.contains("restore the address"), doctor);

      cluster.sh("n2", renumber.formatted(Cluster.address("n2")));
      awaitState(cluster, "n2", "ready", Duration.ZERO);
    }
  }

  @Test
  void nodeJoinsAndRunsTasksWherePathDropsLargePackets() {
    try (Cluster cluster = Cluster.up(PartialFailuresTest.class, "--nodes", "2", "--bare")) {
      for (String node : List.of("n1", "n2")) {
        // The filter would see whole batches of segments.
        cluster.sh(node, "ip link set eth0 gso_max_segs 1");
        cluster.start(node);
      }
      drop(cluster, "n2", "meta length > 600");
      cluster.meshctl(List.of("swarm", "init", "--advertise-addr", Cluster.address("n1")));
      String token = cluster.meshctl(List.of("swarm", "join-token", "-q", "manager"));

      cluster.meshctl("n2", "swarm", "join", "--token", token, Cluster.address("n1")).orFail();
      ServiceCommands services = new ServiceCommands(cluster);
      services.startIdle(
          "far", "--constraint", "node.hostname==n2", "-e", "LARGE=" + "x".repeat(50_000));

      assertEquals("n2", services.awaitTask("far").node());
      assertTrue(cluster.meshctl("n2", List.of("service", "inspect", "far")).length() > 50_000);
      assertEquals("reachable", node(cluster, "n2", ".ManagerStatus.Reachability"));
      // Gossip's exchange of two members is small, so look at what its port announces.
      String socket =
          cluster.sh(
              "n2",
              "bash -c 'exec 3<>/dev/tcp/%s/7946; ss -Htni dport = :7946'"
                  .formatted(Cluster.address("n1")));
      assertTrue(socket.contains(" mss:524 "), socket);
    }
  }

  @Test
  void managerWithFullDiskIsUnreachable() {
    try (Cluster cluster =
        Cluster.up(PartialFailuresTest.class, "--managers", "3", "--disk", "64")) {
      cluster.sh("n3", "! cat /dev/zero >/var/lib/meshd/filler");
      cluster.createNetwork("change");
      awaitState(cluster, "n3", "unknown", Duration.ZERO);
      await()
          .during(Duration.ofSeconds(5))
          .atMost(Duration.ofSeconds(20))
          .until(() -> node(cluster, "n3", ".ManagerStatus.Reachability"), "unreachable"::equals);

      cluster.sh("n3", "rm /var/lib/meshd/filler");
      await()
          .atMost(TIMEOUT)
          .until(() -> node(cluster, "n3", ".ManagerStatus.Reachability"), "reachable"::equals);
    }
  }

  @Test
  void tasksSurviveDaemonWithoutFileDescriptors() {
    try (Cluster cluster = Cluster.up(PartialFailuresTest.class, "--nodes", "1")) {
      ServiceCommands services = new ServiceCommands(cluster);
      services.start("db", List.of(), "sleep", "7301");
      Task task = services.awaitTask("db");
      String prlimit = "prlimit --pid $(pgrep -of [i]o.meshd.daemon.Meshd) --nofile";
      String limit = cluster.sh("n1", prlimit + " -o SOFT --noheadings --raw").strip();

      cluster.sh("n1", prlimit + "=3:");
      try {
        await() // three checks of the task, 15 s apart
            .during(Duration.ofSeconds(50))
            .atMost(Duration.ofSeconds(60))
            .pollInterval(Duration.ofSeconds(2))
            .until(() -> cluster.run("n1", "pgrep", "-fx", "sleep 7301").ok());
      } finally {
        cluster.sh("n1", prlimit + "=" + limit + ":");
      }

      await()
          .atMost(TIMEOUT)
          .ignoreExceptions()
          .untilAsserted(() -> assertEquals(List.of(task), services.all("db")));
    }
  }
}
