package io.meshd.testcluster.swarm;

import static io.meshd.testcluster.harness.SharedCluster.NODES;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.RequestLoad;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import io.meshd.testcluster.harness.Task;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Requests and connections while tasks are replaced, moved or removed. With {@code
 * -Dmeshd.long=true} ten updates under at least 100,000 requests, otherwise two under 1,500.
 */
@SharesCluster
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RollingUpdateTest {
  private static final boolean LONG = Boolean.getBoolean("meshd.long");
  private static final int UPDATES = LONG ? 10 : 2;
  private static final long REQUESTS = LONG ? 100_000 : 1_500;

  /** Pause of each worker after a request; 40 ms make a hundred requests a second from outside. */
  private static final int PAUSE_MILLIS = LONG ? 2 : 40;

  private static final int PORT = 8080;

  @TempDir Path folder;

  private final Cluster cluster = Cluster.shared(RollingUpdateTest.class);
  private final ServiceCommands services = new ServiceCommands(cluster);

  @BeforeAll
  void createServices() {
    cluster.createNetwork("net");
    services.start(
        "web", List.of("--network", "net", "--replicas", "3", "-p", PORT + ":80"), Cluster.nginx());
    // A test drains n2, so the client stays on n1.
    services.startIdle("client", "--network", "net", "--constraint", "node.hostname==n1");
    services.awaitConverged("web", "client");
  }

  @BeforeEach
  void awaitAllTasks() {
    services.awaitRunning("web", 3);
    for (String node : NODES) {
      cluster.awaitPage(node, PORT);
    }
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  @Test
  void noRequestFailsDuringUpdates() throws Exception {
    load()
        .assertNoneFails(
            NODES,
            REQUESTS,
            () -> {
              for (int i = 1; i <= UPDATES; i++) {
                services.update("web", "--env-add", "ROUND=" + i, "--update-order", order(i));
              }
            });
    List<String> history =
        cluster.meshctl(List.of("service", "ps", "web")).lines().skip(1).toList();
    for (Task task : services.awaitRunning("web", 3)) {
      String name = task.name() + " ";
      List<String> own = history.stream().filter(line -> line.contains(name)).toList();
      assertTrue(own.getFirst().matches("\\S+ +web\\..* Running +Running .*"), own.getFirst());
      // meshd keeps five tasks of each slot; the other tests may have added some.
      assertTrue(own.size() > Math.min(4, UPDATES) && own.size() <= 5, own.toString());
    }
    history.stream()
        .filter(line -> line.contains("\\_ web."))
        .forEach(line -> assertTrue(line.matches(".* Shutdown +Shutdown .*"), line));
  }

  @Test
  void noRequestFailsWhileTasksMoveAndScale() throws Exception {
    load()
        .assertNoneFails(
            NODES,
            REQUESTS / 5,
            () -> {
              cluster.meshctl(List.of("node", "update", "--availability", "drain", "n2"));
              await()
                  .until(
                      () ->
                          services.running("web").stream().noneMatch(t -> t.node().equals("n2"))
                              && services.running("web").size() == 3);
              cluster.meshctl(List.of("node", "update", "--availability", "active", "n2"));
              services.scale("web", 5);
              services.scale("web", 3);
            });
  }

  /** {@code TaskDrainTest} has a connection to the task itself, and a daemon that is restarted. */
  @Test
  void openConnectionThroughMeshSurvivesTaskReplacement() throws Exception {
    services.create(
        "slow",
        List.of("--network", "net", "-p", "8081:80", "--label", "io.meshd.drain-timeout=90s"),
        Cluster.nginx());
    Task old = services.awaitTask("slow");
    cluster.awaitPage("n1", 8081); // the client connects once
    Path go = folder.resolve("go");
    Path output = folder.resolve("answer");
    assertEquals(0, new ProcessBuilder("mkfifo", go.toString()).inheritIO().start().waitFor());
    String request = "{ read -r line <" + go + "; printf 'GET / HTTP/1.0\\r\\n\\r\\n'; }";
    String connection = " | busybox nc -w 90 " + Cluster.address("n1") + " 8081";
    Process client = cluster.background(output, "client", "sh", "-c", request + connection);
    await()
        .until(
            () -> services.sh(old, "ss -Htn state established 'sport = :80'").lines().count() == 1);

    cluster.meshctl(
        List.of(
            "service",
            "update",
            "-d",
            "--env-add",
            "A=1",
            "--update-order",
            "start-first",
            "slow"));
    await()
        .until(
            () ->
                cluster
                    .meshctl(List.of("service", "ps", "--no-trunc", "slow"))
                    .lines()
                    .anyMatch(l -> l.contains(old.id()) && l.matches(".* Shutdown +Running .*")));
    Files.writeString(go, "go\n");
    assertTrue(client.waitFor(90, TimeUnit.SECONDS), "an answer");
    assertTrue(Files.readString(output).contains("200 OK"), Files.readString(output));
    await().until(() -> services.all("slow").stream().noneMatch(task -> isRunning(task, old)));
    services.remove("slow");
  }

  private static boolean isRunning(Task task, Task old) {
    return task.id().equals(old.id()) && task.state().equals("Running");
  }

  private static String order(int round) {
    return round % 2 == 0 ? "start-first" : "stop-first";
  }

  private RequestLoad load() {
    return new RequestLoad(cluster, "client", "web", PORT, 4, PAUSE_MILLIS);
  }
}
