package io.meshd.testcluster.swarm;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.ServiceCommands;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * A new node serves a published port although the task's node, n2, cannot reconcile its tasks. The
 * task needs a route to the new node's ingress address for that.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class JoiningNodeTest {
  private static final String ON_N2 = "node.hostname==n2";

  private final Cluster cluster = Cluster.up(JoiningNodeTest.class, "--bare", "--nodes", "4");
  private final ServiceCommands services = new ServiceCommands(cluster);

  @BeforeAll
  void publishPort() {
    cluster.script("lib/disk", "n2", "make").orFail();
    List.of("n1", "n2").forEach(cluster::start);
    // The long heartbeat keeps the managers from replacing the task of a node that is cut off.
    cluster.sh(
        "n1",
        "meshctl swarm init --dispatcher-heartbeat 10m --advertise-addr " + Cluster.address("n1"));
    join("n2");
    cluster.createNetwork("net");
    services.createPageServer("web", "--network", "net", "--constraint", ON_N2, "-p", "8080:80");
    cluster.awaitPage("n1", 8080);
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  @Test
  void reachesTaskOnNodeWhoseDiskHangs() {
    cluster.start("n3");
    cluster.script("lib/disk", "n2", "freeze").orFail();
    try {
      // The reconciler waits for the disk when it prepares this task.
      services.startIdle("stuck", "--constraint", ON_N2);
      join("n3");
      cluster.awaitPage("n3", 8080);
    } finally {
      cluster.script("lib/disk", "n2", "thaw").orFail();
    }
  }

  @Test
  void reachesTaskOnNodeThatIsCutOffFromTheManagers() {
    cluster.start("n4");
    cluster.sh(
        "n2",
        "nft 'table inet closed { chain in { type filter hook input priority 0;"
            + " tcp sport 2377 drop; }; }'");
    try {
      join("n4");
      cluster.awaitPage("n4", 8080);
    } finally {
      cluster.sh("n2", "nft delete table inet closed");
    }
  }

  private void join(String node) {
    String token = cluster.meshctl(List.of("swarm", "join-token", "-q", "worker")).strip();
    cluster.meshctl(
        node, List.of("swarm", "join", "--token", token, Cluster.address("n1") + ":2377"));
  }
}
