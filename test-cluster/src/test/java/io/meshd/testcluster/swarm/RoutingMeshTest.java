package io.meshd.testcluster.swarm;

import static io.meshd.testcluster.harness.SharedCluster.NODES;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.PortClient;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import io.meshd.testcluster.harness.Task;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Requests from outside the cluster to a port that every node publishes. */
@SharesCluster
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RoutingMeshTest {
  private static final int PORT = 8080;

  private final Cluster cluster = Cluster.shared(RoutingMeshTest.class);
  private final ServiceCommands services = new ServiceCommands(cluster);
  private final PortClient client = new PortClient(cluster, PORT);

  @BeforeAll
  void createPublishedService() {
    cluster.createNetwork("net");
    services.createPageServer("web", "--network", "net", "--replicas", "2");
    cluster.meshctl(List.of("service", "publish", PORT + ":80", "web"));
  }

  @BeforeEach
  void restoreService() {
    scale(2);
    client.awaitPages(NODES, 10, 2); // each node knows both tasks
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  @Test
  void everyNodeBalancesOverAllTasks() {
    for (String node : NODES) {
      Set<String> answers = client.pages(node, 10);
      assertEquals(2, answers.size(), node + " answered " + answers);
    }
  }

  @Test
  void everyNodeAnswersAfterScalingAndRefusesWithoutTasks() {
    scale(4);
    NODES.forEach(node -> client.pages(node, 3));
    scale(1);
    NODES.forEach(node -> client.pages(node, 3));
    scale(0);
    for (String node : NODES) {
      String[] ask = {"curl", "-sS", "-m", "3", "http://" + Cluster.address(node) + ":8080/"};
      // curl's exit code for a connection that was refused; a silent drop would be 28.
      await(node + " refuses").until(() -> cluster.run("client", ask).exitCode() == 7);
    }
  }

  @Test
  void portAnswersAfterTaskIsKilled() {
    Task victim = services.awaitRunning("web", 2).getFirst();
    // The command may end with the task that it kills, so its result says nothing.
    services.exec(
        victim,
        "sh",
        "-c",
        "kill -9 $(ss -Hltnp 'sport = :80' | sed 's/.*pid=\\([0-9]*\\).*/\\1/')");
    await()
        .until(() -> services.running("web").stream().noneMatch(t -> t.id().equals(victim.id())));
    client.awaitAnswers(NODES);
    services.awaitRunning("web", 2);
  }

  /** Kills the daemon, then cuts the power: one start of the node ends both faults. */
  @Test
  void otherNodesAnswerAfterPowerLossAndTasksMove() {
    Task victim =
        services.awaitRunning("web", 2).stream()
            .filter(task -> !task.node().equals("n1"))
            .findFirst()
            .orElseThrow();
    List<String> others = NODES.stream().filter(node -> !node.equals(victim.node())).toList();
    cluster.kill(victim.node());
    try {
      client.awaitAnswers(others);
      cluster.cutPower(victim.node());
      client.awaitAnswers(others);
      await()
          .pollInterval(Duration.ofMillis(500))
          .until(
              () ->
                  services.running("web").stream()
                          .filter(task -> others.contains(task.node()))
                          .count()
                      == 2);
      client.awaitAnswers(others);
    } finally {
      cluster.start(victim.node());
    }
    client.awaitAnswers(NODES);
  }

  private void scale(int count) {
    services.scale("web", count);
  }
}
