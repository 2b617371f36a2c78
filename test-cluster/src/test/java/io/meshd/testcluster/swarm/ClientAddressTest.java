package io.meshd.testcluster.swarm;

import static io.meshd.testcluster.harness.SharedCluster.NODES;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.network.ingress.StandInAddress;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import io.meshd.testcluster.harness.Task;
import io.meshd.testcluster.peer.Datagrams;
import io.meshd.testcluster.peer.SourceAddresses;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Published ports that keep the client's address: nginx and dnsmasq tell which one they see. All
 * namespaces of nodes and tasks have strict reverse path filters.
 */
@SharesCluster
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ClientAddressTest {
  private static final String CLIENT = "10.99.0.254";

  private static final String CLIENT_IPV6 = "fd00:99::fe";

  private static final String STAND_IN =
      StandInAddress.ofClient(InetAddress.ofLiteral(CLIENT_IPV6)).getHostAddress();

  /** Begins a command line with a shell in the node namespace. */
  private static final String NODE_NAMESPACE = "nsenter --net=/run/meshd/netns/meshd sh ";

  /** Namespaces of ended tasks may go meanwhile. */
  private static final String SET_STRICT_FILTERS =
      "for ns in /run/meshd/netns/*; do nsenter --net=$ns sh -c '%s' || [ ! -e $ns ] || exit 1; done"
          .formatted(RpFilters.setAll(1));

  private final Cluster cluster = Cluster.shared(ClientAddressTest.class);
  private final ServiceCommands services = new ServiceCommands(cluster);

  /** Reverse path filters of each node before the tests. */
  private final Map<String, String> filtersBefore = new HashMap<>();

  @BeforeAll
  void createNetworks() {
    for (String node : NODES) {
      filtersBefore.put(node, cluster.sh(node, NODE_NAMESPACE + "-c '" + RpFilters.LIST + "'"));
    }
    cluster.createNetwork("net");
    cluster.createNetwork("both", "--ipv6");
    cluster.sh("client", "ip -6 addr add " + CLIENT_IPV6 + "/64 dev eth0 nodad");
    NODES.forEach(node -> cluster.sh(node, "ip -6 addr add " + ipv6(node) + "/64 dev eth0 nodad"));
  }

  @AfterAll
  void down() {
    filtersBefore.forEach(
        (node, said) -> {
          String before = said.replaceAll("(\\S+):(\\d)", "echo $2 >$1 || [ ! -e $1 ]");
          cluster.sh(node, NODE_NAMESPACE + "-s <<'END'\n" + before + "\nEND");
        });
    cluster.sh("client", "ip addr del " + CLIENT_IPV6 + "/64 dev eth0 || true");
    NODES.forEach(node -> cluster.sh(node, "ip addr del " + ipv6(node) + "/64 dev eth0 || true"));
    cluster.close();
  }

  @Test
  void nginxSeesClientAddressThroughEveryNode() {
    services.create(
        "web",
        List.of("--network", "net", "--replicas", "2", "-p", preserved(8080, 80)),
        Cluster.nginx(),
        "80",
        "bulk");
    filterStrictly();
    for (String node : NODES) {
      awaitSeen(node, 8080, CLIENT);
      // From an address behind the client, which nodes reach by a route.
      assertEquals(
          Cluster.outside(),
          cluster
              .sh("client", curl("--interface " + Cluster.outside() + " " + url(node, 8080)))
              .strip());
    }
    // Many parallel requests through all nodes, from the same 500 client ports.
    String seen =
        cluster.sh(
            "client",
            "for n in 1 2 3; do curl -sS -m 60 -H 'Connection: close' --local-port 40000-40499"
                + " --parallel --parallel-immediate --parallel-max 60"
                + " \"http://10.99.0.$n:8080/who?[1-150]\" & done; wait");
    assertEquals(450, seen.lines().filter(CLIENT::equals).count(), seen);
    assertTrue(counter("n2", "kept") >= 150, "kept on n2");
    String sum = cluster.sh("client", "seq 1000000 3097151 | md5sum");
    for (String node : NODES) {
      String url = "http://" + Cluster.address(node) + ":8080/bulk";
      assertEquals(sum, cluster.sh("client", curl(url + " | md5sum")), node);
    }

    // 1,100 connections at a time exceed the ports of a slice: the rest use stand-ins.
    String load = cluster.sh("client", "hey -c 1100 -n 3300 -t 120 http://10.99.0.1:8080/who 2>&1");
    assertTrue(load.contains("[200]	3300 responses"), load);
    assertTrue(counter("n1", "fallback.slice_exhausted") > 0, "more than the slice has");

    String restarted = services.awaitRunning("web", 2).getFirst().node();
    cluster.kill(restarted);
    cluster.start(restarted);
    for (String node : NODES) {
      awaitSeen(node, 8080, CLIENT);
    }

    // An IPv6 client is answered; nginx sees a stand-in, and the node counts the reason.
    assertEquals(STAND_IN, cluster.sh("client", curl("'http://[fd00:99::3]:8080/who'")).strip());
    assertEquals(1, counter("n3", "fallback.ipv6_client"));
    String own = cluster.sh("n3", curl("http://127.0.0.1:8080/who"));
    assertTrue(own.startsWith("10.0."), own);
    assertEquals(1, counter("n3", "fallback.node_client"));

    // Looks for the tasks anew: the restart of a slow daemon may have replaced one.
    assertOtherPortsDoNotDisturb(services.awaitRunning("web", 2).getFirst());
    services.remove("web");
  }

  /** The client keeps its connections open, so that they use up the slices. */
  @Test
  void outsiderGetsStandInsOrIsRefused() {
    services.create(
        "sources",
        List.of(
            "--network",
            "net",
            "-p",
            preserved(8060, 80),
            "-p",
            "8061:80",
            "--label",
            "io.meshd.port.8061.client-address=preserve-strict"),
        ServiceCommands.program(SourceAddresses.class, "answer", "80"));
    filterStrictly();
    String standIn = StandInAddress.ofClient(InetAddress.ofLiteral(CLIENT)).getHostAddress();
    for (String node : NODES) {
      for (int port : List.of(8060, 8061)) {
        String ask =
            "curl -s -m 3 --http0.9 --interface " + Cluster.outside() + " " + url(node, port);
        await(node)
            .until(
                () ->
                    cluster.run("client", "sh", "-c", ask).out().strip().equals(Cluster.outside()));
      }
      String seen =
          cluster
              .run(
                  "client",
                  ServiceCommands.program(
                      SourceAddresses.class, "ask", Cluster.address(node), "8060", "1020"))
              .orFail();
      assertLinesMatch(
          List.of(CLIENT, standIn, "248[.]0[.]0[.][0-9]+"), seen.lines().toList(), node);
    }
    assertEquals(
        "",
        cluster
            .run("client", "curl", "-s", "-m", "60", "--http0.9", "http://[fd00:99::1]:8061")
            .out());
    assertEquals(1, cluster.counter("n1", "ingress.preserve.8061/tcp.fallback.ipv6_client"));

    String trace = cluster.meshctl(List.of("trace", CLIENT_IPV6, "n1:8060"));
    assertTrue(trace.contains("stand-in address " + STAND_IN), trace);
    trace = cluster.sh("n1", "meshctl trace " + CLIENT_IPV6 + " n1:8061 2>&1 || true");
    assertTrue(trace.contains("ingress.failed.client_address"), trace);
    services.remove("sources");
  }

  /** Checks that changes of other ports leave a task's reply rules as its own ports need them. */
  private void assertOtherPortsDoNotDisturb(Task task) {
    assertTrue(replyRules(task).contains("sport 80 "), replyRules(task));
    List<Task> before = services.awaitRunning("web", 2);
    cluster.meshctl(
        List.of("service", "update", "-d", "--publish-add", "published=8081,target=81", "web"));
    awaitSeen("n1", 8080, CLIENT);
    Process held =
        cluster.background(
            cluster.state().resolve("held"),
            "client",
            "curl",
            "-sS",
            "--limit-rate",
            "100k",
            "-o",
            "/dev/null",
            "http://" + Cluster.address("n1") + ":8080/bulk");
    await().until(() -> clientConnections(before) == 1);
    cluster.meshctl(List.of("service", "update", "-d", "--publish-rm", "80", "web"));
    // The open connection has lost its way back: both ends get a reset.
    await().until(() -> cluster.sh("client", "ss -Htn state established dport = :8080").isEmpty());
    held.destroy();
    await().until(() -> clientConnections(before) == 0);
    await().until(() -> replyRules(task).isEmpty());
    cluster.meshctl(
        List.of("service", "update", "-d", "--publish-add", "published=8080,target=80", "web"));
    await()
        .until(() -> NODES.stream().allMatch(node -> seenAddress(node, 8080).startsWith("10.0.")));
    assertEquals(before, services.awaitRunning("web", 2), "the tasks are the same");
  }

  @Test
  void nginxSeesClientAddressInProxyHeader() {
    services.create(
        "announced",
        List.of("--replicas", "2", "-p", "published=8090,target=80,client-address=proxy-v2"),
        Cluster.nginx(),
        "80",
        "proxy_protocol");
    for (String node : NODES) {
      awaitSeen(node, 8090, CLIENT);
      assertEquals(
          Cluster.outside(),
          cluster
              .sh("client", curl("--interface " + Cluster.outside() + " " + url(node, 8090)))
              .strip());
    }
    services.remove("announced");
  }

  @Test
  void dnsServerSeesClientAddress() {
    services.create(
        "dns",
        List.of("--replicas", "1", "-p", preserved(5300, 53) + ",protocol=udp"),
        ServiceCommands.nameServer(
            "--edns-packet-max=8192",
            "--txt-record=big.test," + String.join(",", longTexts()),
            "--address=/one.test/10.1.1.1"));
    filterStrictly();
    for (String node : NODES) {
      await(node).until(() -> dig(node, "+time=3", "one.test A").equals("10.1.1.1"));
      assertEquals("10.1.1.1", dig(node, "-b " + Cluster.outside(), "one.test A"));
      // An answer larger than a frame comes in fragments.
      String big = dig(node, "+bufsize=8192 +notcp +ignore", "big.test TXT");
      assertTrue(big.length() > 3000, node + ": " + big.length());
    }
    String log = cluster.meshctl(List.of("service", "logs", "dns"));
    assertTrue(log.contains("one.test from " + CLIENT), log);
    assertTrue(log.contains("one.test from " + Cluster.outside()), log);
    assertEquals(0, log.lines().filter(line -> line.contains("from 10.0.")).count(), log);
    services.remove("dns");
  }

  @Test
  void unboundUdpSocketSeesClientOfFragmentedDatagrams() {
    services.create(
        "echo",
        List.of("--network", "net", "-p", preserved(7000, 7000) + ",protocol=udp"),
        ServiceCommands.program(Datagrams.class, "echo", "7000"));
    filterStrictly();
    awaitEcho(7000, CLIENT, NODES.stream().map(Cluster::address).toList());
    awaitEcho(7000, STAND_IN, NODES.stream().map(ClientAddressTest::ipv6).toList());
    services.remove("echo");
  }

  /** Waits until each server reports this client for a small and for a fragmented datagram. */
  private void awaitEcho(int port, String client, List<String> servers) {
    String[] ask =
        ServiceCommands.program(
            Datagrams.class, "ask", String.join(",", servers), Integer.toString(port), "4,5000");
    List<String> seen = new ArrayList<>();
    servers.forEach(_ -> seen.addAll(List.of(client + " 4", client + " 5000")));
    await()
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() -> assertEquals(seen, cluster.run("client", ask).out().lines().toList()));
  }

  private static String ipv6(String node) {
    return "fd00:99::" + node.substring(1);
  }

  /** Uses an overlay with IPv6. A server that listens on IPv4 alone gets IPv6 clients over IPv4. */
  @Test
  void serversSeeIpv6ClientAddress() {
    services.start(
        "both",
        List.of("--network", "both", "--replicas", "2", "-p", preserved(8070, 80)),
        Cluster.nginx());
    services.start(
        "both-echo",
        List.of("--network", "both", "-p", preserved(7070, 7000) + ",protocol=udp"),
        ServiceCommands.program(Datagrams.class, "echo", "7000"));
    services.start(
        "ipv4-alone",
        List.of("--network", "both", "-p", preserved(8071, 80)),
        "sh",
        "-c",
        "cd $(mktemp -d -p /run) && echo here > index.html && exec busybox httpd -f -p 0.0.0.0:80");
    services.awaitConverged("both", "both-echo", "ipv4-alone");
    for (String node : NODES) {
      awaitSeen(node, 8070, CLIENT);
      String who = "'http://[" + ipv6(node) + "]:8070/who'";
      String four = "for i in 1 2 3 4; do " + curl(who) + " || exit 1; done";
      assertEquals(
          List.of(CLIENT_IPV6, CLIENT_IPV6, CLIENT_IPV6, CLIENT_IPV6),
          cluster.sh("client", four).lines().toList(),
          node);
      String ask = curl("'http://[" + ipv6(node) + "]:8071/'");
      await(node).until(() -> cluster.run("client", "sh", "-c", ask).out().equals("here"));
    }
    awaitEcho(7070, "fd00:99:0:0:0:0:0:fe", NODES.stream().map(ClientAddressTest::ipv6).toList());
    services.remove("both", "both-echo", "ipv4-alone");
  }

  private static List<String> longTexts() {
    List<String> texts = new ArrayList<>();
    for (int i = 0; i < 16; i++) {
      texts.add(Character.toString('a' + i).repeat(250));
    }
    return texts;
  }

  private String dig(String node, String options, String question) {
    return cluster
        .run(
            "client",
            "sh",
            "-c",
            "dig +short +tries=1 +time=20 @"
                + Cluster.address(node)
                + " -p 5300 "
                + options
                + " "
                + question)
        .out()
        .strip();
  }

  private static String preserved(int published, int target) {
    return "published=" + published + ",target=" + target + ",client-address=preserve";
  }

  private void filterStrictly() {
    NODES.forEach(node -> cluster.sh(node, SET_STRICT_FILTERS));
  }

  private static String url(String node, int port) {
    return "http://" + Cluster.address(node) + ":" + port + "/who";
  }

  private static String curl(String rest) {
    return "curl -sS -m 60 " + rest;
  }

  private String seenAddress(String node, int port) {
    return cluster.run("client", "curl", "-sS", "-m", "3", url(node, port)).out().strip();
  }

  private void awaitSeen(String node, int port, String client) {
    await(node + ":" + port).until(() -> seenAddress(node, port).equals(client));
  }

  /** Counts the tasks' open connections that come from the client's own address. */
  private long clientConnections(List<Task> tasks) {
    return tasks.stream()
        .map(task -> services.sh(task, "ss -Htn state established sport = :80 dst " + CLIENT))
        .flatMap(String::lines)
        .count();
  }

  private String replyRules(Task task) {
    return cluster.sh(
        task.node(),
        "nsenter --net=/run/meshd/netns/" + task.id() + " ip rule show | grep 47891 || true");
  }

  /** Returns a counter of the node for port 8080. */
  private long counter(String node, String name) {
    return cluster.counter(node, "ingress.preserve.8080/tcp." + name);
  }
}
