package io.meshd.daemon.host.link;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.host.firewall.NftScript;
import io.meshd.daemon.host.linux.LinuxException;
import io.meshd.daemon.host.linux.NetworkNamespaces;
import io.meshd.daemon.host.linux.ScratchNamespaces;
import io.meshd.daemon.host.linux.Sysctls;
import io.meshd.daemon.host.linux.ToolRun;
import io.meshd.dataplane.sys.netlink.AddressOption;
import io.meshd.dataplane.sys.netlink.IpPrefix;
import io.meshd.dataplane.sys.netlink.IpRoute;
import io.meshd.dataplane.sys.netlink.IpRule;
import io.meshd.dataplane.sys.netlink.Link;
import io.meshd.dataplane.sys.netlink.LinkMessages;
import io.meshd.dataplane.sys.netlink.NetlinkSocket;
import io.meshd.dataplane.sys.netlink.RouteMessages;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("root")
class ChangeSetTest {
  private ScratchNamespaces scratch;

  @BeforeEach
  void setUp() throws Exception {
    scratch = new ScratchNamespaces();
  }

  @AfterEach
  void tearDown() throws Exception {
    scratch.close();
  }

  @Test
  void triesEveryChangeAndReportsEveryError() throws Exception {
    var netns = scratch.make("a");
    IpChanges changes =
        new IpChanges()
            .up("none1")
            .address("lo", "1.2.3.4/99")
            .address("lo", "1.2.3/24")
            .addBridge("br1")
            .route(IpRoute.to("10.0.0.0/8", "none2"))
            .addVeth("v1", 1500, "v2", scratch.folder().resolve("missing"));
    LinuxException e = assertThrows(LinuxException.class, () -> changes.apply(netns));
    List<String> problems = e.problems();
    String in = " (in " + netns + "): ";
    assertEquals("ip link set dev none1 up" + in + "No such device", problems.get(0));
    assertTrue(
        problems.get(1).startsWith("ip address replace 1.2.3.4/99 dev lo" + in + "Invalid"),
        e.toString());
    assertEquals(
        "ip address replace 1.2.3/24 dev lo" + in + "invalid IPv4 address: 1.2.3", problems.get(2));
    assertEquals("ip route replace 10.0.0.0/8 dev none2" + in + "No such device", problems.get(3));
    assertTrue(problems.get(4).endsWith("missing: No such file or directory"), e.toString());
    assertEquals(5, problems.size());
    assertTrue(ip(netns, "link", "show", "br1").contains("br1"));
  }

  /** A new daemon configures the devices of running tasks again. */
  @Test
  void configuringDeviceAgainKeepsItsNeighbours() throws Exception {
    var netns = scratch.make("a");
    var other = scratch.make("b");
    new IpChanges().addVeth("v1", 1400, "v2", other).apply(netns);
    new IpChanges().up("v2").apply(other);
    IpChanges configure =
        new IpChanges()
            .mac("v1", "02:42:0A:01:00:01")
            .mtu("v1", 1400)
            .gsoMaxSegments("v1", 17)
            .up("v1")
            .address("v1", "10.1.0.1/16", AddressOption.BROADCAST);
    configure.apply(netns);
    Ipv6Interface.configure(netns, "v1", "fd00:9::1/64");
    new IpChanges().neighbour("v1", "fd00:9::7", "02:42:0a:01:00:07").apply(netns);
    ip(netns, "neighbour add 10.1.0.8 lladdr 02:42:0a:01:00:08 dev v1 nud stale".split(" "));

    configure.apply(netns);
    Ipv6Interface.configure(netns, "v1", "fd00:9::1/64");

    assertEquals(
        List.of(
            "10.1.0.8 dev v1 lladdr 02:42:0a:01:00:08 STALE",
            "fd00:9::7 dev v1 lladdr 02:42:0a:01:00:07 PERMANENT"),
        ip(netns, "neighbour", "show").lines().map(String::strip).sorted().toList());
  }

