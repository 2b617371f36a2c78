package io.meshd.testcluster.docker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.api.Paths;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.NodeApi;
import io.meshd.testcluster.harness.ServedState;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import io.meshd.testcluster.harness.Task;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * {@code io.meshd.allow-to} from inside tasks. Packets go only to the host {@code client}; other
 * addresses are traced.
 */
@SharesCluster(SharesCluster.Shape.DOCKER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RestrictedEgressTest {
  private static final boolean LONG = Boolean.getBoolean("meshd.long");
  private static final String LAN = "10.99.0.254";
  private static final String EXTERNAL = "198.51.100.7";
  private static final String PROCESS = "--runtime process --user nobody";
  private static final String CONTAINER = "--no-resolve-image --network net busybox";

  private final Cluster cluster =
      LONG
          ? Cluster.up(RestrictedEgressTest.class, "--docker", "--flow-cache", "n2")
          : Cluster.shared(RestrictedEgressTest.class);
  private final ServiceCommands services = new ServiceCommands(cluster);
  private Process resolver;

  @BeforeAll
  void networkAndResolver() {
    resolver =
        cluster.interactive(
            "client",
            "dnsmasq",
            "--no-daemon",
            "--conf-file=/dev/null",
            "--no-resolv",
            "--bind-interfaces",
            "--listen-address=" + Cluster.outside() + "," + LAN,
            "--address=/outside.test/" + EXTERNAL);
    cluster.createNetwork("net");
    CommandWait.await("the external resolver")
        .until(() -> cluster.run("n1", "dig", "+short", "outside.test").out().contains(EXTERNAL));
  }

  @AfterAll
  void down() {
    resolver.destroy();
    cluster.close();
  }

  private CommandResult meshctl(String line) {
    return cluster.meshctl("n1", line.split(" ", -1));
  }

  private static void assertHas(String text, String... parts) {
    assertTrue(Stream.of(parts).allMatch(text::contains), text);
  }

  /** The task begins with a query to the LAN, and then serves port 80. */
  private Task start(String name, String node, String options) {
    cluster.sh(
        "n1",
        """
        meshctl service create -d --name %s --constraint node.hostname==%s --stop-signal KILL \
          --restart-delay 1s --label io.meshd.allow-to=public:443 %s sh -c '
          busybox nslookup -type=a outside.test %s; echo asked; exec busybox httpd -f -h /etc'
        """
            .formatted(name, node, options, LAN));
    return services.awaitTask(name);
  }

  private void update(String options) {
    meshctl("service update -d " + options).orFail();
    ServedState.await(cluster);
  }

  private boolean resolves(Task task, String server) {
    return services
        .exec(task, "sh", "-c", "busybox nslookup -type=a outside.test " + server)
        .out()
        .contains(EXTERNAL);
  }

  private void assertFirstQueriesFailed(String name, int starts) {
    String log =
        CommandWait.await()
            .until(
                () -> meshctl("service logs --raw " + name).out(),
                text -> text.lines().filter("asked"::equals).count() >= starts);
    assertFalse(log.contains(EXTERNAL), log);
  }

  private Task assertRestricted(String name, int port, String options) {
    Task task = start(name, "n2", "-p mode=host,target=80,published=" + port + " " + options);
    assertFirstQueriesFailed(name, 1);
    assertTrue(resolves(task, ""));
    assertTrue(resolves(task, "127.0.0.11"));
    cluster.sh(
        "client", "curl -fsm 30 http://%s:%d/hostname".formatted(Cluster.address("n2"), port));
    assertHas(
        meshctl("flows --dropped").orFail(), "policy_denied", LAN + ":53", "allow-to of " + name);
    assertTrue(cluster.counter("n2", "egress.denied." + name) > 0);

    update("--policy-mode audit " + name);
    assertTrue(resolves(task, LAN));
    assertTrue(cluster.counter("n2", "egress.audited." + name) > 0);
    update("--policy-mode enforce --label-add io.meshd.allow-to=" + LAN + ":53/udp " + name);
    assertTrue(resolves(task, LAN));
    assertFalse(resolves(task, Cluster.outside()));
    return task;
  }

  @Test
  void processWithoutOverlayIsRestricted() {
    Task task = assertRestricted("plain", 8101, PROCESS);
    assertHas(services.sh(task, "cat /proc/self/status"), "NoNewPrivs:\t1");
  }

  @Test
  void containerIsRestricted() {
    assumeTrue(cluster.hasEngine28(), "needs Engine 28, which verify --long downloads");
    Task task = assertRestricted("box", 8102, CONTAINER);
    String findings = cluster.meshctl("n2", "doctor", "--local").out();
    assertFalse(findings.contains("no egress") || findings.contains("earlier meshd"), findings);
    String bounding = services.sh(task, "grep CapBnd /proc/self/status | cut -f2").strip();
    assertEquals(0, Long.parseLong(bounding, 16) & 0x3000, "NET_ADMIN and NET_RAW");
    String container = task.name() + "." + task.id();
    assertHas(
        cluster.run("n2", "docker", "exec", "--privileged", container, "true").err(),
        "omit --privileged");
  }

  @Test
  void ownResolverWorksAndTraceKnowsWhatIsPublic() {
    assertTrue(resolves(start("traced", "n1", PROCESS + " --network net --dns " + LAN), ""));
    NodeApi manager = new NodeApi(cluster.state(), "n1");
    String query = Paths.TRACE + "?src=traced&port=443&dst=";
    for (String address :
        List.of(
            "10.200.0.1",
            "100.64.0.1",
            "169.254.1.1",
            "172.31.0.1",
            "192.168.1.1",
            "224.0.0.9",
            "fd77::1",
            "fe80::1",
            "64:ff9b::a00:1")) {
      assertEquals("egress.denied", manager.get(query + address).path("Reason").asText(), address);
    }
    assertHas(manager.get(query + "203.0.113.1").toString(), "allowed by public:443");
  }

  @Test
  @LongTier
  void containersIpv6IsRestrictedAlsoAfterRestarts() {
    assumeTrue(cluster.hasEngine28(), "needs Engine 28");
    cluster.sh("client", "for n in 53 54; do ip address add 2001:db8::$n/64 dev eth0 nodad; done");
    cluster.sh(
        "n3",
        """
        ip address add 2001:db8::3/64 dev eth0 nodad
        docker network create --ipv6 --subnet 172.20.0.0/20 --subnet fd00:20::/64 \
          -o com.docker.network.bridge.name=docker_gwbridge docker_gwbridge
        """);
    var _ = start("six", "n3", CONTAINER);
    cluster.kill("n3");
    cluster.start("n3");
    Task task = services.awaitTask("six");
    update("--label-add io.meshd.allow-to=[2001:db8::53]:9 six");
    String connect = "nc -w 2 2001:db8::%d 9 2>&1; true";
    CommandWait.await().until(() -> services.sh(task, connect.formatted(53)).contains("refused"));
    assertHas(services.sh(task, connect.formatted(54)), "timed out");
    assertHas(meshctl("flows --dropped").orFail(), "[2001:db8::54]:9");

    // The same host is public while the node has only a route to it.
    cluster.sh("client", "ip address add 2001:db8:1::53/64 dev eth0 nodad");
    cluster.sh("n3", "ip route add 2001:db8:1::/64 via 2001:db8::53");
    update("--label-add io.meshd.allow-to=public:9 six");
    String routed = "nc -w 2 2001:db8:1::53 9 2>&1; true";
    CommandWait.await().until(() -> services.sh(task, routed).contains("refused"));
    assertHas(services.sh(task, connect.formatted(53)), "timed out");
    cluster.sh("n3", "ip address add 2001:db8:1::3/64 dev eth0 nodad");
    CommandWait.await().until(() -> services.sh(task, routed).contains("timed out"));

    // Without a leader the task keeps its address, and its node restarts it.
    Task process = start("again", "n3", PROCESS + " --network net");
    assertFirstQueriesFailed("again", 1);
    String pid =
        new NodeApi(cluster.state(), "n1")
            .get("/tasks/" + process.id())
            .at("/Status/ContainerStatus/PID")
            .asText();
    cluster.stop("n1");
    try {
      cluster.engine("n3", "restart", task.name() + "." + task.id()).orFail();
      cluster.sh("n3", "kill -KILL " + pid);
      CommandWait.await()
          .until(
              () ->
                  cluster
                      .run("n3", "docker", "logs", process.id())
                      .out()
                      .matches("(?s).*asked.*asked.*"));
    } finally {
      cluster.start("n1");
      cluster.awaitLeader(List.of("n1"));
    }
    assertFirstQueriesFailed("six", 2);
    assertFirstQueriesFailed("again", 2);
  }
}
