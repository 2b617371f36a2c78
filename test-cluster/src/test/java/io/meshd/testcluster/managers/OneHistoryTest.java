package io.meshd.testcluster.managers;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.ServiceCommands;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Managers return to older disks, or form the old cluster again beside a forced one. */
@LongTier
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class OneHistoryTest {
  private static final String SPLIT = "the swarm is split";

  @Test
  void workersOfBothVersionsFollowRevertedManagers() throws IOException {
    try (Cluster cluster = Cluster.up(OneHistoryTest.class, "--nodes", "4", "--managers", "2")) {
      List<String> managers = List.of("n1", "n2");
      List<String> workers = List.of("n3", "n4");
      ServiceCommands services = new ServiceCommands(cluster);
      cluster.stop("n4");
      cluster.startReleased("n4", "previous");
      whileOff(cluster, managers, "cp -a data snapshot");
      for (int i = 0; i < 10; i++) {
        cluster.createNetwork("lost" + i);
      }
      services.create("lost", List.of("--mode", "global"), "sleep", "7311");

      whileOff(cluster, managers, "mv data later && mv snapshot data");
      services.startPageServer("new", "--mode", "global", "-p", "8080:80");

      services.awaitRunning("new", 4);
      for (String node : workers) {
        cluster.awaitPage(node, 8080);
        until("the lost task stops on " + node, () -> !runs(cluster, node, "sleep 7311"));
      }
      String log = Files.readString(cluster.state().resolve("n3/meshd.log"));
      assertTrue(log.contains("adopting another history"), log);

      whileOff(cluster, managers, "rm -r data && mv later data");

      until("n3 refuses", () -> doctor(cluster, "n3").contains("that this node has left"));
      until("n3 is not ready", () -> status(cluster, "n1", "n3").equals("unknown"));
      assertFalse(runs(cluster, "n3", "sleep 7311"));
      cluster.meshctl("n1", "swarm", "init", "--force-new-cluster").orFail();
      until("n3 follows the forced cluster", () -> runs(cluster, "n3", "sleep 7311"));
    }
  }

  @Test
  void oldClusterGivesWayToForcedOneUnlessUserHasChangedIt() {
    try (Cluster cluster = Cluster.up(OneHistoryTest.class, "--nodes", "4", "--managers", "3")) {
      ServiceCommands services = new ServiceCommands(cluster);
      List<String> old = List.of("n2", "n3");
      forceWhileCutOff(cluster, old);
      cluster.healNetwork("n1");

      old.forEach(node -> until(node + " is a worker", () -> !isManager(cluster, node)));
      services.startIdle("everywhere", "--mode", "global");
      services.awaitRunning("everywhere", 4);

      old.forEach(node -> cluster.meshctl(List.of("node", "promote", node)));
      old.forEach(node -> until(node + " votes", () -> cluster.meshctl(node, "node", "ls").ok()));
      forceWhileCutOff(cluster, old);
      String create =
          "service create -d --runtime process --name precious --mode global sleep 7312";
      cluster.meshctl("n2", create.split(" ")).orFail();
      // A worker whose stream from n1 outlasts the cut follows n1, and knows of no other manager.
      until("n4 follows the old cluster", () -> runs(cluster, "n4", "sleep 7312"));
      cluster.healNetwork("n1");

      for (String node : List.of("n1", "n2", "n4")) {
        until(node + " reports the split", () -> doctor(cluster, node).contains(SPLIT));
      }
      cluster.kill("n2");
      cluster.start("n2");
      // Until then n2 may forward a request to n1, which refuses it.
      until("n2 reports the split again", () -> doctor(cluster, "n2").contains(SPLIT));
      cluster.awaitLeader(old);
      cluster.meshctl("n2", List.of("service", "inspect", "precious"));

      old.forEach(node -> cluster.meshctl(node, "swarm", "leave", "--force").orFail());
      until("the split is over", () -> !doctor(cluster, "n1").contains(SPLIT));
    }
  }

  /**
   * After a short cut n1 is still ready in the old cluster, and takes its follower's heartbeats.
   */
  @Test
  void allManagersReportSplitAfterShortCut() {
    try (Cluster cluster = Cluster.up(OneHistoryTest.class, "--nodes", "3", "--managers", "3")) {
      List<String> old = List.of("n2", "n3");
      forceWhileCutOff(cluster, old);
      cluster.meshctl("n2", List.of("network", "create", "--driver", "overlay", "precious"));
      cluster.healNetwork("n1");

      for (String node : List.of("n1", "n2", "n3")) {
        until(node + " reports the split", () -> doctor(cluster, node).contains(SPLIT));
      }
      until("n1 is down in the old cluster", () -> status(cluster, "n2", "n1").equals("down"));
    }
  }

  /** Leaves n1 cut off, and the others as the old cluster with a leader. */
  private static void forceWhileCutOff(Cluster cluster, List<String> others) {
    cluster.cutNetwork("n1");
    cluster.meshctl("n1", "swarm", "init", "--force-new-cluster").orFail();
    cluster.awaitLeader(others);
  }

  /** Cuts the managers' power, runs a script in each one's directory, and boots them. */
  private static void whileOff(Cluster cluster, List<String> managers, String script) {
    cluster.awaitLeader(managers);
    managers.forEach(cluster::cutPower);
    for (String node : managers) {
      Path directory = cluster.state().resolve(node);
      Cluster.runToEnd(new ProcessBuilder("sh", "-c", script).directory(directory.toFile()))
          .orFail();
    }
    managers.parallelStream().forEach(cluster::start);
    cluster.awaitLeader(managers);
  }

  private static boolean runs(Cluster cluster, String node, String command) {
    return cluster.run(node, "pgrep", "-xf", command).ok();
  }

  private static boolean isManager(Cluster cluster, String node) {
    return !cluster
        .meshctl(node, "info", "--format", "{{.Swarm.ControlAvailable}}")
        .out()
        .contains("false");
  }

  private static String status(Cluster cluster, String manager, String node) {
    return cluster.meshctl(
        manager, List.of("node", "inspect", "--format", "{{.Status.State}}", node));
  }

  private static String doctor(Cluster cluster, String node) {
    return cluster.meshctl(node, "doctor", "--local").out().replaceAll("\\s+", " ");
  }

  private static void until(String what, Callable<Boolean> condition) {
    await(what).atMost(Duration.ofSeconds(90)).pollInterval(Duration.ofSeconds(1)).until(condition);
  }
}
