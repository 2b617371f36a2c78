package io.meshd.daemon.host.link;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.host.link.ReplyRoutes.Port;
import io.meshd.daemon.host.linux.ScratchNamespaces;
import io.meshd.daemon.host.linux.ToolRun;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Asks the kernel for its routing decisions, in a namespace like a task's. */
@Tag("root")
class ReplyRoutesTest {
  private static final String SERVER = " from 10.0.1.3 ipproto tcp sport 80";

  private ScratchNamespaces scratch;
  private Path task;

  @BeforeEach
  void task() throws Exception {
    scratch = new ScratchNamespaces();
    task = scratch.make("task");
    ScratchNamespaces.ip(
        task,
        "link add name eth0 type veth peer name far0",
        "link add name eth1 type veth peer name far1",
        "link set dev far0 up",
        "link set dev far1 up",
        "address add 10.0.1.3/24 dev eth0",
        "address add fd00:9::3/64 dev eth0 nodad",
        "address add 172.18.0.3/16 dev eth1",
        "address add fd00:a::3/64 dev eth1 nodad",
        "link set dev eth0 up",
        "link set dev eth1 up",
        "route add default via 172.18.0.1 dev eth1",
        "route add ::/0 dev eth1");
  }

  @AfterEach
  void remove() throws Exception {
    scratch.close();
  }

  @Test
  void onlyRepliesToClientsUseOverlay() throws Exception {
    apply(new Port("tcp", 80));
    assertTrue(routeTo("203.0.113.7" + SERVER).contains("via 10.0.1.1 dev eth0"));
    // The client may have an address from the subnet of the node's own bridge.
    assertTrue(routeTo("172.18.0.9" + SERVER).contains("via 10.0.1.1 dev eth0"));
    assertTrue(routeTo("10.0.1.9" + SERVER).startsWith("10.0.1.9 from 10.0.1.3 dev eth0"));
    assertTrue(routeTo("203.0.113.7 from 10.0.1.3 ipproto tcp sport 81").contains("dev eth1"));
    assertTrue(routeTo("203.0.113.7").contains("via 172.18.0.1 dev eth1"));
    assertTrue(routeTo("203.0.113.7 from 10.0.1.3 ipproto icmp").contains("dev eth0"));
  }

  @Test
  void unboundUdpServerRepliesFromTaskAddress() throws Exception {
    apply(new Port("udp", 53));
    String unbound = routeTo("203.0.113.7 ipproto udp sport 53");
    assertTrue(unbound.contains("via 10.0.1.1 dev eth0"), unbound);
    assertTrue(unbound.contains("src 10.0.1.3"), unbound);
    assertTrue(routeTo("172.18.0.9 ipproto udp sport 53").contains("dev eth1"));
    assertTrue(routeTo("203.0.113.7 ipproto udp sport 54").contains("dev eth1"));
    assertTrue(routeTo("203.0.113.7 from 10.0.1.3 ipproto udp").contains("dev eth0"));
  }

  @Test
  void ipv6RepliesUsePermanentGatewayNeighbour() throws Exception {
    assertTrue(routeTo("2001:db8::7 from fd00:9::3 ipproto tcp sport 80").contains("dev eth1"));
    apply(new Port("tcp", 80), new Port("udp", 53));
    assertTrue(
        routeTo("2001:db8::7 from fd00:9::3 ipproto tcp sport 80")
            .contains("via fd00:9::1 dev eth0"));
    assertTrue(routeTo("2001:db8::7 from fd00:9::3 ipproto tcp sport 81").contains("dev eth1"));
    assertTrue(routeTo("2001:db8::7 ipproto udp sport 53").contains("src fd00:9::3"));
    assertTrue(routeTo("2001:db8::7 from fd00:9::3 ipproto udp sport 53").contains("dev eth0"));
    // The reply to a client of a host-mode port has the task's egress address.
    assertTrue(routeTo("2001:db8::7 from fd00:a::3 ipproto udp sport 53").contains("dev eth1"));
    assertTrue(ip("neighbour", "show", "fd00:9::1").contains("PERMANENT"));
  }

  @Test
  void rulesFollowPorts() throws Exception {
    List<String> before = rules();
    List<String> beforeIpv6 = ip("-6", "rule", "show").lines().toList();
    apply(new Port("tcp", 80), new Port("udp", 53));
    List<String> both = rules();
    assertEquals(before.size() + 5, both.size(), both.toString());
    apply(new Port("tcp", 80), new Port("udp", 53));
    assertEquals(both, rules());
    apply(new Port("tcp", 80));
    assertEquals(before.size() + 2, rules().size(), rules().toString());
    apply();
    assertEquals(before, rules());
    assertEquals(beforeIpv6, ip("-6", "rule", "show").lines().toList());
  }

  private void apply(Port... ports) throws Exception {
    List<ReplyRoutes.Route> routes =
        List.of(
            new ReplyRoutes.Route("10.0.1.3", List.of("10.0.1.0/24"), "10.0.1.1", null),
            new ReplyRoutes.Route(
                "fd00:9::3", List.of("fd00:9::/64"), "fd00:9::1", "02:42:0a:00:01:01"));
    new ReplyRoutes("eth0", routes, Set.copyOf(Arrays.asList(ports))).apply(task);
  }

  private List<String> rules() throws Exception {
    return ip("rule", "show").lines().toList();
  }

  private String routeTo(String question) throws Exception {
    return ip(("route get " + question).split(" "));
  }

  private String ip(String... words) throws Exception {
    String[] command = new String[words.length + 1];
    command[0] = ToolRun.find("ip");
    System.arraycopy(words, 0, command, 1, words.length);
    ToolRun run = ScratchNamespaces.in(task, command);
    assertEquals(0, run.exit(), run.err());
    return run.out();
  }
}
