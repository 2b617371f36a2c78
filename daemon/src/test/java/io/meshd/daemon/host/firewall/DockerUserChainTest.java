package io.meshd.daemon.host.firewall;

import static io.meshd.daemon.host.firewall.FirewallHost.IPV4;
import static io.meshd.daemon.host.firewall.FirewallHost.IPV6;
import static io.meshd.daemon.host.firewall.FirewallHost.assertClosed;
import static io.meshd.daemon.host.firewall.FirewallHost.assertOpen;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.host.socket.ListeningPort;
import io.meshd.dataplane.sys.LegacyFilterTable;
import io.meshd.dataplane.sys.netlink.NftTable;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Ports 8080 and 5432 of the host are ingress ports; port 22 is another program's. */
@ParameterizedClass
@ValueSource(strings = {"iptables-nft", "iptables-legacy"})
@Tag("root")
class DockerUserChainTest {
  private static final String[] WEB = {IPV4 + ":8080", IPV6 + ":8080"};
  private static final String[] DATABASE = {IPV4 + ":5432", IPV6 + ":5432"};
  private static final String[] SSH = {IPV4 + ":22", IPV6 + ":22"};
  private static final Set<ListeningPort> PORTS =
      Set.of(
          new ListeningPort("tcp", null, 8080),
          new ListeningPort("udp", null, 8080),
          new ListeningPort("tcp", null, 5432),
          new ListeningPort("udp", null, 5432));

  private final String iptables;
  private FirewallHost node;
  private FilteredBridges bridges;
  private Path client;

  DockerUserChainTest(String iptables) {
    this.iptables = iptables;
  }

  @BeforeEach
  void setUp() throws Exception {
    node = new FirewallHost(iptables);
    client = node.neighbour;
    node.serve(node.host, 22, 5432, 8080);
    bridges = node.start(false);
    bridges.firewall().filter(PORTS);
    bridges.restoreRules();
  }

  @AfterEach
  void tearDown() throws Exception {
    bridges.firewall().close();
    node.close();
  }

  @Test
  void catchAllDropImmediatelyClosesIngressPortsOnly() throws Exception {
    assertOpen(client, WEB);
    both("-A DOCKER-USER -j DROP");
    assertClosed(client, WEB);
    assertOpen(client, SSH);
    assertOpen(node.host, WEB);
    assertEquals(List.of(), bridges.firewall().review());

    bridges = node.start(false); // knows no ports yet
    assertClosed(client, WEB);
    bridges.firewall().filter(Set.of(new ListeningPort("tcp", IPV4, 5432)));
    assertOpen(client, WEB[0], WEB[1], DATABASE[1]);

    bridges.remove();
    assertOpen(client, DATABASE);
    String left = node.sh("iptables -S; ip6tables -S; nft list ruleset");
    assertFalse(left.matches("(?is).*mesh.*"), left);
    assertTrue(left.contains("-A DOCKER-USER -j DROP"), left);
  }

  @Test
  void tellsWhichClientsARuleDenies() throws Exception {
    node.sh(
        "iptables -A DOCKER-USER -i up0 -o docker_gwbridge -p tcp -m conntrack --ctorigdstport 8080 ! -s 198.51.100.128/25 -j DROP");
    assertEquals(List.of("8080/tcp denied"), denials("198.51.100.2"));
    assertEquals(List.of(), denials("198.51.100.200"));
    assertEquals(List.of(), denials(IPV4), "the host itself");
    assertEquals(List.of("8080/tcp maybe"), denials("203.0.113.9"), "no route");

    node.sh("iptables -I DOCKER-USER -p tcp --sport 1024:40000 -j RETURN");
    assertEquals(List.of("8080/tcp maybe"), denials("198.51.100.2"));
    node.sh("iptables -I DOCKER-USER -s 198.51.100.2 -j ACCEPT");
    assertEquals(List.of(), denials("198.51.100.2"));
  }

  @Test
  void tellsARuleThatAdmitsNobodyFromARestriction() throws Exception {
    node.sh("iptables -A DOCKER-USER -i up0 -j DROP");
    assertTrue(firstDenial().everybody());

    node.sh("iptables -I DOCKER-USER -s 203.0.113.0/24 -j RETURN");
    assertFalse(firstDenial().everybody());
  }

