package io.meshd.testcluster.managers;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.Scenario;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/** Three managers on throttled disks, and a worker that comes and goes. */
@Scenario
class SlowManagersTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final List<String> MANAGERS = List.of("n1", "n2", "n3");
  private static final String CURL =
      "curl -gsS --fail-with-body --unix-socket /run/meshd/meshd.sock ";

  private final Cluster cluster =
      Cluster.up(
          SlowManagersTest.class,
          "--nodes",
          "4",
          "--managers",
          "3",
          "--flags",
          "--health-addr=127.0.0.1:30001");
  private final List<Process> tracers = new ArrayList<>();

  @AfterAll
  void down() {
    tracers.forEach(Process::destroy);
    cluster.close();
  }

  @Test
  @Order(1)
  void everyManagerTakesFilterWithoutPercentEncoding() {
    for (String manager : MANAGERS) {
      assertEquals(
          "n4",
          cluster
              .sh(
                  manager,
                  CURL
                      + "'http://meshd/nodes?filters={\"role\":[\"worker\"]}' | jq -r '.[].Description.Hostname'")
              .strip());
    }
  }

  @Test
  @Order(2)
  void workerThatWasRemovedWhileOffFailsItsHealthCheck() {
    await().atMost(TIMEOUT).until(this::health, "200"::equals);
    cluster.stop("n4");
    cluster.meshctl(List.of("node", "rm", "--force", "n4"));
    cluster.start("n4");

    await()
        .atMost(TIMEOUT)
        .until(
            () -> cluster.sh("n4", CURL + "http://meshd/info").contains("was removed from swarm"));
    await().atMost(TIMEOUT).during(Duration.ofSeconds(2)).until(this::health, "503"::equals);
  }

  private String health() {
    return cluster.sh(
        "n4", "curl -s -o /dev/null -w '%{http_code}' http://127.0.0.1:30001/healthz");
  }

  @Test
  @Order(3)
  void doctorSaysThatNodeHasLeft() {
    String token = cluster.meshctl(List.of("swarm", "join-token", "-q", "worker"));
    cluster.meshctl("n4", List.of("swarm", "leave"));
    cluster.meshctl("n4", List.of("swarm", "join", "--token", token, Cluster.address("n1")));
    cluster.meshctl("n4", List.of("swarm", "leave"));

    await()
        .atMost(TIMEOUT)
        .until(
            () -> cluster.sh("n1", CURL + "http://meshd/mesh/v1/doctor"),
            found -> found.contains("(the node has left the swarm)"));
  }

  @Test
  @Order(4)
  void electsLeaderAlthoughEverySyncIsSlow() throws IOException {
    String leader =
        cluster
            .sh(
                "n1",
                CURL
                    + "http://meshd/nodes | jq -r '.[] | select(.ManagerStatus.Leader).Description.Hostname'")
            .strip();
    List<String> others = MANAGERS.stream().filter(node -> !node.equals(leader)).toList();
    for (String node : others) {
      slowSyncs(node);
    }

    cluster.kill(leader);

    cluster.awaitLeader(others);
    cluster.meshctl(
        others.getFirst(), List.of("network", "create", "--driver", "overlay", "after"));
  }

  private void slowSyncs(String node) throws IOException {
    String pid = Files.readString(cluster.state().resolve(node + "/meshd.pid")).split(" ", 2)[0];
    String strace =
        "strace -qq -f -o /dev/null -e trace=fsync,fdatasync -e inject=fsync,fdatasync:delay_exit=250000 -p ";
    tracers.add(new ProcessBuilder((strace + pid).split(" ", -1)).start());
    await()
        .atMost(TIMEOUT)
        .until(() -> !Files.readString(Path.of("/proc", pid, "status")).contains("TracerPid:\t0"));
  }
}
