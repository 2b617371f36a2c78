package io.meshd.testcluster.faults;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Paths;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.NodeApi;
import io.meshd.testcluster.harness.PortClient;
import io.meshd.testcluster.harness.Scenario;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.Task;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/**
 * Two sites: the manager n1 and n2 at one, and n3 behind a link. n2 has {@code flow-cache: kernel}.
 * The rows {@code slow-link} and {@code lossy-link} of the failure matrix add constant traffic.
 */
@Scenario
final class SlowLinksTest {
  private static final int SITE_PORT = 8080;
  private static final int STICKY_PORT = 8081;
  private static final int HEALTH_PORT = 7981;
  private static final List<String> NODES = List.of("n1", "n2", "n3");

  private static Cluster cluster;
  private static ServiceCommands services;

  @BeforeAll
  static void up() {
    cluster =
        Cluster.up(
            SlowLinksTest.class,
            "--nodes",
            "3",
            "--flow-cache",
            "n2",
            "--flags",
            "--health-addr=0.0.0.0:" + HEALTH_PORT);
    services = new ServiceCommands(cluster);
    cluster.createNetwork("net");
    services.startIdle("caller", "--network", "net", "--mode", "global");
    services.startPageServer(
        "site",
        "--network",
        "net",
        "--replicas",
        "2",
        "--replicas-max-per-node",
        "1",
        "--constraint",
        "node.hostname!=n1",
        "--hostname",
        "{{.Node.Hostname}}",
        "-p",
        SITE_PORT + ":80",
        "--endpoint-prefer-same",
        "zone");
    services.startPageServer(
        "sticky",
        "--network",
        "net",
        "--replicas",
        "3",
        "--constraint",
        "node.hostname==n3",
        "-p",
        STICKY_PORT + ":80",
        "--endpoint-affinity",
        "client-ip");
    services.awaitConverged("caller", "site", "sticky");
  }

  @AfterAll
  static void down() {
    cluster.close();
  }

  private static Task caller(String node) {
    return Task.on(node, services.running("caller"));
  }

  /** Doctor's warnings and errors, as {@code CODE SUBJECT: TEXT}. */
  private static List<String> findings() {
    JsonNode checkup =
        new NodeApi(cluster.state(), "n1")
            .ask("GET", Paths.DOCTOR, null, Duration.ofMinutes(2))
            .body();
    assertEquals(3, checkup.path("Nodes").size(), checkup::toString);
    return checkup
        .path("Findings")
        .valueStream()
        .filter(each -> each.path("Result").asText().matches("warning|error"))
        .map(
            each ->
                "%s %s: %s"
                    .formatted(
                        each.path("Code").asText(),
                        each.path("Subject").asText(),
                        each.path("Text").asText()))
        .toList();
  }

  private static void assertOnlyFinding(String pattern) {
    assertLinesMatch(List.of(pattern), findings());
  }

  private static boolean leaderHasMetric(String pattern) {
    String metrics = "curl -sf http://" + Cluster.address("n1") + ":9323/metrics";
    return cluster.sh("n1", metrics).matches("(?s).*" + pattern + ".*");
  }

  /** The nodes whose tasks respond through this node's published port and its virtual IP. */
  private static Set<String> servingNodes(String node, Task caller) {
    return Stream.of(
            new PortClient(cluster, SITE_PORT).pages(node, 20), services.pages(caller, "site", 20))
        .flatMap(Set::stream)
        .map(page -> page.replaceFirst("task (n\\d) .*", "$1"))
        .collect(Collectors.toSet());
  }

  @Test
  @Order(1)
  void nodesWithoutTheLabelUseAllTasksAndDoctorSaysSo() {
    new PortClient(cluster, SITE_PORT).awaitPages(NODES, 20, 2);
    assertOnlyFinding("label_ignored service/site: .* without the label zone: n1, n2, n3");
    String warnings = cluster.meshctl("n1", "service", "update", "-d", "site").err();
    assertTrue(warnings.contains("no effect until nodes have the label zone"), warnings);
  }

  @Test
  @Order(2)
  void portsAndVirtualIpsUseTheTasksOfTheirOwnSite() {
    Map<String, String> zones = Map.of("n1", "a", "n2", "A", "n3", "b");
    zones.forEach(
        (node, zone) ->
            cluster.meshctl(List.of("node", "update", "--label-add", "zone=" + zone, node)));
    for (String node : NODES) {
      Task caller = caller(node);
      await()
          .untilAsserted(
              () ->
                  assertEquals(
                      Set.of(node.equals("n3") ? "n3" : "n2"), servingNodes(node, caller)));
    }
    String trace = cluster.meshctl(List.of("trace", "client", "n3:" + SITE_PORT));
    assertTrue(trace.contains("the only backend at this node's site (zone=b)"), trace);
  }