  @Test
  void changesCanBeRepeated() throws Exception {
    var netns = scratch.make("a");
    var other = scratch.make("b");
    IpChanges make =
        new IpChanges()
            .addBridge("br1")
            .addVeth("v1", 1400, "v2", other)
            .withoutLinkLocal("v1")
            .master("v1", "br1")
            .up("v1")
            .isolated("v1", true)
            .mac("br1", "02:42:0a:01:00:01")
            .mtu("br1", 1350)
            .gsoMaxSegments("br1", 17)
            .withoutLinkLocal("br1")
            .up("br1")
            .address("br1", "10.1.0.1/16", AddressOption.BROADCAST)
            .address("br1", "10.2.0.1/16", AddressOption.NO_PREFIX_ROUTE)
            .address("br1", "fd00:9::1/64", AddressOption.NO_DUPLICATE_DETECTION)
            .neighbour("br1", "fd00:9::7", "02:42:0a:01:00:07")
            .route(IpRoute.to(IpRoute.ANY, "br1").via("10.1.0.9"))
            .route(IpRoute.to("10.3.0.0/16", "br1").from("10.1.0.1").in(50))
            .addRule(IpRule.forServer(50, IpPrefix.parse("fd00:9::1"), 6, 80, 50));
    make.apply(netns);
    List<String> made = everything(netns);
    make.apply(netns);
    assertEquals(made, everything(netns));
    String links = ip(netns, "-details", "link", "show");
    for (String part :
        List.of(
            "addrgenmode none",
            "isolated on",
            "master br1",
            "mtu 1400",
            "mtu 1350",
            "gso_max_segs 17",
            "02:42:0a:01:00:01")) {
      assertTrue(links.contains(part), part + " in " + links);
    }
    for (String part :
        List.of(
            "inet 10.1.0.1/16 brd 10.1.255.255 scope global br1",
            "inet 10.2.0.1/16 scope global noprefixroute br1",
            "inet6 fd00:9::1/64 scope global nodad",
            "default via 10.1.0.9 dev br1",
            "10.3.0.0/16 dev br1 table 50 scope link src 10.1.0.1",
            "fd00:9::7 dev br1 lladdr 02:42:0a:01:00:07 PERMANENT",
            "from fd00:9::1 ipproto tcp sport 80 lookup 50")) {
      assertTrue(made.stream().anyMatch(line -> line.contains(part)), part + " in " + made);
    }
    for (int i = 0; i < 2; i++) {
      new IpChanges()
          .deleteRule(IpRule.forServer(50, IpPrefix.parse("fd00:9::1"), 6, 80, 50))
          .deleteAddress("br1", "10.1.0.1/16")
          .delete("br1")
          .delete("v1")
          .deleteAddress("br1", "10.1.0.1/16")
          .apply(netns);
    }
    assertEquals(List.of("lo"), Link.list(netns).stream().map(Link::name).toList());
    assertEquals(List.of("lo"), Link.list(other).stream().map(Link::name).toList());
  }

  /** Earlier versions of the daemon made routes and rules with ip(8). */
  @Test
  void findsRoutesAndRulesMadeByIp() throws Exception {
    var netns = scratch.make("a");
    ScratchNamespaces.ip(
        netns,
        "rule add priority 100 not iif lo lookup 100",
        "rule add priority 50 from 10.0.1.3/32 ipproto icmp lookup 50",
        "rule add priority 51 from 0.0.0.0/32 ipproto udp sport 53" + " lookup 47890",
        "route replace local default dev lo table 100");
    List<String> before = everything(netns);
    List<IpRule> rules =
        List.of(
            IpRule.forServer(50, IpPrefix.parse("10.0.1.3"), 1, 0, 50),
            IpRule.forServer(51, IpPrefix.parse("0.0.0.0"), 17, 53, 47890),
            IpRule.forInbound(100, IpRoute.ANY, 100));
    IpChanges changes = new IpChanges().route(IpRoute.to(IpRoute.ANY, "lo").in(100).toHere());
    rules.forEach(changes::addRule);
    changes.apply(netns);
    assertEquals(before, everything(netns));
    List<IpRule> found =
        NetlinkSocket.call(netns, "cannot read", socket -> new RouteMessages(socket).rules(false));
    assertTrue(found.containsAll(rules), found.toString());
    IpChanges back = new IpChanges();
    rules.forEach(back::deleteRule);
    back.apply(netns);
    assertEquals(3, ip(netns, "rule", "show").lines().count());
  }

