package io.meshd.testcluster.managers;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.faults.FaultInjector;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.Task;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** A worker returns after two days, in which its address on a full network went to a task. */
class ReturningNodeTest {
  @Test
  void nodeWithOldStateDisturbsNobodyAndServesWithAnotherAddress() {
    try (Cluster cluster =
        Cluster.up(ReturningNodeTest.class, "--nodes", "2", "--env", FaultInjector.FAKE_CLOCK)) {
      ServiceCommands services = new ServiceCommands(cluster);
      cluster.createNetwork("tiny", "--subnet", "10.60.0.0/29");
      String onManager = "--constraint=node.role==manager";
      services.createPageServer("web", "--network=tiny", "--publish=8080:80", onManager);
      services.startIdle("filler", "--network=tiny", "--replicas=0");
      cluster.awaitPage("n2", 8080);
      String addresses = "nsenter --net=/run/meshd/netns/meshd ip -4 -o addr";
      String before = cluster.sh("n2", addresses);

      cluster.meshctl(List.of("swarm", "update", "--dispatcher-heartbeat", "1s"));
      cluster.cutNetwork("n2");
      await().until(() -> cluster.meshctl(List.of("node", "ls")).contains("Down"));
      List.of("n1", "n2").forEach(node -> cluster.sh(node, "echo +2d >/run/faketime"));
      Task first = services.awaitTask("web");
      Task heir =
          services.scale("web", 2).stream()
              .filter(task -> !task.isIn(List.of(first)))
              .findAny()
              .orElseThrow();
      String taken = services.address(heir, "eth0");
      assertTrue(before.contains(taken + "/"), before);
      services.remove("filler");

      cluster.healNetwork("n2");

      Set<String> pages = new HashSet<>();
      await()
          .until(
              () -> {
                assertEquals(1, services.pages(first, taken, 5).size());
                pages.add(cluster.page("n2", 8080));
                pages.remove("");
                return pages.size() == 2;
              });
      assertFalse(cluster.sh("n2", addresses).contains(taken + "/"));
    }
  }
}
