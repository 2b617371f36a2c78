package io.meshd.testcluster.managers;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.Task;
import io.meshd.testcluster.peer.EchoPeer;
import java.util.List;

/**
 * The part of an upgrade's workload that needs 0.3: a policy, allow-lists, a floating address, and
 * ports for {@link OpenConnections}.
 */
final class UpgradeRules {
  static final int ECHO_PORT = 8082;
  static final int PRESERVING_PORT = 8083;

  private static final int LISTED_PORT = 8084;
  private static final String CLIENT = "10.99.0.254";
  private static final String FLOATING = "10.99.0.200";

  private final List<String> nodes;
  private final Cluster cluster;
  private final ServiceCommands services;
  private final List<Task> clients;
  private final List<String> servers;

  UpgradeRules(ReleasedCluster released, UpgradeWorkload workload) throws Exception {
    nodes = released.nodes();
    cluster = released.cluster();
    services = new ServiceCommands(cluster);
    StringBuilder echo = new StringBuilder("echo --network plain");
    for (String protocol : List.of("tcp", "udp")) {
      String port = " -p target=9000,protocol=" + protocol + ",published=";
      echo.append(port + ECHO_PORT).append(port + PRESERVING_PORT + ",client-address=preserve");
    }
    workload.createService(
        echo.toString(), ServiceCommands.program(EchoPeer.class, "answer", "9000"));
    workload.createService(
        "guarded --mode global --network secret --label io.meshd.allow-from=pair:80"
            + " -p target=80,published=%d,allow=%s".formatted(LISTED_PORT, CLIENT)
            + " -p target=80,published=80,floating-ip="
            + FLOATING,
        Cluster.pageServer(),
        "80");
    services.awaitTask("echo");
    List<Task> guarded = services.awaitRunning("guarded", nodes.size());
    List<Task> pair = services.awaitRunning("pair", nodes.size());
    clients = nodes.stream().map(node -> Task.on(node, pair)).toList();
    servers = nodes.stream().map(node -> services.address(Task.on(node, guarded), "eth0")).toList();
    nodes.forEach(node -> cluster.awaitPage(node, LISTED_PORT));
    assertEnforced();
  }

  /** Asserts that every node admits what the rules list, and drops the rest. */
  void assertEnforced() {
    for (int i = 0; i < nodes.size(); i++) {
      assertPolicy(clients.get((i + 1) % nodes.size()), nodes.get(i), servers.get(i));
      assertAllowList(nodes.get(i));
    }
    // The address moves when its node is upgraded.
    await().untilAsserted(() -> cluster.sh("client", "curl -fsS -m 5 http://" + FLOATING));
  }

  /** 0.9 has put the routing tables 48 to 50 and the nftables table meshd_ingress into tasks. */
  void assertReplyRoutesAreConverted() {
    Task task = services.awaitTask("echo");
    String list = "ip rule; ip route show table all; nft list tables";
    await()
        .untilAsserted(
            () -> {
              String all = services.sh(task, list);
              assertTrue(all.contains("meshd_replies"), all);
              assertFalse(
                  all.matches("(?s).*((lookup|table) (48|49|50)\\b|505\\d:|meshd_ingress).*"), all);
            });
  }

  /** An upgrade from 0.8 leaves the source of a port, and the next update changes it in place. */
  void assertUpdateChangesClientAddress(OpenConnections connections) {
    Task task = services.awaitTask("echo");
    String advice = "meshctl service update echo";
    await().until(() -> cluster.meshctl("n1", "doctor").out(), out -> out.contains(advice));
    List<String> trace = List.of("trace", CLIENT, "n2:" + ECHO_PORT);
    assertTrue(cluster.meshctl(trace).contains("sees the node's address on its network"));

    CommandResult update = cluster.meshctl("n1", "service", "update", "-d", "echo");
    assertTrue(
        update.ok() && update.err().contains("from the ingress network (10.0.0.0/24)"),
        update.err());
    await().until(() -> cluster.meshctl(trace).contains("sees the node's address 10.0.0."));
    connections.open("n1", ECHO_PORT, 2);
    assertEquals(task, services.awaitTask("echo"));
  }

  /** The policy lists TCP port 80, and not ICMP. */
  private void assertPolicy(Task client, String node, String server) {
    services.pages(client, server, 1);
    long before = cluster.counter(node, "dropped.policy_denied");
    assertEquals(1, services.exec(client, "ping", "-c1", "-W0.1", server).exitCode(), node);
    await("a policy drop on " + node)
        .until(() -> cluster.counter(node, "dropped.policy_denied") > before);
  }

  private void assertAllowList(String node) {
    String url = "http://" + Cluster.address(node) + ":" + LISTED_PORT;
    cluster.sh("client", "curl -fsS -m 60 " + url);
    long before = cluster.counter(node, "ingress.failed.not_allowed");
    assertFalse(
        cluster
            .run("client", "curl", "-fs", "-m", "60", "--interface", Cluster.outside(), url)
            .ok(),
        node);
    await("a refusal on " + node)
        .until(() -> cluster.counter(node, "ingress.failed.not_allowed") > before);
  }
}
