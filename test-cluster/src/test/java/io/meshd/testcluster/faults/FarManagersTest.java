package io.meshd.testcluster.faults;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.NodeApi;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Three managers at three sites, with a round trip of 150 ms and 1 % loss between any two. */
@LongTier
final class FarManagersTest {
  private static final List<String> MANAGERS = List.of("n1", "n2", "n3");
  private static final int CHANGES = 150;

  @Test
  void managersKeepTheirLeaderAndReplaceALostOne() {
    try (Cluster cluster = Cluster.up(FarManagersTest.class, "--nodes", "3", "--managers", "3")) {
      MANAGERS.forEach(node -> cluster.link(node, "rtt=75 loss=0.5"));
      String term = term(cluster);
      for (int i = 0; i < CHANGES; i++) {
        createConfig(cluster, MANAGERS.get(i % MANAGERS.size()), "config-" + i);
      }
      assertEquals(term, term(cluster));

      cluster.cutPower("n1");
      cluster.awaitLeader(List.of("n2", "n3"));
      createConfig(cluster, "n2", "last");
      assertEquals(
          CHANGES + 1, cluster.meshctl("n3", List.of("config", "ls", "-q")).lines().count());
    }
  }

  private static String term(Cluster cluster) {
    return cluster.sh(
        "n1",
        "curl -sf http://%s:9323/metrics | grep ^meshd_raft_term".formatted(Cluster.address("n1")));
  }

  private static void createConfig(Cluster cluster, String manager, String name) {
    NodeApi.Answer answer =
        new NodeApi(cluster.state(), manager)
            .ask(
                "POST",
                "/configs/create",
                Map.of("Name", name, "Data", "eA=="),
                Duration.ofMinutes(1));
    assertTrue(answer.done(), answer::toString);
  }
}
