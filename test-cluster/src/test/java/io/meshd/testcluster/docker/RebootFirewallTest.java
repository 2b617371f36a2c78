package io.meshd.testcluster.docker;

import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.LongTier;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node after a reboot, when meshd starts before the Engine. */
@LongTier
class RebootFirewallTest {
  private static final String N1 = Cluster.address("n1");

  @ParameterizedTest
  @ValueSource(strings = {"nft", "legacy"})
  void neighbourReachesOnlyPublishedPortsThatDockerUserAllows(String backend) {
    try (Cluster cluster = Cluster.up("reboot-firewall-" + backend, "--nodes", "1", "--docker")) {
      // The node has its own /etc.
      cluster.sh(
          "n1",
          """
          for name in iptables iptables-restore ip6tables ip6tables-restore; do
            ln -sf /usr/sbin/xtables-%s-multi /etc/alternatives/$name
          done
          """
              .formatted(backend));
      cluster.cutPower("n1");
      cluster.start("n1");
      assertTrue(cluster.sh("n1", "iptables -V").contains(backend.replace("nft", "nf_tables")));

      String server = " busybox httpd -f -p 80 -h /etc";
      cluster.engine("n1", ("run -d --name plain -p 8081:80" + server).split(" ", -1)).orFail();
      cluster.engine("n1", ("run -d --name private" + server).split(" ", -1)).orFail();
      String create = "service create -d --no-resolve-image --name web -p 8080:80" + server;
      cluster.meshctl(List.of(create.split(" ", -1)));
      String hidden =
          cluster
              .engine(
                  "n1",
                  "inspect",
                  "-f",
                  "{{.NetworkSettings.Networks.bridge.IPAddress}}",
                  "private")
              .orFail()
              .strip();
      cluster.sh("client", "ip route add " + hidden + " via " + N1);
      await().until(() -> answers(cluster, "n1", hidden));
      await().until(() -> answers(cluster, "client", N1 + ":8080"));
      await().until(() -> answers(cluster, "client", N1 + ":8081"));
      assertFalse(answers(cluster, "client", hidden));

      cluster.sh("n1", "iptables -I DOCKER-USER -j DROP");
      await().until(() -> !answers(cluster, "client", N1 + ":8080"));
      assertFalse(answers(cluster, "client", N1 + ":8081"));
    }
  }

  private static boolean answers(Cluster cluster, String from, String server) {
    return cluster.run(from, "curl", "-fs", "-m", "2", "http://" + server + "/hostname").ok();
  }
}
