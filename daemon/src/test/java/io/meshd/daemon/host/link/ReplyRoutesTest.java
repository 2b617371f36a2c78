package io.meshd.daemon.host.link;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.host.link.ReplyRoutes.Control;
import io.meshd.daemon.host.link.ReplyRoutes.Overlay;
import io.meshd.daemon.host.link.ReplyRoutes.Port;
import io.meshd.daemon.host.linux.ScratchNamespaces;
import io.meshd.daemon.host.linux.Sysctls;
import io.meshd.daemon.host.linux.ToolRun;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Asks the kernel for its routing decisions, in a namespace like a task's. */
@Tag("root")
class ReplyRoutesTest {
  private static final String SERVER = " from 10.0.1.3 ipproto tcp sport 80";
  private static final List<String> NODES = List.of("10.0.0.2", "10.0.0.3", "248.0.0.0/8");

  private ScratchNamespaces scratch;
  private Path task;
  private List<String> nodes = List.of();
  private List<String> resolvers = List.of();
  private Control control = Control.NONE;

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
  void ipv6RepliesUsePermanentGatewayNeighbour() throws Exception {
    assertTrue(routeTo("2001:db8::7 from fd00:9::3 ipproto tcp sport 80").contains("dev eth1"));
    apply(new Port("tcp", 80));
    assertTrue(
        routeTo("2001:db8::7 from fd00:9::3 ipproto tcp sport 80")
            .contains("via fd00:9::1 dev eth0"));
    assertTrue(routeTo("2001:db8::7 from fd00:9::3 ipproto tcp sport 81").contains("dev eth1"));
    assertTrue(ip("neighbour", "show", "fd00:9::1").contains("PERMANENT"));
  }