  @Test
  void judgesHostModePortByItsTasksAddressAndPort() throws Exception {
    String task =
        node.sh("ip -4 -br address show mesh_bridge").replaceAll("(?s).* (\\S+)\\.1/.*", "$1.9");
    ListeningPort port = new ListeningPort("tcp", null, 9090);
    var asked = Map.of(port, new InetSocketAddress(InetAddress.ofLiteral(task), 80));
    InetAddress prober = InetAddress.ofLiteral("198.51.100.2");
    Map<String, Boolean> denies =
        Map.of(
            "--dport 80",
            true,
            "--dport 9090",
            false,
            "-m conntrack --ctstate DNAT --ctorigdstport 9090",
            true,
            "-o mesh_+ -d " + task,
            true,
            "! -d " + task,
            false,
            "-o docker_gwbridge",
            false);
    for (var rule : denies.entrySet()) {
      node.sh(
          "iptables -F DOCKER-USER; iptables -A DOCKER-USER -p tcp %s -j DROP"
              .formatted(rule.getKey()));
      assertEquals(
          rule.getValue() ? List.of(true) : List.of(),
          bridges.firewall().hostModeDenials(prober, asked).values().stream()
              .map(DockerUserDenial::certain)
              .toList(),
          rule.getKey());
    }
  }

  private DockerUserDenial firstDenial() throws Exception {
    InetAddress client = InetAddress.ofLiteral("198.51.100.2");
    return bridges.firewall().denials(client, List.copyOf(PORTS)).values().iterator().next();
  }

  private List<String> denials(String address) throws Exception {
    return bridges
        .firewall()
        .denials(InetAddress.ofLiteral(address), List.copyOf(PORTS))
        .entrySet()
        .stream()
        .map(port -> port.getKey() + (port.getValue().certain() ? " denied" : " maybe"))
        .toList();
  }

  @Test
  void acceptEndsDockerUserButDoesNotBypassInput() throws Exception {
    both("-A INPUT -p tcp --dport 5432 -j DROP", "-A INPUT -p udp --dport 5432 -j DROP");
    both("-N friends", "-A friends -i up0 -j ACCEPT", "-A DOCKER-USER -j friends");
    assertClosed(client, DATABASE); // before meshd has seen the rule
    both("-A DOCKER-USER -j DROP");
    bridges.restoreRules();
    assertOpen(client, WEB);
    assertClosed(client, DATABASE);
    assertSettled();

    both("-F friends");
    bridges.restoreRules();
    assertClosed(client, WEB);
    assertFalse(node.sh("iptables -S").contains(DockerUserChain.COPY));
  }

  @Test
  void acceptInInputDoesNotBypassDockerUser() throws Exception {
    both(
        "-A DOCKER-USER -p tcp -m conntrack --ctorigdstport 5432 -j REJECT",
        "-A DOCKER-USER -p udp -m conntrack --ctorigdstport 5432 -j DROP");
    bridges.restoreRules();
    both("-I INPUT -j ACCEPT");
    assertClosed(client, DATABASE);
    assertOpen(client, SSH);
    bridges.firewall().watch();
    assertOpen(client, WEB);
    assertClosed(client, DATABASE);
  }

  @Test
  void watcherRestoresRulesAfterReload() throws Exception {
    bridges.firewall().watch();
    node.sh("nft flush ruleset; iptables -F; iptables -N DOCKER-USER || true");
    node.sh("iptables -A DOCKER-USER -j DROP");
    await().atMost(Duration.ofSeconds(60)).untilAsserted(() -> assertClosed(client, WEB[0]));
    assertOpen(client, SSH);
  }

