package io.meshd.testcluster.managers;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.GossipView;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import io.meshd.testcluster.harness.Task;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Gossip through network cuts, packet loss and the death of a daemon. The nodes are asked from a
 * network namespace on each of them that is attached to the network by itself, so no task's end
 * takes it away. With {@code -Dmeshd.long=true} there are more and longer cuts. When a silent
 * member is dead, and that packet loss kills none, is tested in virtual time by {@code
 * SimClusterTest}.
 */
@SharesCluster
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class GossipTest {
  private static final boolean LONG = Boolean.getBoolean("meshd.long");
  private static final Duration CONVERGENCE_LIMIT = Duration.ofSeconds(90);
  private static final Duration DETECTION_LIMIT = Duration.ofSeconds(90);
  private static final List<Integer> CUT_SECONDS =
      LONG ? List.of(10, 20, 30, 20, 30, 10) : List.of(10);
  private static final List<String> NODES = GossipConvergence.NODES;

  private static final String LOSS_RULES =
      """
      table inet loss {
        chain in {
          type filter hook input priority -300;
          meta l4proto udp numgen random mod 100 < 30 drop
        }
      }
      """;

  private final Random random = new Random(Long.getLong("meshd.seed", 20_261_123));
  private final Cluster cluster = Cluster.shared(GossipTest.class);
  private final ServiceCommands services = new ServiceCommands(cluster);
  private GossipConvergence convergence;

  @BeforeAll
  void services() {
    cluster.meshctl(List.of("network", "create", "--driver", "overlay", "--attachable", "net"));
    services.start(
        "web",
        List.of("--network", "net", "--replicas", "3", "-p", GossipConvergence.PORT + ":80"),
        Cluster.pageServer(),
        "80");
    services.start(
        "rr",
        List.of("--network", "net", "--replicas", "3", "--endpoint-mode", "dnsrr"),
        "sleep",
        "1000000");
    for (String node : NODES) {
      cluster.sh(node, "ip netns add probe && ip -n probe link set lo up");
      String attach =
          "endpoint attach --network net --name at-" + node + " --netns /run/netns/probe";
      cluster.meshctl(node, List.of(attach.split(" ", -1)));
    }
    services.awaitConverged("web", "rr");
    convergence = new GossipConvergence(cluster);
    await().atMost(Duration.ofSeconds(90)).untilAsserted(convergence::assertConverged);
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  @Test
  void nodeRejoinsAfterNetworkCut() throws InterruptedException {
    List<String> order = new ArrayList<>(NODES);
    Collections.shuffle(order, random);
    for (int i = 0; i < CUT_SECONDS.size(); i++) {
      int seconds = CUT_SECONDS.get(i);
      String isolated = order.get(i % order.size());
      String other = NODES.get((NODES.indexOf(isolated) + 1) % NODES.size());
      long begin = cut(isolated);
      await()
          .alias(isolated + " is gone for " + other)
          .atMost(DETECTION_LIMIT)
          .until(() -> !convergence.resolves(other, "at-" + isolated));
      GossipConvergence.printElapsed(
          isolated + " was cut off and gone for " + other + " after", begin);
      sleepUntil(begin, seconds);
      long healed = heal(isolated);
      convergence.awaitConvergence(
          isolated + " was cut off for " + seconds + " s", healed, CONVERGENCE_LIMIT);
      convergence.awaitServicesAnswer();
    }
  }

  @Test
  @LongTier
  void changesOnBothSidesOfCutConverge() throws InterruptedException {
    String isolated = NODES.get(1 + random.nextInt(2));
    long begin = cut(isolated);
    await().atMost(DETECTION_LIMIT).until(() -> !convergence.resolves("n1", "at-" + isolated));
    services.running("web").stream()
        .filter(task -> task.node().equals(isolated))
        .forEach(
            task -> services.sh(task, "kill -9 $(ss -Hltnp | sed 's/.*pid=\\([0-9]*\\).*/\\1/')"));
    services.running("rr").stream()
        .filter(task -> task.node().equals(isolated))
        .forEach(task -> services.exec(task, "pkill", "-SEGV", "sleep"));
    cluster.meshctl(List.of("network", "create", "--driver", "overlay", "later"));
    services.create(
        "later",
        List.of("--network", "later", "--network", "net", "--replicas", "2"),
        Cluster.pageServer(),
        "80");
    cluster.meshctl(List.of("service", "scale", "-d", "web=4"));
    // The task that was lost is shown as running until its node is back.
    await().until(() -> services.running("web").stream().filter(Task::isWanted).count() == 4);
    cluster.meshctl(List.of("service", "update", "-d", "--env-add", "A=B", "web"));
    cluster.meshctl(List.of("service", "scale", "-d", "rr=1"));
    sleepUntil(begin, 60);
    long healed = heal(isolated);
    convergence.awaitConvergence(
        isolated + " was cut off for a minute of changes", healed, CONVERGENCE_LIMIT);
    convergence.awaitServicesAnswer();
    for (Task task : services.awaitRunning("later", 2)) {
      assertTrue(services.exec(task, "curl", "-fs", "-m", "60", "http://later/").ok(), task.node());
    }
  }

  @Test
  void changesReachEveryNodeDespitePacketLoss() {
    NODES.forEach(node -> cluster.sh(node, "nft -f - <<'END'\n" + LOSS_RULES + "END"));
    try {
      for (int replicas : List.of(4, 3)) {
        long scaled = System.nanoTime();
        services.scale("web", replicas);
        await()
            .atMost(Duration.ofSeconds(90))
            .pollInterval(Duration.ofMillis(300))
            .untilAsserted(
                () -> {
                  GossipView.assertSame(cluster);
                  convergence.assertSameNames();
                });
        GossipConvergence.printElapsed(
            "with 30 % loss, " + replicas + " tasks were known everywhere after", scaled);
      }
    } finally {
      NODES.forEach(node -> cluster.sh(node, "nft delete table inet loss"));
    }
  }

  @Test
  void endpointsOfKilledDaemonLeaveAndReturn() {
    long begin = System.nanoTime();
    cluster.kill("n2");
    await().atMost(DETECTION_LIMIT).until(() -> !convergence.resolves("n3", "at-n2"));
    GossipConvergence.printElapsed("n2's daemon was killed and gone for n3 after", begin);
    begin = System.nanoTime();
    cluster.start("n2");
    convergence.awaitConvergence("n2's daemon was started", begin, CONVERGENCE_LIMIT);
    convergence.awaitServicesAnswer();
  }

  /**
   * Each task first sends one ping to the endpoint of every node, so all must know the task by
   * then.
   */
  @Test
  void firstPacketOfNewTaskArrives() {
    StringBuilder command = new StringBuilder();
    for (String address : convergence.endpointAddresses()) {
      command.append("ping -q -c1 -W20 " + address + " >/dev/null && echo passed || echo lost; ");
    }
    services.create(
        "first",
        List.of("--network", "net", "--replicas", "6"),
        "sh",
        "-c",
        command + "sleep 1000000");
    List<String> answers =
        await()
            .atMost(Duration.ofSeconds(90))
            .until(
                () ->
                    cluster.meshctl(List.of("service", "logs", "--raw", "first")).lines().toList(),
                lines -> lines.size() == 18);
    assertEquals(Set.of("passed"), Set.copyOf(answers));
    cluster.meshctl(List.of("service", "rm", "first"));
  }

  @Test
  void serfAgentJoinsGossip() {
    String key = cluster.meshctl("n2", "gossip", "keys", "--show", "--format", "{{.Key}}").orFail();
    Path log = cluster.state().resolve("serf.log");
    Process serf =
        cluster.background(
            log,
            "client",
            "serf",
            "agent",
            "-node=stranger",
            "-bind=10.99.0.254",
            "-encrypt=" + key,
            "-join=" + Cluster.address("n1"));
    try {
      for (String node : NODES) {
        await()
            .alias("the agent on " + node)
            .atMost(Duration.ofSeconds(90))
            .until(() -> "alive".equals(convergence.members(node).get("stranger")));
      }
      await()
          .atMost(Duration.ofSeconds(90))
          .until(
              () ->
                  cluster.run("client", "serf", "members", "-status=alive").out().lines().count()
                      == 4);
      await().atMost(CONVERGENCE_LIMIT).untilAsserted(convergence::assertConverged);
      cluster.sh("client", "serf leave");
      for (String node : NODES) {
        await()
            .atMost(Duration.ofSeconds(90))
            .until(() -> !"alive".equals(convergence.members(node).get("stranger")));
        assertFalse("dead".equals(convergence.members(node).get("stranger")), node);
      }
    } finally {
      serf.destroy();
    }
  }

  private long cut(String node) {
    cluster.cutNetwork(node);
    return System.nanoTime();
  }

  private long heal(String node) {
    cluster.healNetwork(node);
    return System.nanoTime();
  }

  private static void sleepUntil(long begin, int seconds) throws InterruptedException {
    long left = Duration.ofSeconds(seconds).toNanos() - (System.nanoTime() - begin);
    if (left > 0) {
      Thread.sleep(Duration.ofNanos(left)); // the length of the cut is part of the test
    }
  }
}