  @Test
  void taskThatHasDisabledIpv6KeepsItsIpv4Routes() throws Exception {
    apply(new Port("tcp", 80));
    Sysctls.apply(task, Map.of("ipv6/conf/all/disable_ipv6", "1"));
    apply(new Port("tcp", 80));
    assertTrue(routeTo("203.0.113.7" + SERVER).contains("dev eth0"));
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

  @Test
  void ordinaryTaskStillReachesLanHostWithNodeAddress() throws Exception {
    nodes = NODES;
    apply();
    assertTrue(routeTo("10.0.0.2" + SERVER).contains("via 10.0.1.1 dev eth0"));
    assertTrue(routeTo("248.0.0.1" + SERVER).contains("via 10.0.1.1 dev eth0"));
    assertTrue(routeTo("10.0.0.2 ipproto udp sport 53").contains("src 10.0.1.3"));
    assertTrue(routeTo("10.0.0.2 ipproto udp dport 53").contains("dev eth1"));
    assertTrue(routeTo("10.0.0.77" + SERVER).contains("dev eth1"));

    nodes = List.of("10.0.0.3");
    apply();
    assertTrue(routeTo("10.0.0.2" + SERVER).contains("dev eth1"), "the node has left");
  }

  @Test
  void taskWithoutNatKeepsLanHostWithNodeAddressAlsoBesideItsVpn() throws Exception {
    nodes = NODES;
    control = Control.ROUTES;
    apply();
    assertTrue(routeTo("10.0.0.2").contains("dev eth1"));
    startVpn();
    apply();
    assertTrue(routeTo("10.0.0.2").contains("dev vpn"));
    assertTrue(routeTo("10.0.0.2" + SERVER).contains("via 10.0.1.1 dev eth0"));
    assertTrue(routeTo("10.0.0.2 ipproto udp sport 53").contains("via 10.0.1.1 dev eth0"));
  }

  @Test
  void routesToNodesNeedNoRulesInTaskThatManagesItsNetwork() throws Exception {
    List<String> before = rules();
    nodes = NODES;
    control = Control.ROUTES_AND_NAT;
    apply();
    assertEquals(before, rules());
    startVpn();
    assertTrue(routeTo("10.0.0.2").contains("via 10.0.1.1 dev eth0"));
    assertTrue(routeTo("10.0.0.77").contains("dev vpn"));
  }

  @Test
  void suchTaskKeepsItsResolverAndThePeersOfItsTunnel() throws Exception {
    nodes = NODES;
    control = Control.ROUTES_AND_NAT;
    resolvers = List.of("10.0.0.2");
    apply();
    assertTrue(routeTo("10.0.0.2").contains("dev eth1"));
    assertTrue(routeTo("10.0.0.2" + SERVER).contains("dev eth0"));
    assertTrue(routeTo("10.0.0.3").contains("dev eth0"));

    startVpn();
    ip("address", "add", "10.0.0.1/24", "dev", "vpn");
    apply();
    assertTrue(routeTo("10.0.0.3").contains("dev vpn"));
    assertTrue(routeTo("10.0.0.3" + SERVER).contains("dev eth0"));
  }

  @Test
  void rulesMoveBeforeThoseOfVpnAndBack() throws Exception {
    control = Control.ROUTES_AND_NAT;
    apply(new Port("tcp", 80));
    List<String> before = rules();
    startVpn();
    apply(new Port("tcp", 80));
    assertTrue(routeTo("203.0.113.7" + SERVER).contains("dev eth0"));
    assertTrue(routeTo("203.0.113.7 ipproto tcp sport 80").contains("dev vpn"));
    assertTrue(routeTo("172.18.0.9").contains("dev eth1"), "the VPN's rules keep their order");

    ScratchNamespaces.ip(
        task, "rule delete table 51820", "rule delete table main suppress_prefixlength 0");
    apply(new Port("tcp", 80));
    assertEquals(before, rules());
  }

  @Test
  void taskKeepsItsOwnRoutesThroughRouterOnItsOverlay() throws Exception {
    control = Control.ROUTES_AND_NAT;
    ip("route", "add", "192.168.5.0/24", "via", "10.0.1.200");
    apply(new Port("tcp", 80), new Port("udp", 53));
    for (String protocol : List.of("udp", "icmp")) {
      assertTrue(
          routeTo("192.168.5.5 from 10.0.1.3 ipproto " + protocol).contains("via 10.0.1.200"));
    }
    assertTrue(routeTo("203.0.113.7 from 10.0.1.3 ipproto udp").contains("via 10.0.1.1 "));

    ip("route", "replace", "default", "via", "10.0.1.200");
    apply(new Port("tcp", 80), new Port("udp", 53));
    assertTrue(routeTo("203.0.113.7 from 10.0.1.3 ipproto udp").contains("via 10.0.1.200"));
    assertTrue(routeTo("203.0.113.7" + SERVER).contains("via 10.0.1.1 "));
    assertTrue(routeTo("203.0.113.7 mark " + ReplyRoutes.REPLY_MARK).contains("via 10.0.1.1 "));
  }

  @Test
  void taskKeepsTablesAndPrioritiesThatRelease09Used() throws Exception {
    ScratchNamespaces.ip(
        task,
        "route add 192.168.5.0/24 via 10.0.1.200 table 50",
        "rule add priority 100 lookup 50",
        "rule add priority 5051 sport 22 lookup main");
    List<String> before = rules();
    apply();
    assertEquals(before, rules());
    assertTrue(routeTo("192.168.5.5").contains("via 10.0.1.200"));
  }

  @Test
  void datagramsFromThePortFollowLateRulesOfTheTask() throws Exception {
    ScratchNamespaces.ip(task, "rule add priority 40000 lookup main", "rule delete priority 32766");
    apply(new Port("udp", 53));
    assertTrue(routeTo("203.0.113.7 ipproto udp sport 53").contains("dev eth1"));
  }

  /** Does what wg-quick does for a peer that takes all addresses. */
  private void startVpn() throws Exception {
    ScratchNamespaces.ip(
        task,
        "tuntap add vpn mode tun",
        "link set vpn up",
        "route add default dev vpn table 51820",
        "rule add not fwmark 51820 table 51820",
        "rule add table main suppress_prefixlength 0");
  }

  private void apply(Port... ports) throws Exception {
    ReplyRoutes routes =
        new ReplyRoutes(
            new Overlay("10.0.1.3", List.of("10.0.1.0/24"), "10.0.1.1", null),
            new Overlay("fd00:9::3", List.of("fd00:9::/64"), "fd00:9::1", "02:42:0a:00:01:01"),
            nodes,
            Set.of(53),
            Set.of(ports),
            control);
    TaskRouting now = TaskRouting.read(task, "10.0.1.3");
    routes.apply(task, now, routes.nodesByRule(now, resolvers));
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
