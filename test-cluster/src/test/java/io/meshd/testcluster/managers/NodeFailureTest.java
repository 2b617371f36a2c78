package io.meshd.testcluster.managers;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import io.meshd.testcluster.harness.Task;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** What happens to the tasks of the worker n2 when it loses its network, port 2377, or power. */
@SharesCluster
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class NodeFailureTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Duration POLL = Duration.ofMillis(500);
  private static final String ON_N2 = "node.hostname==n2";

  private final Cluster cluster = Cluster.shared(NodeFailureTest.class);
  private final ServiceCommands services = new ServiceCommands(cluster);

  @BeforeAll
  void keepTasksOffN3() {
    cluster.meshctl(List.of("node", "update", "--availability", "pause", "n3"));
  }

  @AfterAll
  void down() {
    try (cluster) {
      heartbeat("5s");
    }
  }

  private void heartbeat(String period) {
    cluster.meshctl(List.of("swarm", "update", "--dispatcher-heartbeat", period));
  }

  private void awaitN2(String status) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(POLL)
        .until(
            () ->
                cluster.meshctl(
                    List.of(
                        "node", "inspect", "-f", "{{.Status.State}} {{.Status.Message}}", "n2")),
            shown -> shown.matches(status));
  }

  /** Starts a service on n2 that may move to any node. */
  private Task startOnN2(String name, String... command) {
    awaitN2("ready.*");
    services.start(
        name,
        List.of("--constraint", ON_N2, "--restart-delay", "0s", "-e", "PASSWORD=hush"),
        command);
    Task task = services.awaitTask(name);
    cluster.meshctl(List.of("service", "update", "-d", "--constraint-rm", ON_N2, name));
    return task;
  }

  private void blockControlPort() {
    cluster.sh(
        "n2",
        "nft 'add table inet cut; add chain inet cut out { type filter hook output priority 0; };"
            + " add rule inet cut out tcp dport 2377 drop'");
  }

  private boolean runsOnN2(String command) {
    return cluster.run("n2", "pgrep", "-fx", command).ok();
  }

  private String filesWith(String text, String node, String directory) {
    return cluster.sh(node, "grep -rlaF -e " + text + " " + directory + " 2>/dev/null || true");
  }

  @Test
  void outageShorterThanThreeHeartbeatsReplacesNoTask() {
    heartbeat("1m");
    Task task = startOnN2("steady", "sleep", "7001");
    cluster.cutNetwork("n2");
    try {
      awaitN2("unknown no response.*");
    } finally {
      cluster.healNetwork("n2");
    }
    awaitN2("ready.*");
    assertEquals(List.of(task), services.all("steady"));
    services.remove("steady");
  }

  @Test
  void workerWithoutControlPortIsDownAndItsTasksMove() {
    var _ = startOnN2("cut", "sleep", "7002");
    heartbeat("2s");
    blockControlPort();
    try {
      awaitN2("down heartbeat failure: .*TCP 2377.*");
      await().atMost(TIMEOUT).until(() -> cluster.run("n1", "pgrep", "-fx", "sleep 7002").ok());
      assertTrue(cluster.meshctl("n1", "doctor").out().contains("TCP 2377"));
    } finally {
      cluster.sh("n2", "nft delete table inet cut");
    }
    awaitN2("ready.*");
    await().atMost(TIMEOUT).until(() -> !runsOnN2("sleep 7002"));
    assertEquals("n1", services.awaitTask("cut").node());
    services.remove("cut");
  }

  @Test
  void workerWithoutControlPortFollowsTasksAndKeepsPolicyAlsoAfterCrash() {
    heartbeat("1m");
    awaitN2("ready.*");
    cluster.createNetwork("stale", "--opt", "encrypted");
    String onN1 = "node.hostname==n1";
    services.startPageServer(
        "db", "--network", "stale", "--constraint", ON_N2, "--allow-from", "app");
    services.startPageServer(
        "app",
        "--network",
        "stale",
        "--constraint",
        onN1,
        "-p",
        "8080:80",
        "--stop-grace-period",
        "0s");
    services.awaitConverged("db", "app");
    Task db = services.awaitTask("db");
    cluster.awaitPage("n2", 8080);
    blockControlPort();
    try {
      services.startIdle("stranger", "--network", "stale", "--constraint", onN1);
      for (boolean crash : List.of(false, true)) {
        if (crash) {
          cluster.kill("n2");
          cluster.start("n2");
        }
        Task app = services.update("app", "--force").getFirst();
        String page = " at " + services.address(app, "eth0");
        await()
            .atMost(TIMEOUT)
            .ignoreExceptions()
            .until(() -> cluster.page("n2", 8080).strip().endsWith(page));
        assertTrue(services.sh(db, "curl -sf -m 60 app").contains(page));
        assertTrue(services.exec(app, "curl", "-sf", "-m", "60", "db").ok());
        assertFalse(
            services.exec(services.awaitTask("stranger"), "curl", "-sf", "-m", "0.5", "db").ok());
      }
    } finally {
      cluster.sh("n2", "nft delete table inet cut");
    }
    services.remove("db", "app", "stranger");
  }

  @Test
  void rebootedNodeHasNoSecretsAndStartsNothingWithoutManager() {
    heartbeat("5s");
    cluster.meshctlReading("hush-secret", "n1", "secret", "create", "key", "-").orFail();
    services.start("vault", List.of("--secret", "key", "--constraint", ON_N2), "sleep", "7004");
    services.start(
        "elsewhere",
        List.of("-e", "A=not-for-n2", "--constraint", "node.hostname==n1"),
        "sleep",
        "7005");
    Task task = startOnN2("single", "sleep", "7003");
    await()
        .atMost(TIMEOUT)
        .until(() -> filesWith(task.id(), "n2", "/var/lib/meshd").contains("state.json"));
    assertTrue(filesWith("PASSWORD=hush", "n2", "/run/meshd").contains("state.tasks"));
    assertEquals("", filesWith("not-for-n2", "n2", "/var/lib/meshd /run/meshd"));
    for (String node : List.of("n1", "n2")) {
      assertEquals("", filesWith("hush -e not-for-n2 -e 7003\\\"", node, "/var/lib/meshd"));
    }

    cluster.cutPower("n2");
    cluster.stop("n1");
    cluster.start("n2");
    await()
        .atMost(TIMEOUT)
        .pollInterval(POLL)
        .until(() -> cluster.meshctl("n2", "ps", "-a").out().contains("Exited"));
    // Longer than a node without a leader waits before it restarts a task.
    await()
        .during(Duration.ofSeconds(12))
        .atMost(TIMEOUT)
        .pollInterval(POLL)
        .until(() -> !runsOnN2("sleep 700[34]"));
    // A task that had been started again would list its first run.
    assertEquals("", filesWith("'\"earlierRuns\":[{'", "n2", "/var/lib/meshd"));
    assertEquals("", filesWith("hush", "n2", "/var/lib/meshd /run/meshd"));
    assertTrue(
        cluster.meshctl("n2", "doctor", "--local").out().contains("from a manager since boot"));

    cluster.start("n1");
    await().atMost(TIMEOUT).until(() -> runsOnN2("sleep 7004"));
    services.awaitConverged("single", "vault");
    services.remove("single", "vault", "elsewhere");
    cluster.meshctl(List.of("secret", "rm", "key"));
  }
}
