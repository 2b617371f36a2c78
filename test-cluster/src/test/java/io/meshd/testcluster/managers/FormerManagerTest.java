package io.meshd.testcluster.managers;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.LongTier;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The certificate of a removed manager, at a manager that cannot know the current state. */
@LongTier
class FormerManagerTest {
  private static final String N1 = Cluster.address("n1") + ":2377";

  @Test
  void managerWithoutLeaderRefusesRemovedManagerButAdmitsNewOne() {
    try (Cluster cluster = Cluster.up(FormerManagerTest.class, "--nodes", "3", "--managers", "2")) {
      String removed = cluster.state().resolve("removed.pem").toString();
      cluster.sh("n2", "cp /var/lib/meshd/node.pem " + removed);
      cluster.meshctl(List.of("node", "promote", "n3"));
      awaitManager(cluster, "n3");
      cluster.meshctl(List.of("node", "demote", "n2"));
      CommandWait.await("n2 leaves").until(() -> cluster.meshctl("n2", "swarm", "leave").ok());
      CommandWait.await("n2 is removed")
          .until(() -> cluster.meshctl("n1", "node", "rm", "--force", "n2").ok());
      cluster.stop("n1");
      cluster.kill("n3");
      cluster.start("n1");

      long accepted = cluster.counter("n1", "managers.connections.accepted");
      String raft =
          "timeout 30 openssl s_client -alpn meshd-raft/1 -cert %s -connect %s </dev/null; true"
              .formatted(removed, N1);
      CommandWait.await("Raft refuses")
          .until(
              () -> {
                cluster.sh("client", raft);
                return cluster.counter("n1", "managers.refused.node") > 0;
              });
      assertEquals(accepted, cluster.counter("n1", "managers.connections.accepted"));
      String call =
          "curl -sk -m 30 --cert %s https://%s/mesh/v1/agent/leader; true".formatted(removed, N1);
      CommandWait.await("the API refuses")
          .until(
              () -> cluster.sh("client", call),
              response -> response.contains("is not in the responding node's cluster state"));

      // n1 returns to a disk from before n2 joined again, and n2 is the only other manager alive.
      cluster.start("n3");
      cluster.awaitLeader(List.of("n1", "n3"));
      String token = cluster.meshctl(List.of("swarm", "join-token", "-q", "manager"));
      cluster.stop("n1");
      cluster.sh("n1", "cp -a /var/lib/meshd " + cluster.state().resolve("stale"));
      cluster.start("n1");
      cluster.awaitLeader(List.of("n1", "n3"));
      cluster.meshctl("n2", "swarm", "join", "--token", token, N1).orFail();
      awaitManager(cluster, "n2");
      cluster.cutPower("n1");
      cluster.kill("n3");
      String revert = "rm -r n1/data && mv stale n1/data";
      Cluster.runToEnd(new ProcessBuilder("sh", "-c", revert).directory(cluster.state().toFile()))
          .orFail();
      cluster.start("n1");
      CommandWait.await("n1 admits n2")
          .until(() -> cluster.counter("n1", "managers.connections.accepted") > 0);
      assertEquals(0, cluster.counter("n1", "managers.refused.node"));
    }
  }

  private static void awaitManager(Cluster cluster, String node) {
    CommandWait.await(node + " is a manager").until(() -> cluster.meshctl(node, "node", "ls").ok());
  }
}
