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

/**
 * A worker returns after two days, in which its address on a full network went to a task. The
 * addresses of its containers were released too.
 */
class ReturningNodeTest {
  @Test
  void nodeWithOldStateDisturbsNobodyAndServesWithAnotherAddress() {
    try (Cluster cluster =
        Cluster.up(
            ReturningNodeTest.class,
            "--nodes",
            "2",
            "--docker",
            "--env",
            FaultInjector.FAKE_CLOCK)) {
      ServiceCommands services = new ServiceCommands(cluster);
      cluster.createNetwork("tiny", "--subnet", "10.60.0.0/29");
      String onManager = "--constraint=node.role==manager";
      services.createPageServer("web", "--network=tiny", "--publish=8080:80", onManager);
      services.startIdle("filler", "--network=tiny", "--replicas=0");
      cluster.awaitPage("n2", 8080);
      startContainers(cluster);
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
      releaseContainers(cluster, services);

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
      assertContainersWorkOrAreNamed(cluster);
    }
  }

  private static String docker(Cluster cluster, String node, String command) {
    return cluster.sh(node, "docker -H unix:///run/meshd/meshd.sock " + command);
  }

  private static void awaitDocker(Cluster cluster, String node, String command) {
    await().untilAsserted(() -> docker(cluster, node, command));
  }

  private static void run(Cluster cluster, String node, String name, String network) {
    awaitDocker(cluster, node, "network inspect small gone");
    docker(
        cluster,
        node,
        "create --name %s --network %s busybox sleep 100000".formatted(name, network));
    awaitDocker(cluster, node, "start " + name);
  }

  private static void startContainers(Cluster cluster) {
    cluster.createNetwork("small", "--attachable", "--subnet", "10.61.0.0/29");
    cluster.createNetwork("gone", "--attachable");
    run(cluster, "n2", "restored", "small --ip 10.61.0.5 --network-alias nickname");
    run(cluster, "n2", "displaced", "small --ip 10.61.0.6");
    run(cluster, "n2", "orphan", "gone");
  }

  private static void releaseContainers(Cluster cluster, ServiceCommands services) {
    services.startIdle("crowd", "--network=small", "--replicas=3");
    await().until(() -> !cluster.meshctl(List.of("endpoint", "ls")).contains("10.61.0.5"));
    services.remove("crowd");
    run(cluster, "n1", "heir", "small --ip 10.61.0.6");
    docker(cluster, "n1", "network rm gone");
  }

  private static void assertContainersWorkOrAreNamed(Cluster cluster) {
    awaitDocker(cluster, "n1", "exec heir ping -c 1 -W 1 nickname");
    awaitDocker(cluster, "n2", "exec restored ping -c 1 -W 1 heir");
    await()
        .until(
            () -> cluster.meshctl("n2", "doctor", "--local").out(),
            out ->
                out.contains(
                        "displaced has lost its address on network small: Address already in use")
                    && out.contains(
                        "orphan has lost its address on network gone: the network was removed"));

    docker(cluster, "n2", "network disconnect gone orphan");
    docker(cluster, "n2", "network disconnect small displaced");
    docker(cluster, "n2", "network connect small displaced");
    awaitDocker(cluster, "n2", "exec displaced ping -c 1 -W 1 heir");
    await()
        .until(
            () -> cluster.meshctl("n2", "doctor", "--local").out(),
            out -> out.contains("examined") && !out.contains("lost its address"));
  }
}
