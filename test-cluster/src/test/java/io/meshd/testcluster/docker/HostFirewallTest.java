package io.meshd.testcluster.docker;

import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.NodeApi;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** DOCKER-USER beside a real Engine, on n1 and on n2, which has {@code flow-cache: kernel}. */
@SharesCluster(SharesCluster.Shape.DOCKER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class HostFirewallTest {
  private static final List<String> NODES = List.of("n1", "n2");
  private static final String TO_CONTAINERS =
      "DOCKER-USER -m iprange --dst-range 172.18.0.2-172.18.0.9 -j DROP";

  private final Cluster cluster = Cluster.shared(HostFirewallTest.class);

  @BeforeAll
  void publishNameServer() {
    new ServiceCommands(cluster)
        .start(
            "dns",
            List.of("-p", "5353:53/tcp", "-p", "5353:53/udp"),
            ServiceCommands.nameServer("--address=/one.test/10.1.1.1"));
    for (String node : NODES) {
      await(node + " answers").until(() -> answers(node) == 2);
    }
  }

  @AfterEach
  void removeRules() {
    for (String node : NODES) {
      cluster.sh(node, "iptables -F DOCKER-USER; iptables -A DOCKER-USER -j RETURN");
    }
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  private boolean hasNftablesBackend() {
    return cluster.sh("n1", "nft list tables").contains("docker-bridges");
  }

  /** How many of TCP and UDP answer. */
  private long answers(String node) {
    String dig = "dig +short +time=1 +tries=1 -p 5353 @" + Cluster.address(node) + " one.test";
    return cluster
        .sh("client", dig + " & " + dig + " +tcp; wait")
        .lines()
        .filter("10.1.1.1"::equals)
        .count();
  }

  @Test
  void catchAllDropClosesIngressPortsAndLeavesClusterWorking() {
    NODES.forEach(node -> cluster.sh(node, "iptables -I DOCKER-USER -j DROP"));
    for (String node : NODES) {
      await(node + " is closed").until(() -> answers(node) == 0);
    }
    // These requests cross VXLAN, or the control port, of the closed nodes.
    await("n3 answers").until(() -> answers("n3") == 2);
    cluster.meshctl(List.of("service", "logs", "dns"));

    cluster.sh("n2", "iptables -I DOCKER-USER -i eth0 -j ACCEPT");
    await("n2 answers").until(() -> answers("n2") == 2);
  }

  @Test
  void doctorAndTraceQuoteRuleThatRestrictsAPort() {
    String rule = "--ctorigdstport 5353 -j REJECT";
    cluster.sh(
        "n2", "iptables -I DOCKER-USER -i eth0 -p tcp ! -s 10.99.0.254 -m conntrack " + rule);

    String denied = cluster.meshctl("n1", "trace", "n1", "n2:5353").out();
    assertTrue(denied.contains(rule) && denied.contains("ends: host_firewall"), denied);
    String listed = cluster.meshctl("n1", "trace", "10.99.0.254", "n2:5353").out();
    assertTrue(listed.contains("listener") && !listed.contains(rule), listed);

    await()
        .untilAsserted(
            () -> {
              String doctor = cluster.meshctl("n1", "doctor").out();
              assertEquals(
                  List.of(true),
                  doctor
                      .lines()
                      .filter(line -> line.contains("5353/tcp is not reachable from n1"))
                      .map(line -> line.contains(rule))
                      .toList(),
                  doctor);
            });
  }

  @Test
  void doctorQuotesRuleThatRestrictsAHostModePort() {
    cluster.sh(
        "n1",
        "docker service create -d --no-resolve-image --name direct --constraint node.hostname==n2"
            + " -p mode=host,published=5354,target=54 --stop-signal KILL busybox httpd -f -p 54");
    new ServiceCommands(cluster).awaitConverged("direct");
    String rule = "--dport 54 -j REJECT";
    cluster.sh("n2", "iptables -I DOCKER-USER -i eth0 -o docker0 ! -s 10.99.0.254 -p tcp " + rule);
    if (hasNftablesBackend()) {
      String fix = "iptables -I FORWARD -j DOCKER-USER";
      await().until(() -> cluster.meshctl("n1", "doctor").out(), out -> out.contains(fix));
      cluster.sh("n2", fix);
    }

    await()
        .untilAsserted(
            () -> {
              String doctor = cluster.meshctl("n1", "doctor").out();
              assertEquals(
                  List.of(true),
                  doctor
                      .lines()
                      .filter(line -> line.contains("5354/tcp is not reachable from n1"))
                      .map(line -> line.contains(rule) && line.contains(" note "))
                      .toList(),
                  doctor);
            });
    cluster.meshctl(List.of("service", "rm", "direct"));
  }

  @Test
  void doctorAndImportReportRuleThatCannotBeApplied() throws IOException {
    cluster.sh("n1", "iptables -I " + TO_CONTAINERS);
    String fix = "iptables -I DOCKER-USER -p tcp -m conntrack --ctorigdstport %d -j DROP";
    CommandResult doctor = cluster.meshctl("n1", "doctor", "--local");
    assertFalse(doctor.ok());
    assertTrue(doctor.out().contains(fix.formatted(5353)), doctor.out());

    Path saved =
        Files.writeString(
            cluster.state().resolve("firewall-swarm.json"),
            """
            {"Format": 1, "Swarm": {}, "Services": [{"ID": "s1",
              "Spec": {"Name": "db", "Mode": {"Replicated": {"Replicas": 1}},
                "TaskTemplate": {"ContainerSpec": {"Image": "busybox"}}},
              "Endpoint": {"Ports": [{"Protocol": "tcp", "TargetPort": 5432,
                "PublishedPort": 5432, "PublishMode": "ingress"}]}}]}
            """);
    String[] dryRun = {"swarm", "import", "--dry-run", saved.toString()};
    CommandResult refused = cluster.meshctl("n1", dryRun);
    assertEquals(1, refused.exitCode(), refused.out());
    assertTrue(refused.err().contains(fix.formatted(5432)), refused.err());
    cluster.sh("n1", fix.formatted(5432));
    cluster.meshctl("n1", dryRun).orFail();

    cluster.sh("n2", "iptables -I " + TO_CONTAINERS);
    CommandResult other = cluster.meshctl("n1", dryRun);
    assertEquals(1, other.exitCode(), other.out());
    assertTrue(other.err().contains("error: firewall of n2: "), other.err());
  }

  @Test
  void doctorReportsThatTheEngineLostItsNatRules() {
    String finding = "Engine's NAT rules are missing";
    assertFalse(cluster.meshctl("n1", "doctor", "--local").out().contains(finding));
    boolean nftables = hasNftablesBackend();
    cluster.sh(
        "n1",
        nftables
            ? "nft list table ip docker-bridges >/run/nat.rules && nft delete table ip docker-bridges"
            : "iptables-save -t nat >/run/nat.rules && iptables -t nat -F");
    try {
      await()
          .until(
              () -> cluster.meshctl("n1", "doctor", "--local").out(), out -> out.contains(finding));
    } finally {
      cluster.sh(
          "n1",
          (nftables ? "nft -f" : "iptables-restore") + " /run/nat.rules && rm /run/nat.rules");
    }
  }

  /** The list of findings has them, which needs no probe; doctor shows that list too. */
  @Test
  void changedBridgeOfTheEngineIsAnErrorUntilTheFixIsRun() {
    cluster
        .engine("n1", "network create -o com.docker.network.bridge.name=own0 own".split(" ", -1))
        .orFail();
    cluster
        .engine("n1", "run -d --name bridged --network own busybox sleep 1000".split(" ", -1))
        .orFail();
    String subnet = "$(ip -4 route show dev own0 | cut -d' ' -f1)";
    NodeApi manager = new NodeApi(cluster.state(), "n1");
    Supplier<List<String>> fixes =
        () ->
            manager
                .get("/mesh/v1/overview")
                .path("Findings")
                .valueStream()
                .filter(one -> one.path("Code").asText().equals("egress_broken"))
                .map(one -> one.path("Fix").asText().split("`", -1)[1])
                .toList();
    try {
      for (String fault :
          List.of(
              "ip route del " + subnet, "ip link set own0 down", "ip -4 address flush dev own0")) {
        cluster.sh("n1", fault);
        cluster.sh("n1", await(fault).until(fixes::get, found -> found.size() == 1).getFirst());
        await("the repair").until(fixes::get, List::isEmpty);
      }
      await("egress")
          .until(
              () ->
                  cluster
                      .engine("n1", "exec", "bridged", "ping", "-c1", "-W1", Cluster.outside())
                      .ok());
    } finally {
      cluster.engine("n1", "rm", "-f", "bridged").orFail();
      cluster.engine("n1", "network", "rm", "own").orFail();
    }
  }

  @Test
  void neighbourFindsNoResolverOnBridge() {
    String[] listener =
        cluster
            .sh("n1", "nft list chain ip meshd_names prerouting | grep -m1 -o 'dnat to .*'")
            .strip()
            .split("[ :]", -1);
    String address = listener[2];
    cluster.sh("client", "ip route add " + address + " via " + Cluster.address("n1"));
    try {
      await("the route works").until(() -> cluster.run("client", "ping", "-c1", address).ok());
      CommandResult query =
          cluster.run(
              "client", "dig", "+time=1", "+tries=1", "-p", listener[3], "@" + address, ".");
      assertTrue(query.out().contains("timed out"), query.out());
    } finally {
      cluster.sh("client", "ip route del " + address);
    }
  }
}
