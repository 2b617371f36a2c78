package io.meshd.testcluster.swarm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import io.meshd.testcluster.peer.Requests;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Floating addresses in subnets that only the workers and the client have. The tests of {@code
 * -Dmeshd.long=true} need a machine on which no daemon stalls for seconds.
 */
@SharesCluster
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class FloatingAddressTest {
  private static final String IPV4 = "10.98.0.50";
  private static final String IPV6 = "fd00:98::50";
  private static final List<String> SERVERS = List.of(IPV4 + ":8080", "[" + IPV6 + "]:8080");
  private static final List<String> WORKERS = List.of("n2", "n3");
  private static final String LABEL = "io.meshd.port.8080.floating-ip";
  private static final String CONSTRAINTS = "io.meshd.floating-constraints";
  private static final String EXCLUSIVE = "io.meshd.floating-exclusive";

  private final Cluster cluster = Cluster.shared(FloatingAddressTest.class);
  private final ServiceCommands services = new ServiceCommands(cluster);

  @BeforeAll
  void start() {
    subnets("client", "replace");
    subnets("n2", "replace");
    services.startPageServer(
        "web", "--mode", "global", "-p", "8080:80", "--label", LABEL + "=" + IPV4 + "," + IPV6);
    awaitHolder("n2");
    subnets("n3", "replace");
  }

  @AfterAll
  void down() {
    try {
      for (String host : List.of("client", "n2", "n3")) {
        subnets(host, "replace");
        subnets(host, "delete");
      }
    } finally {
      cluster.close();
    }
  }

  private void subnets(String host, String verb) {
    cluster.sh(
        host,
        "ip addr %1$s 10.98.0.%2$s/24 dev eth0 && ip addr %1$s fd00:98::%2$s/64 dev eth0 nodad"
            .formatted(verb, host.equals("client") ? "254" : host.substring(1)));
  }

  private boolean has(String node, String address) {
    return !cluster.sh(node, "ip -o addr show to " + address).isBlank();
  }

  private List<String> holders(String address) {
    return WORKERS.stream().filter(node -> has(node, address)).toList();
  }

  private String holder() {
    return CommandWait.await("one holder").until(() -> holders(IPV4), h -> h.size() == 1).get(0);
  }

  private static String other(String worker) {
    return worker.equals("n2") ? "n3" : "n2";
  }

  private String page(String server) {
    return cluster.run("client", "curl", "-sgf", "-m", "3", "http://" + server + "/").out();
  }

  private void awaitHolder(String node) {
    CommandWait.await(node + " has both addresses, and they respond")
        .until(
            () ->
                has(node, IPV4)
                    && has(node, IPV6)
                    && SERVERS.stream().noneMatch(server -> page(server).isEmpty()));
  }

  private void awaitOnlyHolder(String node) {
    awaitHolder(node);
    CommandWait.await("the other node has no address")
        .until(() -> !has(other(node), IPV4) && !has(other(node), IPV6));
  }

  /** Waits until the node stands by: it is ready, has its task, and knows the holder. */
  private void awaitStandby(String node) {
    CommandWait.await("a task on " + node)
        .until(() -> cluster.run(node, "pgrep", "-f", "^busybox httpd").ok());
    services.awaitRunning("web", 3);
    awaitFinding(node, IPV4 + " of web is held by " + other(node));
  }

  private void awaitFinding(String node, String text) {
    CommandWait.await(text)
        .until(
            () -> cluster.meshctl(node, "doctor", "--local", "--all").out().replaceAll("\\s+", " "),
            findings -> findings.contains(text));
  }

  private void assertStays(String node) {
    CommandWait.await("the addresses stay")
        .during(Duration.ofSeconds(6))
        .until(() -> holders(IPV4).equals(List.of(node)) && holders(IPV6).equals(List.of(node)));
  }

  /** The namespaces of a node respond to ARP for a moment after its processes are gone. */
  private void cutPower(String node) {
    cluster.cutNetwork(node);
    cluster.cutPower(node);
  }

  private void powerOn(String node) {
    cluster.start(node);
    subnets(node, "replace");
  }

  @Test
  void clientThatKeepsAskingIsServedAgainAfterPowerLossOfHolder() throws IOException {
    String victim = holder();
    Path log = cluster.state().resolve("floating-client");
    String ask = "curl -sgf -m 3 -o /dev/null -w '%{remote_ip} %{http_code}\\n' http://$s/";
    Process client =
        cluster.background(
            log,
            "client",
            "sh",
            "-fc",
            "while :; do for s in "
                + String.join(" ", SERVERS)
                + "; do "
                + ask
                + "; done; sleep 0.2; done");
    try {
      awaitResponses(log, 0);
      cutPower(victim);
      try {
        CommandWait.await("the other node has both addresses")
            .until(() -> has(other(victim), IPV4) && has(other(victim), IPV6));
        awaitResponses(log, Files.readString(log).length());
        CommandWait.await("the counter names the holder")
            .until(() -> cluster.counter(other(victim), "floating.held." + IPV4) == 1);
      } finally {
        powerOn(victim);
      }
    } finally {
      client.destroy();
    }
  }

  @Test
  void constraintsMoveAddressesAndTraceNamesTheHolder() {
    String target = other(holder());
    cluster.meshctl(
        List.of(
            "service",
            "update",
            "-d",
            "--label-add",
            CONSTRAINTS + "=node.hostname==" + target,
            "web"));
    try {
      awaitOnlyHolder(target);
      for (String server : SERVERS) {
        CommandWait.await("the trace begins at the holder")
            .until(
                () -> cluster.meshctl("n1", "trace", "client", server),
                trace -> trace.ok() && trace.out().contains("is held by " + target));
      }
    } finally {
      cluster.meshctl(List.of("service", "update", "-d", "--label-rm", CONSTRAINTS, "web"));
    }
  }

  @Test
  void ownPortsAreClosedAndLabelClosesAllOthers() {
    String node = holder();
    awaitOnlyHolder(node);
    Process server =
        cluster.background(
            cluster.state().resolve("host-server"), node, "busybox", "httpd", "-f", "-p", "2222");
    // As the Engine translates a host-mode port.
    cluster.sh(
        node,
        "nft 'table ip translated { chain prerouting { type nat hook prerouting priority dstnat;"
            + " tcp dport 2223 dnat to %s:2222; }; }'".formatted(Cluster.address(node)));
    try {
      awaitOpen(IPV4 + "/2222", IPV6 + "/2222", IPV4 + "/2223", Cluster.address(node) + "/2377");
      assertClosed(IPV4 + "/2377", IPV6 + "/2377", IPV4 + "/7946");

      cluster.meshctl(List.of("service", "update", "-d", "--label-add", EXCLUSIVE + "=1", "web"));
      for (String worker : WORKERS) {
        CommandWait.await(worker + " has the rules")
            .until(() -> filter(worker), rules -> rules.contains("\tcounter packets"));
      }
      String[] others = {IPV4 + "/2222", IPV6 + "/2222", IPV4 + "/2223", IPV4 + "/2377"};
      assertClosed(others);
      awaitOpen(IPV4 + "/8080", IPV6 + "/8080", Cluster.address(node) + "/2222");
      for (String address : List.of(IPV4, IPV6)) {
        cluster.sh("client", "ip neigh flush to " + address);
        CommandWait.await("a ping's reply")
            .until(() -> cluster.run("client", "ping", "-c1", "-W1", address).ok());
      }
      CommandWait.await("trace names the label")
          .until(
              () -> cluster.meshctl("n1", "trace", "client", IPV4 + ":2222").out(),
              trace -> trace.contains("floating_exclusive"));

      if (Boolean.getBoolean("meshd.long")) {
        cluster.sh(node, "nft delete table inet meshd_floating_ports");
        CommandWait.await("the rules are back").until(() -> !filter(node).isEmpty());
        cluster.script("stop", "--replaced", node).orFail();
        assertTrue(has(node, IPV4));
        assertClosed(others);
        cluster.start(node);
        awaitOnlyHolder(node);
        assertClosed(others);
      }
    } finally {
      cluster.meshctl(List.of("service", "update", "-d", "--label-rm", EXCLUSIVE, "web"));
      cluster.sh(node, "nft delete table ip translated");
      server.descendants().forEach(ProcessHandle::destroy);
      server.destroy();
    }
  }

  private String filter(String node) {
    return cluster.sh(node, "nft list table inet meshd_floating_ports 2>/dev/null; true");
  }

  /** Those of the servers, each as ADDRESS/PORT, that accept the client's connection. */
  private List<String> accepting(String... servers) {
    String script =
        "for s in %s; do (timeout 1 bash -c \"</dev/tcp/$s\" && echo $s) & done; wait"
            .formatted(String.join(" ", servers));
    return cluster.sh("client", script).lines().toList();
  }

  private void awaitOpen(String... servers) {
    for (String server : servers) {
      CommandWait.await(server + " accepts").until(() -> !accepting(server).isEmpty());
    }
  }

  private void assertClosed(String... servers) {
    assertEquals(List.of(), accepting(servers));
  }

  /** Drops a node's matching packets in both directions while {@code meanwhile} runs. */
  private void block(String node, String match, Runnable meanwhile) {
    cluster.sh(
        node,
        """
        nft 'table netdev blocked {
          chain in { type filter hook ingress device eth0 priority 0; %1$s drop; }
          chain out { type filter hook egress device eth0 priority 0; %1$s drop; }
        }'
        """
            .formatted(match));
    try {
      meanwhile.run();
    } finally {
      cluster.sh(node, "nft delete table netdev blocked");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"ip daddr 10.99.0.0/24", "udp dport 4789"})
  @LongTier
  void addressesLeaveHolderThatIsCutOffButHasItsLink(String match) {
    String first = settledHolder();
    block(
        first,
        match,
        () -> {
          long begun = System.nanoTime();
          CommandWait.await("the address moves").until(() -> has(other(first), IPV4));
          Duration took = Duration.ofNanos(System.nanoTime() - begun);
          System.out.println(match + ": moved after " + took);
          assertTrue(took.toSeconds() < 15, took.toString());
          awaitOnlyHolder(other(first));
          assertStays(other(first));
        });
    assertStays(other(first));
  }

  @Test
  @LongTier
  void standbyNodeWatchesHolderByUnicast() {
    String standby = other(settledHolder());
    for (String requests :
        List.of("arp dst host " + IPV4, "icmp6 and ip6[40] = 135 and ip6[63] = 0x50")) {
      String frames =
          cluster.sh(standby, "tcpdump -Z root -penl -c 4 -Q out -i eth0 '" + requests + "'");
      assertFalse(frames.contains("> ff:ff:") || frames.contains("> 33:33:"), frames);
    }
  }

  @Test
  @LongTier
  void portOfAHostProgramIsRefusedWithTheRemedy() {
    Process server =
        cluster.background(
            cluster.state().resolve("host-server"), "n1", "busybox", "httpd", "-f", "-p", "2222");
    try {
      CommandWait.await("the program listens")
          .until(() -> !cluster.sh("n1", "ss -Htln sport = 2222").isBlank());
      CommandResult refused =
          cluster.meshctl(
              "n1",
              "service",
              "update",
              "-d",
              "--publish-add",
              "published=2222,target=80,floating-ip=" + IPV4,
              "web");
      assertTrue(refused.err().contains("listen only on each node's own addresses"), refused.err());
    } finally {
      server.descendants().forEach(ProcessHandle::destroy);
      server.destroy();
    }
  }

  private static void awaitResponses(Path log, int from) {
    CommandWait.await("responses from both addresses")
        .until(
            () -> Files.readString(log).substring(from),
            text -> text.contains(IPV4 + " 200") && text.contains(IPV6 + " 200"));
  }

  /** Makes a change while a client opens 100 connections a second, none of which may fail. */
  private void assertNoRequestFails(Runnable change) throws IOException, InterruptedException {
    Path directory = Files.createTempDirectory(cluster.state(), "floating");
    Path done = directory.resolve("done");
    long before = accepted();
    Process client =
        cluster.background(
            directory.resolve("log"),
            "client",
            ServiceCommands.program(
                Requests.class, "4", "40", "100", done.toString(), SERVERS.get(0), SERVERS.get(1)));
    try {
      CommandWait.await("the client runs").until(() -> accepted() > before + 50);
      change.run();
    } finally {
      Files.createFile(done);
      client.waitFor();
    }
    String result = Files.readString(directory.resolve("log")).strip();
    System.out.println(result);
    assertTrue(result.endsWith(" requests, 0 failed"), result);
  }

  /** Connections that the client has opened. */
  private long accepted() {
    return Long.parseLong(
        cluster.sh("client", "awk '/^Tcp: [0-9]/ {print $6}' /proc/net/snmp").strip());
  }

  private String settledHolder() {
    String holder = holder();
    awaitOnlyHolder(holder);
    awaitStandby(other(holder));
    return holder;
  }

  @Test
  @LongTier
  void noRequestFailsAtDrainAndCleanStopAndAddressesDoNotMoveBack() throws Exception {
    String first = settledHolder();
    String second = other(first);
    assertNoRequestFails(
        () -> {
          cluster.meshctl(List.of("node", "update", "--availability", "drain", first));
          awaitOnlyHolder(second);
          cluster.meshctl(List.of("node", "update", "--availability", "active", first));
          awaitStandby(first);
          assertStays(second);
          cluster.stop(second);
          awaitOnlyHolder(first);
        });
    assertFalse(cluster.sh(second, "nft list tables").contains("floating"));
    cluster.start(second);
    awaitStandby(second);
    assertStays(first);
  }

  @Test
  @LongTier
  void addressesStayWhileDaemonIsReplaced() {
    String holder = settledHolder();
    long taken = cluster.counter(other(holder), "floating.taken." + IPV4);
    cluster.script("stop", "--replaced", holder).orFail();
    assertStays(holder);
    cluster.start(holder);
    awaitFinding(holder, IPV4 + " of web is held by " + holder);
    awaitOnlyHolder(holder);
    assertEquals(0, cluster.counter(holder, "floating.taken." + IPV4));
    assertEquals(taken, cluster.counter(other(holder), "floating.taken." + IPV4));
  }

  @Test
  @LongTier
  void addressesLeaveHungDaemonWithoutManager() {
    String holder = settledHolder();
    cluster.kill("n1");
    cluster.signal(holder, "STOP");
    try {
      awaitOnlyHolder(other(holder));
    } finally {
      cluster.signal(holder, "CONT");
      cluster.start("n1");
    }
    assertStays(other(holder));
  }

  @Test
  @LongTier
  void oneHolderIsLeftAfterPartitionAndAfterLinkFailure() {
    String first = settledHolder();
    cluster.cutNetwork(first);
    try {
      awaitHolder(other(first));
      CommandWait.await("the cut node has lost the others")
          .until(
              () -> cluster.meshctl(first, "gossip", "status", "--format", "json").out(),
              members -> members.split("\"(suspect|dead)\"", -1).length > 2);
    } finally {
      cluster.healNetwork(first);
    }
    awaitOnlyHolder(other(first));
    awaitStandby(first);

    cluster.sh(other(first), "ip link set eth0 down");
    try {
      awaitOnlyHolder(first);
    } finally {
      cluster.sh(other(first), "ip link set eth0 up && ip route replace default via 10.99.0.254");
      subnets(other(first), "replace");
    }
    assertStays(first);
  }

  @Test
  @LongTier
  void servicesShareAPortOrAnAddressAndDoctorNamesUnusableAddresses() {
    String second = "10.98.0.51";
    services.startPageServer("second", "-p", "8080:80", "--label", LABEL + "=" + second);
    services.start(
        "names",
        List.of(
            "-p",
            "5353:53/udp",
            "--label",
            "io.meshd.port.5353/udp.floating-ip=" + second + "," + IPV6),
        ServiceCommands.nameServer("--address=/floating.test/192.0.2.7"));
    services.startIdle("nowhere", "-p", "8080:80", "--label", LABEL + "=10.97.0.1,10.98.0.254");
    try {
      CommandWait.await("the second service responds")
          .until(() -> !page(second + ":8080").isEmpty());
      assertEquals("", page("10.98.0.2:8080"));
      for (String server : List.of(second, IPV6)) {
        // dig ignores a reply from another address.
        CommandWait.await("a reply from " + server)
            .until(
                () ->
                    cluster
                        .run(
                            "client",
                            "dig",
                            "+short",
                            "+time=1",
                            "-p5353",
                            "@" + server,
                            "floating.test")
                        .out()
                        .contains("192.0.2.7"));
      }
      awaitFinding("n2", "10.97.0.1 of nowhere cannot be held by any node");
      awaitFinding("n2", "10.98.0.254 of nowhere is in use by another machine");
      assertEquals(List.of(), holders("10.98.0.254"));
      String trace = cluster.meshctl("n1", "trace", "192.0.2.1", second + ":8080").orFail();
      assertTrue(trace.contains("8080/tcp of service second"), trace);
      String unheld = cluster.meshctl("n1", "trace", "client", "10.97.0.1:8080").out();
      assertTrue(unheld.contains("no node holds the floating address"), unheld);
      CommandResult own =
          cluster.meshctl(
              "n1", "service", "update", "-d", "--label-add", LABEL + "=10.99.0.2", "second");
      assertTrue(own.err().contains("it is the address of node n2"), own.err());
    } finally {
      services.remove("second", "names", "nowhere");
    }
    CommandWait.await("the address is gone").until(() -> holders(second).isEmpty());
  }
}
