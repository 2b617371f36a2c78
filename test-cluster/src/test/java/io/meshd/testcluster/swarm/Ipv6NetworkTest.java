package io.meshd.testcluster.swarm;

import static io.meshd.testcluster.harness.SharedCluster.NODES;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.NodeApi;
import io.meshd.testcluster.harness.PortClient;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import io.meshd.testcluster.harness.Task;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** An overlay network with IPv4 and IPv6, as the tasks on it see it. */
@SharesCluster
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class Ipv6NetworkTest {

  private final Cluster cluster = Cluster.shared(Ipv6NetworkTest.class);
  private final ServiceCommands services = new ServiceCommands(cluster);
  private Task one;
  private Task two;

  @BeforeAll
  void createServices() {
    cluster.createNetwork("net", "--ipv6", "--subnet", "10.9.0.0/24", "--subnet", "fd00:9::/64");
    cluster.createNetwork("old");
    services.startIdle("peer", "--network", "net", "--network", "old", "--replicas", "2");
    services.startIdle("four", "--network", "old");
    services.startPageServer("web", "--network", "net", "--replicas", "2", "--publish", "8096:80");
    services.awaitConverged("peer", "four", "web");
    List<Task> peers = services.awaitRunning("peer", 2);
    one = peers.get(0);
    two = peers.get(1);
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  /** Returns the IPv6 virtual IP of {@code web}. */
  private String vip() {
    String ipv4 = services.inspect("web", "{{range .Endpoint.VirtualIPs}}{{.Addr}} {{end}}");
    assertTrue(ipv4.matches("[0-9./]+ 10\\.9\\.0\\.\\d+/24"), "ingress and net: " + ipv4);
    String ipv6 = services.inspect("web", "{{range .Endpoint.IPv6VirtualIPs}}{{.Addr}}{{end}}");
    assertTrue(ipv6.matches("fd00:9::[0-9a-f]+/64"), ipv6);
    return ipv6.replace("/64", "");
  }

  /** Returns the task's IPv6 address, which ends with the same number as its IPv4 address. */
  private String ipv6(Task task) {
    int last = Integer.parseInt(services.address(task, "eth0").replaceFirst(".*\\.", ""));
    return "fd00:9::" + Integer.toHexString(last);
  }

  @Test
  void inspectShowsBothSubnetsAndTheirTasks() {
    String shown = cluster.meshctl(one.node(), "network", "inspect", "net").orFail();
    assertTrue(shown.contains("\"EnableIPv6\": true"), shown);
    assertTrue(shown.contains("\"Subnet\": \"fd00:9::/64\""), shown);
    assertTrue(shown.contains("\"Gateway\": \"fd00:9::1\""), shown);
    assertTrue(shown.contains("\"IPv6Address\": \"" + ipv6(one) + "/64\""), shown);
    assertEquals(
        "true",
        cluster
            .meshctl(List.of("network", "ls", "--filter", "name=net", "--format", "{{.IPv6}}"))
            .strip());
  }

  /** Traefik takes the last of a task's addresses. */
  @Test
  void taskListsOneAddressAndIpv6InItsOwnField() {
    JsonNode attachments =
        new NodeApi(cluster.state(), "n1").get("/tasks/" + one.id()).path("NetworksAttachments");
    assertEquals(
        "[\"%s\"]".formatted(services.addressWithPrefix(one, "eth0")),
        attachments.at("/0/Addresses").toString());
    assertEquals(ipv6(one) + "/64", attachments.at("/0/IPv6Address").asText());
    assertTrue(attachments.at("/1/IPv6Address").isMissingNode(), attachments.toString());
  }

  @Test
  void taskHasGlobalAndLinkLocalAddress() {
    String shown = services.sh(one, "ip -6 -o addr show dev eth0");
    assertTrue(shown.contains(" inet6 " + ipv6(one) + "/64 scope global"), shown);
    assertTrue(shown.contains(" inet6 fe80::42:aff:fe09:"), shown);
    assertEquals(2, shown.lines().count(), shown);
    // The network has no IPv6 router: other addresses are unreachable at once, without a time-out.
    CommandResult outside = services.exec(one, "ping", "-6", "-c", "1", "-W", "1", "2001:db8::1");
    assertTrue((outside.out() + outside.err()).contains("unreachable"), outside.toString());
  }

  @Test
  void tasksOfTwoNodesReachEachOther() {
    services.ping(one, 3, "-6 " + ipv6(two));
    // 1450 less the IPv6 and ICMPv6 headers.
    services.ping(two, 3, "-6 -M do -s 1402 " + ipv6(one));
  }

  @Test
  void namesHaveIpv6AddressesOnlyOnIpv6Networks() {
    List<String> both = Stream.of(one, two).map(this::ipv6).sorted().toList();
    String ask = "dig +short AAAA tasks.peer";
    await().until(() -> services.sh(one, ask).lines().sorted().toList().equals(both));
    assertEquals(vip(), services.sh(one, "dig +short AAAA web").strip());
    String alone = services.sh(one, "dig AAAA four");
    assertTrue(alone.contains("status: NOERROR") && alone.contains("ANSWER: 0"), alone);
    String name = services.sh(one, "dig +short -x " + ipv6(one)).strip();
    assertEquals(one.name() + "." + one.id() + ".net.", name);
  }

  @Test
  void virtualIpAnswersPingAndBalancesOverAllTasks() {
    String ping = services.ping(one, 3, "-6 web");
    assertTrue(ping.contains(vip()), ping);
    await()
        .until(
            () ->
                services
                        .exec(one, "curl", "-6s", "-H", "Connection: close", "http://web/?[1-12]")
                        .out()
                        .lines()
                        .distinct()
                        .count()
                    == 2);
  }

  /** n3 has the eBPF fast path. Each client has reached the addresses on n2 before. */
  @Test
  void replacementAnswersAtFixedAddressesOnAnotherNode() {
    services.startPageServer(
        "fixed",
        ("--network net --constraint node.hostname==n2 --stop-grace-period 1s"
                + " --label io.meshd.vip=10.9.0.200 --label io.meshd.slot-addresses=fd00:9::c9")
            .split(" ", -1));
    String first = pageAtFixedAddresses(services.awaitTask("fixed"), "n2");
    List<Task> moved =
        services.update(
            "fixed",
            "--constraint-rm",
            "node.hostname==n2",
            "--constraint-add",
            "node.hostname==n3");
    assertNotEquals(first, pageAtFixedAddresses(moved.getFirst(), "n3"));
    services.remove("fixed");
  }

  private String pageAtFixedAddresses(Task task, String node) {
    assertEquals(node, task.node());
    String page = "task " + services.sh(task, "hostname").strip() + " at 10.9.0.201";
    String curl = "curl -gs -m 10 10.9.0.201 [fd00:9::c9] 10.9.0.200 [fd00:9::c8]";
    for (Task client : List.of(one, two)) {
      await()
          .untilAsserted(
              () ->
                  assertEquals(
                      List.of(page, page, page, page),
                      services.exec(client, curl.split(" ", -1)).out().lines().toList()));
    }
    return page;
  }

  @Test
  void traceFollowsIpv6Address() {
    String vip = vip();
    await()
        .untilAsserted(
            () -> {
              CommandResult trace = cluster.meshctl("n1", "trace", one.id(), "[" + vip + "]:80");
              assertTrue(
                  trace.out().contains(vip + " is the same endpoint as 10.9.0."), trace.toString());
              assertTrue(trace.out().endsWith("\n\narrives"), trace.toString());
            });
  }

  /** Every node listens on both families and forwards to the tasks over IPv4. */
  @Test
  void publishedPortAnswersClientsOfBothFamilies() {
    PortClient client = new PortClient(cluster, 8096);
    for (String node : NODES) {
      cluster.awaitPage(node, 8096);
      assertTrue(client.pages(node, 1).toString().contains(" at 10.9.0."), node);
      String over6 = cluster.sh(node, "curl -gs -m 60 http://[::1]:8096/");
      assertTrue(over6.contains(" at 10.9.0."), node + ": " + over6);
    }
  }
}
