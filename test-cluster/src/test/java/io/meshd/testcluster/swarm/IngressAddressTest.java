package io.meshd.testcluster.swarm;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.Task;
import io.meshd.testcluster.managers.OpenConnections;
import io.meshd.testcluster.peer.Datagrams;
import io.meshd.testcluster.peer.EchoPeer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Tasks on overlays see the clients of ingress ports come from the ingress network. Their
 * namespaces have strict reverse path filters, and the nodes' LAN has that network's subnet too.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class IngressAddressTest {
  private static final List<String> NODES = List.of("n1", "n2", "n3");
  private static final String CLIENT = "10.99.0.254";
  private static final String LAN_HOST = "10.0.0.77";
  private static final String LAN_HOST_WITH_NODE_ADDRESS = "10.0.0.2";
  private static final String ON_INGRESS = "10[.]0[.]0[.][0-9]+";

  private final Cluster cluster =
      Cluster.up(IngressAddressTest.class, "--docker", "--flow-cache", "n2 n3");
  private final ServiceCommands services = new ServiceCommands(cluster);

  @BeforeAll
  void createNetworks() {
    cluster.createNetwork("net", "--subnet", "10.8.0.0/24");
    cluster.createNetwork("closed", "--subnet", "10.9.0.0/24", "--internal", "--opt", "encrypted");
    cluster.sh("client", "ip addr add " + LAN_HOST + "/32 dev eth0");
    cluster.sh("client", "ip addr add " + LAN_HOST_WITH_NODE_ADDRESS + "/32 dev eth0");
    NODES.forEach(node -> cluster.sh(node, "ip route add 10.0.0.0/24 via " + CLIENT));
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  @Test
  void taskSeesIngressAddressAlsoOnInternalNetworkAndWithoutManager() {
    Task task = nginx("inside", "closed", "-p", "8080:80");
    List<String> seen = awaitSeen(8080, ON_INGRESS);
    assertEquals(NODES.size(), Set.copyOf(seen).size(), seen.toString());
    assertEquals(1, services.sh(task, "ip -4 -o addr show scope global").lines().count());
    assertFalse(
        services
            .exec(
                task, "ping", "-c1", "-W0.3", "-I", services.address(task, "eth0"), seen.getFirst())
            .ok(),
        "only replies pass");

    cluster.stop("n1");
    try {
      cluster.kill("n2");
      cluster.start("n2");
      await()
          .until(
              () -> seen("n2", 8080).equals(seen.get(1)) && seen("n3", 8080).equals(seen.get(2)));
    } finally {
      cluster.start("n1");
      cluster.awaitLeader(List.of("n1"));
    }
    services.remove("inside");
  }

  @Test
  void changeOfAddressKeepsTaskAndConnectionsAndFastPath() throws IOException {
    String label = "io.meshd.port.8081.client-address";
    services.create(
        "echo",
        List.of(
            "--network",
            "net",
            "--constraint",
            "node.hostname==n3",
            "-p",
            "8081:9000",
            "-p",
            "8081:9000/udp",
            "--label",
            label + "=overlay"),
        ServiceCommands.program(EchoPeer.class, "answer", "9000"));
    Task task = services.awaitTask("echo");
    OpenConnections connections = new OpenConnections(cluster);
    connections.open("n1", 8081, 2);
    assertTrue(services.sh(task, "ss -Htn sport = :9000").contains(" [::ffff:10.8.0."));

    cluster.meshctl(List.of("service", "update", "-d", "--label-add", label + "=snat", "echo"));
    List<String> trace = List.of("trace", CLIENT, "n2:8081");
    await().until(() -> cluster.meshctl(trace).contains("sees the node's address 10.0.0."));
    connections.open("n2", 8081, 2);
    assertTrue(services.sh(task, "ss -Htn sport = :9000").contains("[::ffff:10.0.0."));
    await().until(() -> cluster.meshctl(trace), text -> !text.contains("by meshd"));

    connections.assertNoneBroke();
    assertEquals(task, services.awaitTask("echo"));
    services.remove("echo");
  }

  @Test
  void udpServerRepliesAndStillCallsTheLanFromItsPort() throws IOException {
    Path received = cluster.state().resolve("received");
    Process lan =
        cluster.background(
            cluster.state().resolve("lan"),
            "client",
            ServiceCommands.program(Datagrams.class, "receive", "7000", received.toString()));
    services.create(
        "relay",
        List.of("--network", "net", "-p", "7001:7000/udp"),
        ServiceCommands.program(Datagrams.class, "echo", "7000", LAN_HOST));
    Task task = filterStrictly(services.awaitTask("relay"));

    String[] ask =
        ServiceCommands.program(
            Datagrams.class,
            "ask",
            NODES.stream().map(Cluster::address).collect(Collectors.joining(",")),
            "7001",
            "5000");
    await()
        .untilAsserted(
            () -> {
              assertLinesMatch(
                  Collections.nCopies(NODES.size(), ON_INGRESS + " 5000"),
                  cluster.run("client", ask).out().lines().toList());
              assertTrue(Files.exists(received));
            });
    assertEquals(Set.of(Cluster.address(task.node())), Set.copyOf(Files.readAllLines(received)));
    services.ping(task, 1, LAN_HOST);
    services.ping(task, 1, LAN_HOST_WITH_NODE_ADDRESS);
    lan.descendants().forEach(ProcessHandle::destroy);
    lan.destroy();
    services.remove("relay");
  }

  /** Like a nested Engine, the task passes the port on to a namespace behind it. */
  @Test
  void repliesThroughTheTasksOwnNatReturn() {
    cluster.sh(
        "n1",
        "meshctl service create -d --no-resolve-image --name nested --network net --cap-add NET_ADMIN --sysctl net.ipv4.ip_forward=1"
            + " --constraint node.hostname==n1  --stop-signal KILL -p 8082:80 busybox httpd -f -p 80");
    Task task = services.awaitTask("nested");
    String pid =
        cluster
            .engine("n1", "inspect", "-f", "{{.State.Pid}}", task.name() + "." + task.id())
            .orFail()
            .strip();
    String script =
        """
        set -e
        cd $(mktemp -d -p /run); echo nested >who
        ip link add outer type veth peer name inner netns %1$s
        ip addr add 192.168.77.2/24 dev outer; ip link set outer up; ip route add default via 192.168.77.1
        nsenter -t %1$s -n sh -c 'ip addr add 192.168.77.1/24 dev inner; ip link set inner up'
        nsenter -t %1$s -n nft 'table ip own { chain in { type nat hook prerouting priority dstnat; tcp dport 80 dnat to 192.168.77.2; }; }'
        exec busybox httpd -f -p 80
        """
            .formatted(pid);
    // It ends with its node.
    var _ =
        cluster.background(
            cluster.state().resolve("nested"), "n1", "unshare", "-n", "sh", "-c", script);
    NODES.forEach(node -> await(node).until(() -> seen(node, 8082), "nested"::equals));
    services.remove("nested");
  }

  @Test
  void doctorAndTraceNameTheTasksFirewallAndItsHiddenHost() {
    Task task = nginx("guarded", "net", "-p", "8083:80");
    awaitSeen(8083, ON_INGRESS);
    String[] trace = {"trace", CLIENT, "n1:8083"};
    assertFalse(cluster.meshctl("n1", trace).orFail().contains("client-address"));
    assertFalse(cluster.meshctl("n1", "doctor").out().contains("client-address"));

    services.sh(
        task,
        """
        ip route add 10.0.0.0/24 via 10.8.0.200
        nft 'table ip own { chain in { type filter hook input priority 0; ip saddr != 10.8.0.0/24 drop; }; }'
        """);
    CommandResult traced = cluster.meshctl("n1", trace);
    assertFalse(traced.ok(), traced.out());
    for (String report : List.of(traced.out(), cluster.meshctl("n1", "doctor").out())) {
      String text = report.replaceAll("\\s+", " ");
      for (String part :
          List.of(
              "the task's own firewall drops them",
              "cannot reach the routed host 10.0.0.",
              "client-address=overlay",
              "pass for members of the task's overlay")) {
        assertTrue(text.contains(part), report);
      }
    }
    services.sh(task, "nft add rule ip own in tcp dport 80 drop");
    String closed = cluster.meshctl("n1", trace).out();
    assertTrue(closed.contains("listens on port 80, but accepts no connection"), closed);
    services.remove("guarded");
  }

  @Test
  void doctorNamesAResolverThatOnlyTheContainerKnows() {
    cluster.sh(
        "n1",
        "meshctl service create -d --no-resolve-image --name vpn --network net --cap-add NET_ADMIN"
            + " --constraint node.hostname==n1 --stop-signal KILL -p 8084:80 busybox"
            + " sh -c 'echo nameserver 10.0.0.2 >/etc/resolv.conf; exec httpd -f -p 80'");
    await()
        .until(
            () -> cluster.meshctl("n1", "doctor").out().replaceAll("\\s+", " "),
            text -> text.contains("cannot reach its resolver 10.0.0.2"));
    services.remove("vpn");
  }

  private Task nginx(String name, String network, String... options) {
    List<String> all =
        new ArrayList<>(List.of("--network", network, "--constraint", "node.hostname==n3"));
    all.addAll(List.of(options));
    services.create(name, all, Cluster.nginx(), "80");
    return filterStrictly(services.awaitTask(name));
  }

  private Task filterStrictly(Task task) {
    for (String netns : List.of("meshd", task.id())) {
      cluster.sh(
          task.node(),
          "nsenter --net=/run/meshd/netns/%s sh -c '%s'".formatted(netns, RpFilters.setAll(1)));
    }
    return task;
  }

  /** The first response through each node, which must match. */
  private List<String> awaitSeen(int port, String pattern) {
    List<String> seen =
        NODES.stream()
            .map(node -> await(node).until(() -> seen(node, port), text -> !text.isEmpty()))
            .toList();
    assertLinesMatch(Collections.nCopies(NODES.size(), pattern), seen);
    return seen;
  }

  private String seen(String node, int port) {
    String url = "http://" + Cluster.address(node) + ":" + port + "/who";
    return cluster.run("client", "curl", "-s", "-m", "3", url).out().strip();
  }
}