  @Test
  void readErrorNamesNamespace() throws Exception {
    var netns = scratch.make("a");
    IOException e =
        assertThrows(
            IOException.class,
            () ->
                NetlinkSocket.call(
                    netns, "cannot find it", socket -> new LinkMessages(socket).get("none")));
    assertEquals("cannot find it in " + netns + ": No such device", e.getMessage());
  }

  /**
   * The namespace's whole configuration, without what changes by itself when a device gets its
   * carrier.
   */
  private static List<String> everything(Path netns) throws IOException {
    List<String> all = new ArrayList<>();
    for (String what :
        List.of("address", "rule", "-6 rule", "route show table all", "neigh show nud permanent")) {
      ip(netns, what.split(" "))
          .lines()
          .filter(line -> !line.contains("qdisc"))
          .forEach(line -> all.add(line.replace(" linkdown", "")));
    }
    return all;
  }

  private static String ip(Path netns, String... words) throws IOException {
    List<String> command = new ArrayList<>(List.of(words));
    command.addFirst(ToolRun.find("ip"));
    ToolRun run = ScratchNamespaces.in(netns, command.toArray(String[]::new));
    assertEquals(0, run.exit(), run.err());
    return run.out();
  }

  @Test
  void triesEverySysctlAndReportsEveryError() throws Exception {
    var netns = scratch.make("a");
    Map<String, String> settings = new LinkedHashMap<>();
    settings.put("ipv4/none", "1");
    settings.put("ipv4/ip_forward", "x");
    settings.put("ipv4/ip_unprivileged_port_start", "7");
    LinuxException e = assertThrows(LinuxException.class, () -> Sysctls.apply(netns, settings));
    assertEquals(
        List.of(
            "kernel setting ipv4/none = 1 (in "
                + netns
                + "): /proc/sys/net/ipv4/none (No such file or directory)",
            "kernel setting ipv4/ip_forward = x (in " + netns + "): Invalid argument"),
        e.problems());
    Path file = Path.of("/proc/sys/net/ipv4/ip_unprivileged_port_start");
    assertEquals(List.of("7"), NetworkNamespaces.call(netns, () -> Files.readAllLines(file)));
    assertNotEquals(List.of("7"), Files.readAllLines(file));
  }

  @Test
  void appliesNftScriptAsOneTransaction() throws Exception {
    var netns = scratch.make("a");
    NftScript.replaceTable("inet", "mt", "chain one { }\n").apply(netns);
    LinuxException e =
        assertThrows(
            LinuxException.class,
            () ->
                NftScript.replaceTable(
                        "inet", "mt", "chain two { }\nchain three { jump nowhere }\n")
                    .apply(netns));
    assertTrue(e.problems().getFirst().startsWith("nft: "), e.toString());
    String left = ScratchNamespaces.in(netns, "/usr/sbin/nft", "list", "ruleset").out();
    assertTrue(left.contains("chain one") && !left.contains("chain two"), left);
    NftScript.removeTable("inet", "mt").apply(netns);
    NftScript.removeTable("inet", "mt").apply(netns);
    assertEquals("", ScratchNamespaces.in(netns, "/usr/sbin/nft", "list", "ruleset").out());
  }

  @Test
  void completesHalfMadeNamespace() throws Exception {
    var namespaces = scratch.namespaces();
    Files.createDirectories(namespaces.path("a").getParent());
    Files.createFile(namespaces.path("a"));
    assertTrue(namespaces.ensure("a"));
    assertFalse(namespaces.ensure("a"));
    assertEquals(List.of("a"), namespaces.list());
    namespaces.remove("a");
    namespaces.remove("a");
    assertEquals(List.of(), namespaces.list());
  }
}