  @Test
  @Order(3)
  void clientWithAffinityKeepsItsTaskAfterALostSyn() {
    Task caller = caller("n2");
    PortClient port = new PortClient(cluster, STICKY_PORT);
    port.awaitAnswers(NODES);
    Supplier<List<Set<String>>> pages =
        () -> List.of(port.pages("n2", 1), services.pages(caller, "sticky", 1));
    List<Set<String>> home = pages.get();
    cluster.link("n3", "rtt=300");
    // Every other SYN to port 80, behind the UDP, VXLAN, Ethernet and IP headers.
    cluster.sh(
        "underlay",
        """
        nft -f - <<'END'
        table netdev lose {
          chain syn {
            type filter hook egress device n3 priority 0
            udp dport 4789 @th,416,16 80 @th,504,8 2 numgen inc mod 2 == 0 counter drop
          }
        }
        END
        """);
    assertEquals(home, pages.get());
    String rules =
        cluster.sh("underlay", "nft list table netdev lose; nft delete table netdev lose");
    assertFalse(rules.contains("packets 0 "), rules);
  }

  @Test
  @Order(4)
  void farButHealthyLinkIsNoFindingAndTraceShowsIt() {
    assertEquals(List.of(), findings());
    String trace = cluster.meshctl(List.of("trace", caller("n1").id(), "sticky:80"));
    assertTrue(trace.matches("(?s).*to n3 .*round trip [34]\\d\\d ms, \\d+ % loss.*"), trace);
  }

  @Test
  @Order(5)
  void lossyLinkIsOneFindingWithItsFigures() {
    cluster.link("n3", "rtt=30 loss=3");
    assertOnlyFinding(
        "packet_loss node/n3: the link between n3 and n[12] loses packets: round trip \\d+ ms, \\d+ % loss; .*");
    // Probes are rare, so that it can take minutes until one is lost by chance.
    await()
        .atMost(Duration.ofMinutes(10))
        .until(() -> leaderHasMetric("meshd_link_loss_ratio.peer=.n3.. 0\\.0*[1-9]"));
  }

  @Test
  @Order(6)
  void slowLinkIsOneFindingAndItsNodeServes() {
    cluster.link("n3", "rtt=2000");
    // Until the leader has measured the link, it allows too little time for a new connection.
    await().until(() -> leaderHasMetric("meshd_link_round_trip_seconds.peer=.n3.. [2-9]"));
    assertOnlyFinding(
        "link_slow node/n3: the link between n3 and n[12] is slow: round trip 2\\d{3} ms, 0 % loss; .*");
    long timeouts = cluster.counter("n1", "ingress.attempt.timeout");
    assertEquals(1, new PortClient(cluster, STICKY_PORT).pages("n1", 1).size());
    assertEquals(timeouts, cluster.counter("n1", "ingress.attempt.timeout"));
    cluster.sh(
        "client",
        "curl -sf http://%s:%d/healthz/sticky".formatted(Cluster.address("n1"), HEALTH_PORT));
  }

  @Test
  @Order(7)
  void siteIsPreferredWithoutAManagerUntilItsTasksFail() {
    Task caller = caller("n2");
    Task near = Task.on("n2", services.running("site"));
    cluster.link("n3", "");
    cluster.script("stop", "--replaced", "n1").orFail();
    assertEquals(Set.of("n2"), servingNodes("n2", caller));
    services.sh(
        near,
        "nft 'table inet shut { chain in { type filter hook input priority 0; tcp dport 80 reject with tcp reset; }; }'");
    assertEquals(Set.of("n3"), servingNodes("n2", caller));
  }

  @Test
  @Order(8)
  void slowWorkerFindsItsManagerAgainAndRunsADeploy() {
    cluster.link("n3", "rtt=2000");
    cluster.start("n1");
    cluster.awaitLeader(List.of("n1"));
    List<Task> before = services.all("sticky");
    services.startIdle("late", "--constraint", "node.hostname==n3");
    services.awaitConverged("late");
    assertEquals(before, services.all("sticky"));
    assertEquals(3, before.size());
  }

  @Test
  @Order(9)
  @LongTier
  void slowWorkerKeepsItsTasksThroughItsRestartAndComesBackAfterAPowerCut() {
    List<Task> before = services.all("sticky");
    cluster.script("stop", "--replaced", "n3").orFail();
    cluster.start("n3");
    services.update("late", "--force");
    assertEquals(before, services.all("sticky"));
    cluster.cutPower("n3");
    cluster.start("n3");
    services.startIdle("later", "--constraint", "node.hostname==n3");
    services.awaitConverged("later");
  }
}