  /** The structure of the rules that ufw-docker installs, with one `ufw route allow`. */
  @Test
  void ufwDockerRulesProtectHostWithPublicAddress() throws Exception {
    node.sh(
        """
        iptables -N ufw-user-forward; iptables -N ufw-docker-logging-deny
        user() { iptables -A DOCKER-USER "$@"; }
        user -j ufw-user-forward
        user -m conntrack --ctstate RELATED,ESTABLISHED -j RETURN
        user -m conntrack --ctstate INVALID -j DROP
        user -i docker0 -o docker0 -j ACCEPT
        private="10.0.0.0/8 172.16.0.0/12 192.168.0.0/16"
        for net in $private; do user -s $net -j RETURN; done
        for net in $private; do
          user -d $net -p tcp --syn -j ufw-docker-logging-deny
          user -d $net -m conntrack --ctstate NEW -j ufw-docker-logging-deny
        done
        user -j RETURN
        iptables -A ufw-docker-logging-deny -m limit --limit 3/min -j LOG --log-prefix '[UFW -j "X"] '
        iptables -A ufw-docker-logging-deny -j DROP
        for p in tcp udp; do iptables -A ufw-user-forward -p $p --dport 8080 -j ACCEPT; done
        """);
    Path lan = node.behind("lan0", "10.77.0");
    bridges.restoreRules();
    assertOpen(client, WEB[0], WEB[1], SSH[0]);
    assertClosed(client, DATABASE);
    assertOpen(lan, "10.77.0.1:5432");
    assertSettled();

    FirewallFinding error = bridges.firewall().review().getLast();
    assertTrue(error.text().startsWith("DOCKER-USER restricts only IPv4 clients"), error.text());
    node.sh("ip6tables -A DOCKER-USER -d fd00::/8 -m conntrack --ctstate NEW -j DROP");
    bridges.restoreRules();
    assertClosed(client, DATABASE);
    assertEquals(List.of(), bridges.firewall().review());
  }

  @Test
  void matchesOfForwardedPacketsAreDecidedAsInSwarm() throws Exception {
    node.sh(
        """
        iptables -A DOCKER-USER -p tcp --syn -j TCPMSS --clamp-mss-to-pmtu 2>/dev/null || true
        iptables -A DOCKER-USER -d 198.51.100.0/24 -j DROP
        iptables -A DOCKER-USER -o up0 -j DROP
        iptables -A DOCKER-USER -m policy --dir out --pol ipsec -j ACCEPT 2>/dev/null || true
        iptables -A DOCKER-USER -m conntrack ! --ctstate DNAT -j DROP
        iptables -t mangle -A PREROUTING -p tcp --dport 5432 -j MARK --set-mark 7
        iptables -A DOCKER-USER -m mark --mark 7 -m comment --comment 'no -o x' -j DROP
        iptables -A DOCKER-USER -o docker+ -p udp --dport 5432 -m conntrack --ctstate DNAT -j DROP
        """);
    bridges.restoreRules();
    assertOpen(client, WEB[0]);
    assertClosed(client, DATABASE[0]);
    assertSettled();
  }

  @Test
  void reportsRuleThatCannotBeAppliedUntilItsFixIsAdded() throws Exception {
    both("-A DOCKER-USER -p tcp --dport 5432 -j DROP");
    for (String match : List.of("-d 172.18.0.7", "-m iprange --dst-range 172.18.0.1-172.18.0.9")) {
      node.sh(
          "iptables -F DOCKER-USER; iptables -A DOCKER-USER -p tcp --dport 5432 -j DROP " + match);
      FirewallFinding error = onlyFinding();
      assertTrue(error.error());
      assertTrue(error.text().matches(".*172.18.0.* for ingress port 5432/tcp: .*"), error.text());
      node.sh(error.fix().split("`", -1)[1]);
      assertEquals(List.of(), bridges.firewall().review());
    }
  }

  @Test
  void destinationIsTheSecondAddressOfTheGatewayBridge() throws Exception {
    node.behind("docker_gwbridge", "10.88.0");
    node.sh("iptables -A DOCKER-USER -d 172.18.0.2 -j DROP");
    bridges.restoreRules();
    assertOpen(client, WEB[0]);

    node.sh("iptables -A DOCKER-USER -d 10.88.0.2 -j DROP");
    bridges.restoreRules();
    assertClosed(client, WEB[0]);
  }

  @Test
  void dockerUserOfTheOtherBackendAppliesToo() throws Exception {
    String other = iptables.endsWith("nft") ? "iptables-legacy" : "iptables-nft";
    node.sh("%1$s -N DOCKER-USER; %1$s -A DOCKER-USER -j DROP".formatted(other));
    bridges.restoreRules();

    assertOpen(client, SSH);
    assertClosed(client, WEB[0]);
  }

  @Test
  void reportsRestrictionWithoutMeaningForIpv6() throws Exception {
    node.sh("iptables -A DOCKER-USER -m conntrack --ctorigdst " + IPV4 + " -j DROP");
    bridges.restoreRules();

    assertOpen(client, WEB[1]);
    assertClosed(client, WEB[0]);
    FirewallFinding error = onlyFinding();
    assertTrue(error.error() && error.text().contains("restricts only IPv4"), error.text());
  }

