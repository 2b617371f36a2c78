package io.meshd.testcluster.swarm;

import static io.meshd.testcluster.harness.SharedCluster.NODES;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.PortClient;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import io.meshd.testcluster.harness.Task;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Published ports over UDP, on one address, in host mode, and with numbers that meshd chooses. */
@SharesCluster
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PublishedPortsTest {

  private final Cluster cluster = Cluster.shared(PublishedPortsTest.class);
  private final ServiceCommands services = new ServiceCommands(cluster);

  @BeforeAll
  void createNetwork() {
    cluster.createNetwork("net");
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  @Test
  void everyNodeAnswersTcpAndUdpOnSamePort() {
    services.create(
        "dns",
        List.of("--network", "net", "--replicas", "2", "-p", "5353:53", "-p", "5353:53/udp"),
        ServiceCommands.nameServer("--address=/one.test/10.1.1.1"));
    assertEquals(
        "*:5353->53/tcp, *:5353->53/udp",
        cluster
            .meshctl(List.of("service", "ls", "--filter", "name=dns", "--format", "{{.Ports}}"))
            .strip());
    for (String node : NODES) {
      awaitAnswer(node, 5353, "10.1.1.1");
      assertEquals("10.1.1.1", dig(node, 5353, "+tcp", "+time=20"));
    }
    // Each query has its own socket, which makes it a new client.
    String answers =
        cluster.sh(
            "client",
            "for n in 1 2 3; do dig +short +tries=1 +time=20 @10.99.0.$n -p 5353"
                + " one.test".repeat(60)
                + "; done | sort | uniq -c");
    assertEquals("180 10.1.1.1", answers.strip());
    services.scale("dns", 0);
    await().until(() -> digResult("n2", 5353).out().contains("connection refused"));
    services.remove("dns");
  }

  /** TaskSupervisorTest checks that the first port opens without waiting for the second. */
  @Test
  void portWithoutListenerKeepsNoOtherClosed() {
    services.startPageServer("half", "-p", "8181:80", "-p", "8182:443");
    Task task = await().until(() -> services.all("half"), all -> all.size() == 1).getFirst();
    cluster.awaitPage("n1", 8181);
    await().until(() -> services.all("half").getFirst().state().equals("Running"));
    assertEquals("", services.sh(task, "true"));
    NODES.forEach(node -> cluster.awaitPage(node, 8181));
    services.remove("half");
  }

  @Test
  void portOnOneAddressAnswersOnlyThere() {
    services.startPageServer(
        "here", "--network", "net", "-p", "ip=10.99.0.2,published=8085,target=80");
    services.startPageServer(
        "there", "--network", "net", "-p", "ip=10.99.0.3,published=8085,target=80");
    assertEquals(
        "10.99.0.2:8085->80/tcp",
        cluster
            .meshctl(List.of("service", "ls", "--filter", "name=here", "--format", "{{.Ports}}"))
            .strip());
    await().until(() -> !cluster.page("n2", 8085).isEmpty() && !cluster.page("n3", 8085).isEmpty());
    PortClient client = new PortClient(cluster, 8085);
    String here = services.address(services.awaitTask("here"), "eth0");
    String there = services.address(services.awaitTask("there"), "eth0");
    assertTrue(client.pages("n2", 1).toString().contains(here));
    assertTrue(client.pages("n3", 1).toString().contains(there));
    assertEquals("", cluster.page("n1", 8085));
    services.remove("here", "there");
  }

  @Test
  void hostPortLeadsToLocalTaskWhichSeesClient() {
    cluster.meshctl(List.of("node", "update", "--label-add", "dns=yes", "n2"));
    cluster.meshctl(List.of("node", "update", "--label-add", "dns=yes", "n3"));
    services.create(
        "resolver",
        List.of(
            "--network",
            "net",
            "--mode",
            "global",
            "--constraint",
            "node.labels.dns==yes",
            "-p",
            "published=53,target=53,protocol=udp,mode=host"),
        ServiceCommands.nameServer("--address=/one.test/10.2.2.2"));
    List<Task> tasks = services.awaitRunning("resolver", 2);
    assertEquals(new TreeSet<>(List.of("n2", "n3")), new TreeSet<>(nodes(tasks)));
    for (String node : List.of("n2", "n3")) {
      awaitAnswer(node, 53, "10.2.2.2");
      assertEquals("10.2.2.2", cluster.sh(node, "dig +short @127.0.0.1 one.test").strip());
    }
    assertTrue(digResult("n1", 53).out().contains("connection refused"));
    String log = cluster.meshctl(List.of("service", "logs", "resolver"));
    assertTrue(log.contains("from 10.99.0.254"), log);
    services.remove("resolver");
    await().until(() -> digResult("n2", 53).out().contains("connection refused"));
  }

  /** Swarm refuses this: names give single tasks inside, the routing mesh balances outside. */
  @Test
  void serviceWithoutVirtualIpIsPublishedOnRequest() {
    services.createPageServer(
        "rr",
        "--network",
        "net",
        "--replicas",
        "3",
        "--endpoint-mode",
        "dnsrr",
        "--publish-with-dnsrr",
        "-p",
        "8088:80");
    new PortClient(cluster, 8088).awaitPages(NODES, 9, 3);
    Task task = services.awaitRunning("rr", 3).getFirst();
    assertEquals(3, services.sh(task, "dig +short rr").lines().count());
    assertEquals("", services.inspect("rr", "{{range .Endpoint.VirtualIPs}}x{{end}}"));
    services.remove("rr");
  }

  /** Uses dnsrr without {@code --publish-with-dnsrr}: in host mode there is nothing to balance. */
  @Test
  void hostPortWithoutNumberIsChosenForEachTask() {
    services.createPageServer(
        "web", "--replicas", "2", "--endpoint-mode", "dnsrr", "-p", "target=80,mode=host");
    services.awaitRunning("web", 2);
    String lines =
        cluster.meshctl(List.of("service", "ps", "--format", "{{.Node}} {{.Ports}}", "web"));
    List<String> pages = new ArrayList<>();
    for (String line : lines.lines().toList()) {
      assertTrue(line.matches("n\\d \\*:(3[2-9]|[45]\\d|60)\\d{3}->80/tcp"), line);
      String node = line.substring(0, 2);
      int port = Integer.parseInt(line.replaceFirst(".*:(\\d+)->.*", "$1"));
      cluster.awaitPage(node, port);
      pages.addAll(new PortClient(cluster, port).pages(node, 1));
      assertTrue(
          cluster
              .meshctl(node, "ps", "--format", "{{.Ports}}")
              .orFail()
              .contains("0.0.0.0:" + port + "->80/tcp"));
    }
    assertNotEquals(pages.getFirst(), pages.getLast());
    services.remove("web");
  }

  /** As on Ubuntu, where systemd-resolved listens on 127.0.0.53. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void port53IsPublishedBesideResolver(boolean startsLater) {
    String resolver =
        "dnsmasq -C /dev/null --no-resolv --listen-address=127.0.0.53 --bind-interfaces"
            + " --address=/who.test/10.1.1.1 --user=root --pid-file=/run/stub.pid";
    String stop =
        "kill $(cat /run/stub.pid); while ss -Hltun | grep -q 127.0.0.53; do sleep 0.1; done";
    String configure =
        "echo nameserver 127.0.0.53 >/run/stub.conf && mount --bind /run/stub.conf /etc/resolv.conf";
    cluster.sh("n1", resolver + (startsLater ? " && " + configure : ""));
    try {
      for (String mode : List.of("ingress", "host")) {
        if (startsLater) {
          cluster.sh("n1", stop);
        }
        String port = "published=53,target=53,mode=" + mode;
        services.create(
            "dns-" + mode,
            List.of("--constraint", "node.hostname==n1", "-p", port, "-p", port + ",protocol=udp"),
            ServiceCommands.nameServer("--address=/who.test/10.2.2.2"));
        try {
          if (startsLater) {
            for (String protocol : List.of("+tcp", "+notcp")) {
              await()
                  .until(() -> who("client", protocol, Cluster.address("n1")).equals("10.2.2.2"));
            }
            cluster.sh("n1", resolver);
          }
          // The resolver restarts only once meshd has the port: a free port is taken whole.
          assertTaskAndResolverAnswer();
          cluster.sh("n1", stop + "; " + resolver);
          assertTaskAndResolverAnswer();
        } finally {
          services.remove("dns-" + mode);
        }
        await().until(() -> digResult("n1", 53).out().contains("connection refused"));
      }
    } finally {
      cluster.run("n1", "sh", "-c", stop);
      if (startsLater) {
        cluster.sh("n1", "umount /etc/resolv.conf && rm /run/stub.conf");
      }
    }
  }

  private void assertTaskAndResolverAnswer() {
    for (String protocol : List.of("+tcp", "+notcp")) {
      await().until(() -> who("client", protocol, Cluster.address("n1")).equals("10.2.2.2"));
      await().until(() -> who("n1", protocol, "127.0.0.53").equals("10.1.1.1"));
    }
  }

  private String who(String from, String protocol, String server) {
    return cluster
        .run(from, "dig", "+short", "+tries=1", "+time=1", protocol, "@" + server, "who.test")
        .out()
        .strip();
  }

  @Test
  void takenHostPortMovesTaskAndNamesHolder() {
    String pid =
        cluster
            .sh(
                "n1",
                "busybox nc -l -p 8086 >/dev/null 2>&1 & echo $!; "
                    + "while ! ss -Hltn 'sport = :8086' | grep -q .; do sleep 0.1; done")
            .strip();
    // Tasks on the other nodes leave n1 with the fewest, so the scheduler tries it first.
    services.create(
        "filler",
        List.of("--replicas", "4", "--constraint", "node.hostname!=n1"),
        "sleep",
        "1000000");
    services.createPageServer(
        "picky",
        "--replicas",
        "2",
        "-p",
        "published=8086,target=80,mode=host",
        "--restart-delay",
        "1s");
    List<Task> running = services.awaitRunning("picky", 2);
    assertEquals(new TreeSet<>(List.of("n2", "n3")), new TreeSet<>(nodes(running)));
    String errors =
        cluster.meshctl(List.of("service", "ps", "--no-trunc", "--format", "{{.Error}}", "picky"));
    assertTrue(
        errors.contains("port 8086/tcp on node n1 is already in use by busybox (PID " + pid + ")"),
        errors);
    cluster.sh("n1", "kill " + pid);
    services.remove("picky", "filler");
  }

  @Test
  void allocatedPortStaysOnUpdate() {
    services.createPageServer("kept", "--network", "net", "-p", "80");
    String first = ports("kept");
    assertTrue(first.matches("\\*:3[0-2]\\d{3}->80/tcp"), first);
    cluster.meshctl(
        List.of("service", "update", "-d", "--publish-add", "published=8084,target=80", "kept"));
    assertTrue(ports("kept").contains(first), ports("kept"));
    services.update("kept", "--env-add", "A=1");
    assertTrue(ports("kept").contains(first), ports("kept"));
    int port = Integer.parseInt(first.replaceFirst("\\*:(\\d+)->.*", "$1"));
    cluster.awaitPage("n2", port);
    services.remove("kept");
  }

  @Test
  void taskReachesPublishedPortsOfAllNodes() {
    services.startPageServer(
        "asked", "--network", "net", "-p", "8083:80", "-p", "published=8082,target=80,mode=host");
    services.startIdle("asking", "--network", "net", "--mode", "global");
    services.startIdle("plain", "--mode", "global");
    services.awaitConverged("asked", "asking", "plain");
    NODES.forEach(node -> cluster.awaitPage(node, 8083));
    Task asked = services.awaitTask("asked");
    List<Task> all = new ArrayList<>(services.awaitRunning("asking", 3));
    all.addAll(services.awaitRunning("plain", 3));
    for (Task task : all) {
      List<String> urls = new ArrayList<>();
      NODES.forEach(node -> urls.add("http://" + Cluster.address(node) + ":8083/"));
      if (task.name().startsWith("plain") || !task.node().equals(asked.node())) {
        urls.add("http://" + Cluster.address(asked.node()) + ":8082/");
      }
      String pages = services.sh(task, "curl -sf -m 60 --fail-early " + String.join(" ", urls));
      assertEquals(urls.size(), pages.lines().count(), task + ": " + pages);
      services.ping(task, 1, Cluster.outside());
    }
    services.remove("asked", "asking", "plain");
  }

  private String ports(String service) {
    return cluster
        .meshctl(List.of("service", "ls", "--filter", "name=" + service, "--format", "{{.Ports}}"))
        .strip();
  }

  private static List<String> nodes(List<Task> tasks) {
    return tasks.stream().map(Task::node).toList();
  }

  private void awaitAnswer(String node, int port, String answer) {
    await(node + " answers").until(() -> dig(node, port).equals(answer));
  }

  private String dig(String node, int port, String... options) {
    List<String> line =
        new ArrayList<>(
            List.of("dig", "+short", "+tries=1", "+time=2", "@" + Cluster.address(node)));
    line.addAll(List.of("-p", Integer.toString(port), "one.test"));
    line.addAll(List.of(options));
    return cluster.run("client", line.toArray(String[]::new)).out().strip();
  }

  private CommandResult digResult(String node, int port) {
    return cluster.run(
        "client",
        "dig",
        "+tries=1",
        "+time=2",
        "@" + Cluster.address(node),
        "-p",
        Integer.toString(port),
        "one.test");
  }
}
