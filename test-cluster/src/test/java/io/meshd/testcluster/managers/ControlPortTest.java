package io.meshd.testcluster.managers;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import io.meshd.testcluster.peer.IdleConnections;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * The manager's control port :2377 under unauthenticated connections and towards removed nodes.
 * {@code ControlPortRefusalsTest} has a case for each refusal.
 */
@SharesCluster
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ControlPortTest {
  private static final String CONTROL_ADDRESS = Cluster.address("n1") + ":2377";
  private static final String INVALID_TOKEN =
      "Error response from daemon: invalid join token: a valid join token is necessary to join"
          + " this cluster";
  private static final String ALL_READY = "n1 Ready\nn2 Ready\nn3 Ready";

  /** The header of a TLS handshake record (RFC 8446, 5.1) and the first byte of its content. */
  private static final String HANDSHAKE_START = "160301020001";

  private final Cluster cluster = Cluster.shared(ControlPortTest.class);

  private final ServiceCommands services = new ServiceCommands(cluster);

  @AfterAll
  void down() {
    cluster.close();
  }

  private long refusals(String name) {
    return cluster
        .meshctl(List.of("counters", "--format", "{{.Name}} {{.Value}}"))
        .lines()
        .filter(line -> line.startsWith("control.refused." + name + " "))
        .mapToLong(line -> Long.parseLong(line.substring(line.indexOf(' ') + 1)))
        .sum();
  }

  /** The connections that the manager has broken off because of their slowness. */
  private long slowStrangers() {
    return refusals("handshake-slow") + refusals("request-slow") + refusals("stranger-slow");
  }

  @Test
  void clientWithoutCertificateCanOnlyJoin() {
    String call = "curl -sk -m 10 https://" + CONTROL_ADDRESS + "/nodes";
    // An address that has just opened many connections is refused for a moment.
    await()
        .atMost(Duration.ofSeconds(90))
        .pollInterval(Duration.ofMillis(500))
        .until(
            () ->
                cluster
                    .run("client", "sh", "-c", call)
                    .out()
                    .contains("this endpoint requires a node certificate"));
  }

  @Test
  void idleConnectionsDoNotKeepNodesOut() throws IOException {
    long memory = residentKib();
    Path output = cluster.state().resolve("crowd");
    Process idle = openIdleConnections(output, "client", 10_000, "");
    // Idle connections from a worker's own address do not count against the worker itself.
    Process halfOpen =
        openIdleConnections(cluster.state().resolve("crowd3"), "n3", 1_000, HANDSHAKE_START);
    try {
      await().atMost(Duration.ofSeconds(90)).until(() -> Files.readString(output).contains("open"));
      // The watches, task reports and heartbeats of the workers go on.
      services.create(
          "web", List.of("--mode", "global", "-p", "8080:80"), Cluster.pageServer(), "80");
      services.awaitConverged("web");
      for (int i = 0; i < 5; i++) {
        await().until(() -> nodeStatuses().equals(ALL_READY));
        cluster.meshctl("n2", "info").orFail();
      }
      cluster.meshctl(List.of("service", "rm", "web"));
      long strangers =
          Long.parseLong(
              cluster
                  .meshctl(List.of("counters", "--format", "{{.Name}} {{.Value}}"))
                  .lines()
                  .filter(line -> line.startsWith("control.strangers "))
                  .findFirst()
                  .orElseThrow()
                  .replaceAll("\\D+", ""));
      assertTrue(strangers <= 512, strangers + " strangers");
      assertTrue(
          idle.isAlive() && halfOpen.isAlive(), "the clients with idle connections still run");
    } finally {
      idle.destroyForcibly();
      halfOpen.destroyForcibly();
    }
    assertTrue(refusals("source-rate") + refusals("source-crowd") > 5_000);
    long growth = residentKib() - memory;
    assertTrue(growth < 200 << 10, "the daemon has " + growth + " KiB more");
    long lines =
        Files.readAllLines(cluster.state().resolve("n1/meshd.log")).stream()
            .filter(line -> line.contains(": connection from "))
            .count();
    assertTrue(lines < 60, lines + " lines in the log");
  }

  private Process openIdleConnections(Path output, String node, int connections, String bytes) {
    String program =
        String.join(
            " ",
            ServiceCommands.program(
                IdleConnections.class, Cluster.address("n1"), "2377", "" + connections));
    return cluster.background(
        output, node, "sh", "-c", "ulimit -n 20000; exec " + program + " '" + bytes + "' 900");
  }

  private String nodeStatuses() {
    return cluster.meshctl(List.of("node", "ls", "--format", "{{.Hostname}} {{.Status}}"));
  }

  private long residentKib() {
    return Long.parseLong(
        cluster
            .sh("n1", "awk '/VmRSS/ {print $2}' /proc/$(pgrep -of [i]o.meshd.daemon.Meshd)/status")
            .strip());
  }

  @Test
  void joinFloodWithBadTokensLogsFewLines() throws IOException {
    String good = cluster.meshctl(List.of("swarm", "join-token", "-q", "worker"));
    String bad = good.substring(0, good.length() - 25) + "0".repeat(25);
    long before = refusals("token") + refusals("source-rate");
    long slowBefore = slowStrangers();
    String call =
        "{\"token\":\"%s\",\"csr\":\"x\",\"availability\":\"active\",\"description\":{\"Hostname\":\"h\","
                .formatted(bad)
            + "\"Platform\":{\"Architecture\":\"x\",\"OS\":\"linux\"},\"Resources\":{\"NanoCPUs\":1,\"MemoryBytes\":1},"
            + "\"Engine\":{\"EngineVersion\":\"1\"}},\"controlPort\":2377}";
    Path body = cluster.state().resolve("join.json");
    Files.writeString(body, call);
    // Joins above the rate limit for strangers get no answer, and curl then fails.
    String answers =
        cluster.sh(
            "client",
            "seq 100 | xargs -P 8 -I {} curl -sk -m 60 -d @"
                + body
                + " https://"
                + CONTROL_ADDRESS
                + "/mesh/v1/agent/join; true");
    assertTrue(answers.contains("invalid join token"), answers);
    long refused = refusals("token") + refusals("source-rate") - before;
    // On a busy machine some joins take too long, and end before their tokens are looked at.
    long slow = slowStrangers() - slowBefore;
    assertTrue(refused <= 100 && refused + slow >= 100, refused + " refused, " + slow + " slow");
    long lines =
        Files.readAllLines(cluster.state().resolve("n1/meshd.log")).stream()
            .filter(line -> line.contains(" audit: refused ") && line.contains("verb=join"))
            .count();
    assertTrue(lines > 0 && lines < 40, lines + " lines");
    await().until(() -> nodeStatuses().equals(ALL_READY));
  }

  @Test
  void removedNodeAndRotatedTokenAreRefused() {
    String oldToken = cluster.meshctl(List.of("swarm", "join-token", "-q", "worker"));
    cluster.meshctl(List.of("node", "rm", "--force", "n3"));
    cluster.meshctl(List.of("swarm", "join-token", "--rotate", "-q", "worker"));
    // The removed node still has its certificate and keeps asking for the state.
    await()
        .atMost(Duration.ofSeconds(90))
        .untilAsserted(
            () ->
                assertTrue(
                    cluster
                        .meshctl("n3", "info", "--format", "{{.Swarm.Error}}")
                        .orFail()
                        .endsWith(" was removed from swarm")));
    assertTrue(refusals("not-a-member") > 0);
    cluster.meshctl("n3", "swarm", "leave").orFail();
    assertEquals(
        INVALID_TOKEN,
        cluster.meshctl("n3", "swarm", "join", "--token", oldToken, CONTROL_ADDRESS).err());
    String newToken = cluster.meshctl(List.of("swarm", "join-token", "-q", "worker"));
    int prefix = "SWMTKN-1-".length();
    String foreignCaToken =
        newToken.substring(0, prefix) + "0".repeat(50) + newToken.substring(prefix + 50);
    assertTrue(
        cluster
            .meshctl("n3", "swarm", "join", "--token", foreignCaToken, CONTROL_ADDRESS)
            .err()
            .contains("remote CA does not match fingerprint"));
    List<String> garbage =
        new ArrayList<>(List.of("", "SWMTKN-1-x-y", "SWMTKN-2-" + newToken.substring(prefix)));
    for (String token : garbage) {
      assertEquals(
          INVALID_TOKEN,
          cluster.meshctl("n3", "swarm", "join", "--token", token, CONTROL_ADDRESS).err());
    }
    // A join that cannot succeed leaves no further n3 in the cluster.
    String pid =
        cluster
            .sh(
                "n3",
                "busybox httpd -f -p 7946 >/dev/null 2>&1 & echo $!; "
                    + "while ! ss -Hltn 'sport = :7946' | grep -q .; do sleep 0.1; done")
            .strip();
    assertEquals(
        "Error response from daemon: port 7946/tcp is already in use by busybox (PID "
            + pid
            + "): stop it, or choose another port with listen-addr or gossip-port in meshd.yaml"
            + " (address already in use)",
        cluster.meshctl("n3", "swarm", "join", "--token", newToken, CONTROL_ADDRESS).err());
    cluster.sh(
        "n3", "kill " + pid + "; while ss -Hltn 'sport = :7946' | grep -q .; do sleep 0.1; done");
    leaveCancelsPendingJoin(newToken);
    cluster.meshctl("n3", "swarm", "join", "--token", newToken, CONTROL_ADDRESS).orFail();
    await().atMost(Duration.ofSeconds(90)).until(() -> nodeStatuses().equals(ALL_READY));
  }

  private void leaveCancelsPendingJoin(String token) {
    Callable<String> state =
        () ->
            cluster.meshctl("n3", "info", "--format", "{{.Swarm.LocalNodeState}}").orFail().strip();
    cluster.sh(
        "n1",
        ("nft 'table ip late { chain input { type filter hook input priority -10;"
                + " ip saddr %s tcp dport 2377 drop; }; }'")
            .formatted(Cluster.address("n3")));
    try {
      CompletableFuture<String> error =
          CompletableFuture.supplyAsync(
              () ->
                  cluster.meshctl("n3", "swarm", "join", "--token", token, CONTROL_ADDRESS).err());
      await().atMost(Duration.ofSeconds(90)).until(state, "pending"::equals);
      assertTrue(cluster.meshctl("n3", "swarm", "init").err().contains("already part of a swarm"));

      cluster.meshctl("n3", "swarm", "leave").orFail();

      assertEquals("Error response from daemon: the join was cancelled", error.join());
      await().until(state, "inactive"::equals);
    } finally {
      cluster.sh("n1", "nft delete table ip late");
    }
  }
}
