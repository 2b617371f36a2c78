package io.meshd.daemon.observe.doctor.firewall;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Checkups.Finding;
import io.meshd.daemon.host.firewall.FilteredBridges;
import io.meshd.daemon.host.link.BridgePort;
import io.meshd.daemon.host.link.IpChanges;
import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.host.linux.ScratchNamespaces;
import io.meshd.daemon.host.linux.ToolRun;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.dataplane.sys.Netns;
import io.meshd.dataplane.sys.netlink.Link;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A host with meshd's bridges and rules, one task and a neighbour node. Nothing repairs the faults
 * here. {@code DoctorTest} has the real name server and overlays.
 */
@Tag("root")
class TaskPathsTest {
  private static final TaskPaths.Peer PEER = new TaskPaths.Peer("n2", "198.51.100.2", 2377);
  private static final Duration RESPONSE = Duration.ofSeconds(30);

  /** For runs of which only the failures are examined. */
  private static final Duration SILENCE = Duration.ofMillis(300);

  private final List<AutoCloseable> servers = new ArrayList<>();
  private ScratchNamespaces scratch;
  private Path host;
  private Path task;
  private NodeBridges.Subnets subnets;

  @BeforeEach
  void setUp() throws Exception {
    scratch = new ScratchNamespaces();
    host = scratch.make("host");
    Path peer = scratch.make("peer");
    ScratchNamespaces.ip(
        host,
        "link add name up0 type veth peer name eth0 netns " + peer,
        "address add 198.51.100.1/24 dev up0",
        "link set dev up0 up");
    ScratchNamespaces.ip(peer, "address add 198.51.100.2/24 dev eth0", "link set dev eth0 up");
    subnets = new FilteredBridges(host, scratch.folder().resolve("bridges.json")).ensure();
    task = scratch.make("task");
    connectTask("mvtask", NodeBridges.GATEWAY, subnets.gateway(), "172.18.255.254");
    servers.add(Netns.call(peer, () -> new ServerSocket(PEER.port(), 1000)));
    servers.add(Netns.call(host, () -> new ServerSocket(8080, 1000)));
    servers.add(Netns.call(host, () -> new ServerSocket(5300, 1000)));
    DatagramSocket names = Netns.call(host, () -> new DatagramSocket(5300));
    servers.add(names);
    Thread.ofPlatform().daemon().start(() -> echo(names));
    sh(
        "nft 'table ip names { chain in { type nat hook prerouting priority dstnat;"
            + " meta l4proto { tcp, udp } th dport 53 redirect to :5300; }; }'");
  }

  @AfterEach
  void tearDown() throws Exception {
    for (AutoCloseable server : servers) {
      server.close();
    }
    scratch.close();
  }

  @Test
  void findsNoFaultOnHealthyHostAndLeavesNothing() throws Exception {
    String state = "ip -o link | cut -d: -f2; ip -4 route show table all | cut -d' ' -f1-5";
    String before = sh(state);
    assertEquals(
        List.of(
            "this node's published TCP ports are reachable from outside (1)",
            "tasks reach a test namespace outside their bridges through the host's FORWARD chain and NAT",
            "the name server responds on both bridges, and to this node's tasks on overlays (0)"),
        examine(null, RESPONSE).stream().map(Finding::text).toList());
    assertEquals(before, sh(state));
    sh("iptables -I FORWARD -i mesh_+ ! -o up0 -j REJECT"); // the real interface decides
    assertHealthy(PEER);
  }

  @Test
  void namesIptablesRulesAndTheirFixesWork() throws Exception {
    sh("iptables -A INPUT -m state --state ESTABLISHED -j ACCEPT; iptables -A INPUT -j REJECT");
    sh("iptables -I FORWARD -j REJECT");
    List<Finding> found = examine(PEER, SILENCE);
    assertFault(found, "egress", "mesh_bridge have no egress", "`-A FORWARD -j REJECT");
    assertFault(found, "dns", "mesh_gwbridge cannot query", "`-A INPUT -j REJECT");
    assertFault(found, "firewall", "8080/tcp is not reachable", "`-A INPUT -j REJECT");
    applyFixes(found);
    assertHealthy(PEER);
  }

  @Test
  void namesNftablesChainsAndTheirFixesWork() throws Exception {
    sh(
        """
        nft 'table inet own {
          chain passing { type filter hook forward priority 0; counter reject; }
          chain arriving { type filter hook input priority 0; policy drop; ct state established accept; }
        }'""");
    List<Finding> found = examine(null, SILENCE);
    assertFault(found, "egress", "have no egress", "in the nftables chain inet own passing denies");
    assertFault(found, "dns", "no response", "inet own arriving has the policy drop");
    assertFault(found, "firewall", "8080/tcp", "inet own arriving has the policy drop");
    applyFixes(found);
    assertHealthy(null);
  }

