package io.meshd.testcluster.managers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.PortClient;
import io.meshd.testcluster.harness.Scenario;
import io.meshd.testcluster.harness.ServiceCommands;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/** Seven managers lose power: first three with the leader, then a fourth. Then they return. */
@LongTier
@Scenario
class SevenManagersTest {
  private static final List<String> ALL = List.of("n1", "n2", "n3", "n4", "n5", "n6", "n7");
  private static final int PORT = 8080;

  private final Cluster cluster =
      Cluster.up(SevenManagersTest.class, "--nodes", "7", "--managers", "7");
  private final List<String> running = new ArrayList<>(ALL);
  private final List<String> lost = new ArrayList<>();

  @AfterAll
  void down() {
    cluster.close();
  }

  @Test
  @Order(1)
  void allSevenAreManagersAndServeAPort() {
    awaitSevenManagers();
    new ServiceCommands(cluster).createPageServer("web", "--mode", "global", "-p", PORT + ":80");
    new PortClient(cluster, PORT).awaitAnswers(ALL);
  }

  @Test
  @Order(2)
  void fourAcceptChanges() {
    cutPower(managers("Leader").getFirst());
    cutPower(running.getFirst());
    cutPower(running.getFirst());
    cluster.awaitLeader(running);
    createNetwork("with-four").orFail();
  }

  @Test
  @Order(3)
  void threeRefuseChangesButKeepServing() {
    String leader = managers("Leader").getFirst();
    cutPower(running.stream().filter(node -> !node.equals(leader)).findFirst().orElseThrow());
    assertFalse(createNetwork("before-leader-resigns").ok());
    CommandResult refused = createNetwork("with-three");
    assertTrue(refused.err().contains("does not have a leader"), refused::toString);
    new PortClient(cluster, PORT).awaitAnswers(running);
  }

  @Test
  @Order(4)
  void formerLeaderRestoresTheQuorum() {
    startFirstLost();
    cluster.awaitLeader(running);
    createNetwork("with-four-again").orFail();
  }

  @Test
  @Order(5)
  void allReturnAndNoAcknowledgedChangeIsLost() {
    while (!lost.isEmpty()) {
      startFirstLost();
    }
    awaitSevenManagers();
    for (String node : ALL) {
      CommandWait.await(node + " has the networks")
          .untilAsserted(
              () ->
                  cluster
                      .meshctl(node, "network", "inspect", "with-four", "with-four-again")
                      .orFail());
    }
    new PortClient(cluster, PORT).awaitAnswers(ALL);
  }

  private void cutPower(String node) {
    cluster.cutPower(node);
    running.remove(node);
    lost.add(node);
  }

  private void startFirstLost() {
    String node = lost.removeFirst();
    cluster.start(node);
    running.add(node);
  }

  private CommandResult createNetwork(String name) {
    return cluster.meshctl(running.getFirst(), "network", "create", "--driver", "overlay", name);
  }

  private void awaitSevenManagers() {
    CommandWait.await("six followers")
        .untilAsserted(() -> assertEquals(6, managers("Reachable").size()));
  }

  /** Returns the hostnames of the managers that have this status. */
  private List<String> managers(String status) {
    String format = "{{if eq .ManagerStatus \"" + status + "\"}}{{.Hostname}}{{end}}";
    return cluster
        .meshctl(running.getFirst(), "node", "ls", "--format", format)
        .orFail()
        .lines()
        .filter(line -> !line.isBlank())
        .toList();
  }
}
