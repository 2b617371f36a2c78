package io.meshd.testcluster.managers;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandWait;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** {@code --listen-addr} applies to the control port and to gossip, on every way into a cluster. */
class ListenAddressTest {
  private static final String N1 = Cluster.address("n1");
  private static final String N2 = Cluster.address("n2");

  @Test
  void bothPortsListenOnlyThereAfterJoinForcedClusterAndRestore() {
    try (Cluster cluster = Cluster.up(ListenAddressTest.class, "--nodes", "2")) {
      assertListens(cluster, "n1", "*", "*");
      cluster.meshctl(List.of("swarm", "init", "--force-new-cluster", "--listen-addr", N1));
      assertListens(cluster, "n1", N1, N1);

      // A worker needs gossip at its advertised address, but not its control port.
      String token = cluster.meshctl(List.of("swarm", "join-token", "-q", "worker"));
      cluster.meshctl("n2", List.of("swarm", "leave"));
      cluster.meshctl(List.of("node", "rm", "--force", "n2"));
      cluster.meshctl(
          "n2",
          List.of(
              "swarm",
              "join",
              "--listen-addr",
              "lo",
              "--advertise-addr",
              N2,
              "--token",
              token,
              N1));
      assertListens(cluster, "n2", "127.0.0.1", N2);
      CommandWait.await("the nodes gossip")
          .until(
              () -> cluster.meshctl("n2", "gossip", "status", "--format", "json").out(),
              members -> members.split("\"alive\"", -1).length > 2);

      if (Boolean.getBoolean("meshd.long")) {
        cluster.stop("n1");
        cluster.start("n1");
        assertListens(cluster, "n1", N1, N1);
      }

      String backup = cluster.state().resolve("backup").toString();
      cluster.meshctl(List.of("swarm", "backup", backup));
      cluster.meshctl(List.of("swarm", "leave", "--force"));
      cluster.meshctl(List.of("swarm", "restore", backup));
      assertListens(cluster, "n1", N1, N1);

      cluster.meshctl(List.of("swarm", "leave", "--force"));
      cluster.meshctl(List.of("swarm", "init", "--listen-addr", N1));
      assertListens(cluster, "n1", N1, N1);
    }
  }

  private static void assertListens(Cluster cluster, String node, String control, String gossip) {
    String sockets =
        cluster.sh(node, "ss -Hltun '( sport = :2377 or sport = :7946 )' | awk '{print $1, $5}'");
    assertEquals(
        Set.of("tcp " + control + ":2377", "tcp " + gossip + ":7946", "udp " + gossip + ":7946"),
        sockets.replaceAll("\\[::ffff:(.*)]", "$1").lines().collect(Collectors.toSet()));
  }
}