  @Test
  void namesFirewalldAndDisabledForwarding() throws Exception {
    sh(
        """
        nft 'table inet firewalld {
          chain filter_FORWARD { type filter hook forward priority 10; reject with icmpx admin-prohibited; }
        }'""");
    assertFault(examine(PEER, SILENCE), "egress", "firewalld", "--change-interface=mesh_gwbridge");
    sh("nft delete table inet firewalld; echo 0 >/proc/sys/net/ipv4/ip_forward");
    assertFault(examine(PEER, SILENCE), "egress", "ip_forward is 0", "net.ipv4.ip_forward=1");
  }

  @Test
  void namesManagerThatTookVethOffItsBridge() throws Exception {
    int index =
        Link.list(host).stream()
            .filter(l -> l.name().equals("mvtask"))
            .findAny()
            .orElseThrow()
            .index();
    Path networkd =
        write(
            "systemd/netif/links/" + index,
            "ADMIN_STATE=configured\nNETWORK_FILE=/etc/all.network");
    assertFault(examine(null, SILENCE), "egress", "systemd-networkd (/etc/all.network) manages");
    sh("ip link set mvtask nomaster");
    assertFault(
        examine(null, SILENCE), "egress", "web.1", "mvtask was taken off", "00-meshd.network");
    Files.move(networkd, networkd.resolveSibling("1")); // it runs, but has forgotten the veth
    assertFault(examine(null, SILENCE), "egress", "off its bridge, probably by systemd-networkd");
    write("NetworkManager/devices/" + index, "[device]\nmanaged=true");
    assertFault(examine(null, SILENCE), "egress", "NetworkManager manages it", "meshd.conf");
  }

  @Test
  void testsDockersBridgeFromRunningTask() throws Exception {
    ScratchNamespaces.ip(
        host,
        "link delete mvtask",
        "link add docker_gwbridge up type bridge",
        "address add 172.30.0.1/16 dev docker_gwbridge");
    connectTask("veth1", "docker_gwbridge", "172.30.0.0/16", "172.30.0.2");
    sh("iptables -I FORWARD -j DOCKER-USER; iptables -A DOCKER-USER -i docker+ -j REJECT");
    assertFault(
        examine(null, SILENCE),
        "egress",
        "tasks on docker_gwbridge have no egress",
        "-I DOCKER-USER -i docker_gwbridge -j RETURN");
  }

  private List<Finding> examine(TaskPaths.@Nullable Peer peer, Duration limit) throws Exception {
    Notes notes = new Notes("n1", "egress");
    new TaskPaths(
            new TaskHost(host, scratch.folder(), subnets, List.of("172.18.255.254/16"), _ -> task),
            List.of(new TaskPaths.Task("id", "web.1", List.of(), false)),
            peer,
            new TaskPaths.Ports("198.51.100.1", List.of(8080), Map.of()),
            limit)
        .examine(notes);
    return notes.findings();
  }

  private void assertHealthy(TaskPaths.@Nullable Peer peer) throws Exception {
    List<Finding> found = examine(peer, RESPONSE);
    assertEquals(List.of(), found.stream().filter(one -> one.result().faulty()).toList());
  }

  private static void assertFault(List<Finding> found, String check, String... words) {
    assertTrue(
        found.stream()
            .filter(one -> one.check().equals(check) && one.result().faulty())
            .anyMatch(one -> List.of(words).stream().allMatch((one.text() + one.fix())::contains)),
        found.toString());
  }

  private void applyFixes(List<Finding> found) throws IOException {
    for (Finding finding : found) {
      Matcher command = Pattern.compile("run `(.*?)`").matcher(String.valueOf(finding.fix()));
      assertTrue(command.find(), finding.toString());
      sh(command.group(1));
    }
  }

  private void connectTask(String veth, String bridge, String subnet, String address)
      throws IOException {
    BridgePort port = new BridgePort(veth, task, "eth1", bridge, subnet, address, true);
    IpChanges outside = new IpChanges();
    port.hostChanges(outside);
    outside.apply(host);
    IpChanges inside = new IpChanges();
    port.insideChanges(inside);
    inside.apply(task);
  }

  private Path write(String name, String text) throws IOException {
    Path file = scratch.folder().resolve(name);
    Files.createDirectories(file.getParent());
    return Files.writeString(file, text);
  }

  private String sh(String script) throws IOException {
    ToolRun run = ScratchNamespaces.in(host, "/bin/sh", "-ec", "PATH=/usr/sbin:$PATH; " + script);
    assertEquals(0, run.exit(), run.err());
    return run.out();
  }

  private static void echo(DatagramSocket socket) {
    while (!socket.isClosed()) {
      try {
        DatagramPacket packet = new DatagramPacket(new byte[512], 512);
        socket.receive(packet);
        socket.send(packet);
      } catch (IOException _) {
        // closed
      }
    }
  }
}