  @Test
  void reportsRuleThatClosedPortsByDroppingTheirReplies() throws Exception {
    node.sh("iptables -A DOCKER-USER -o docker0 -j DROP");
    node.sh("iptables -A DOCKER-USER -s 172.18.0.0/16 -d 10.0.0.0/8 -j DROP");
    assertEquals(List.of(), bridges.firewall().review());
    node.sh("iptables -A DOCKER-USER -i docker_gwbridge -o up0 -j DROP");
    String text = bridges.firewall().review().getFirst().text();
    assertTrue(text.contains("-o up0 -j DROP`") && text.contains("it drops replies"), text);
    node.sh("iptables -I DOCKER-USER -m conntrack --ctstate ESTABLISHED -j RETURN");
    assertEquals(List.of(), bridges.firewall().review());
  }

  @Test
  void portThatIsRestrictedForIpv4IsClosedForIpv6UntilRuleNamesIt() throws Exception {
    node.sh(
        """
        iptables -A DOCKER-USER -i lan0 -j RETURN
        for p in tcp udp; do
          iptables -A DOCKER-USER -i up+ -p $p -m conntrack --ctorigdstport 5432 ! -s 198.51.100.2 -j DROP
        done
        """);
    bridges.restoreRules();
    assertOpen(client, DATABASE[0], WEB[1], SSH[1]);
    assertOpen(node.host, DATABASE);
    assertClosed(client, DATABASE[1]);
    FirewallFinding warning = onlyFinding();
    assertFalse(warning.error());
    assertTrue(warning.text().contains("drops IPv6 clients for ingress port 5432"), warning.text());
    assertEquals(Set.of("5432/tcp denied", "5432/udp denied"), Set.copyOf(denials("2001:db8::2")));
    assertEquals(Set.of("5432/tcp maybe", "5432/udp maybe"), Set.copyOf(denials("2001:db8:9::9")));
    assertEquals(List.of(), denials("2001:db8::1"), "the host itself");
    assertEquals(List.of(), denials("198.51.100.2"));

    node.sh("ip6tables -A DOCKER-USER -m conntrack --ctorigdstport 5432 -j RETURN");
    bridges.restoreRules();
    assertOpen(client, DATABASE);
    assertEquals(List.of(), denials("2001:db8::2"));
    assertEquals(List.of(), bridges.firewall().review());
  }

  @Test
  void portThatIsPublicForIpv4StaysOpenForIpv6() throws Exception {
    for (String rules :
        List.of(
            "user -s 203.0.113.0/24 -j DROP; user -i lan0 -j DROP; user -m limit -j DROP",
            "user -m limit --limit 100/s -j ACCEPT; user -j DROP",
            "user -i up0 -j RETURN; user -i up+ -j DROP; user -j DROP")) {
      node.sh("iptables -F DOCKER-USER; user() { iptables -A DOCKER-USER $*; }; " + rules);
      bridges.restoreRules();
      assertOpen(client, WEB[1]);
    }
  }

  @Test
  void noticesReplacedRuleOfSameSizeButNotTraffic() throws Exception {
    both("-A DOCKER-USER -i up0 -j ACCEPT");
    bridges.restoreRules();
    bridges.restoreRules(); // sees its own changes
    for (boolean ipv6 : new boolean[] {false, true}) {
      long before = LegacyFilterTable.checksum(node.host, ipv6);
      assertOpen(client, WEB);
      assertEquals(before, LegacyFilterTable.checksum(node.host, ipv6));
    }
    both("-R DOCKER-USER 1 -i up0 -j DROP");
    bridges.firewall().refresh(false);
    assertClosed(client, WEB);
  }

  private FirewallFinding onlyFinding() throws Exception {
    List<FirewallFinding> findings = bridges.firewall().review();
    assertEquals(1, findings.size(), findings.toString());
    return findings.getFirst();
  }

  /** A further check changes nothing: rewriting a chain would reset its counters and limits. */
  private void assertSettled() throws Exception {
    String list = "iptables -S -v | grep '^-A MESHD-USER-'";
    int generation = NftTable.generation(node.host);
    String counted = node.sh(list);
    bridges.restoreRules();
    assertEquals(generation, NftTable.generation(node.host));
    assertEquals(counted.matches("(?s).*-c [1-9].*"), node.sh(list).matches("(?s).*-c [1-9].*"));
  }

  private void both(String... changes) throws Exception {
    for (String change : changes) {
      node.sh("iptables " + change + "; ip6tables " + change);
    }
  }
}
