package io.meshd.daemon.tasks.egress;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.host.link.IpChanges;
import io.meshd.daemon.host.linux.ScratchNamespaces;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EgressPolicy;
import io.meshd.dataplane.sys.Netns;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.SocketException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The rules in a namespace whose two links lead to a second one, which has all destinations. */
@Tag("root")
class EgressTableTest {
  private static final String NODE = "192.0.2.7";
  private static final List<String> SERVERS = List.of("192.0.2.1", NODE, "2001:db8::1", "fd00::1");

  private ScratchNamespaces scratch;
  private Path task;
  private Path world;
  private Set<String> onLink = Set.of();

  @BeforeEach
  void connect() throws IOException {
    scratch = new ScratchNamespaces();
    task = scratch.make("task");
    world = scratch.make("world");
    ScratchNamespaces.ip(
        task,
        "link add eth0 up type veth peer name overlay netns " + world,
        "link add eth1 up type veth peer name egress netns " + world,
        "address add 10.0.1.2/24 dev eth0",
        "address add 192.0.2.2/24 dev eth1",
        "address add 2001:db8::2/64 dev eth1 nodad",
        "address add fd00::2/64 dev eth1 nodad");
    ScratchNamespaces.ip(
        world, "link set overlay up", "link set egress up", "address add 10.0.1.1/24 dev overlay");
    for (String server : SERVERS) {
      ScratchNamespaces.ip(
          world, "address add dev egress " + server + (server.contains(":") ? "/64 nodad" : "/24"));
    }
    new IpChanges().group("eth0", EgressTable.OVERLAY_GROUP).apply(task);
  }

  @AfterEach
  void remove() throws IOException {
    scratch.close();
  }

  private void allow(boolean audit, String... items) throws IOException {
    Set<String> notPublic = new HashSet<>(EgressPolicy.notPublic(ClusterState.empty()));
    notPublic.add(NODE);
    new EgressTable(new EgressPolicy(List.of(items), audit), notPublic, onLink, List.of(53))
        .script(1)
        .apply(task);
  }

  private static DatagramSocket socket(Path netns, int port) throws IOException {
    DatagramSocket socket = Netns.callIo(netns, () -> new DatagramSocket(port));
    socket.setSoTimeout(30_000);
    return socket;
  }

  /** False if the sender's kernel drops the datagram; otherwise it must arrive. */
  private static boolean passes(DatagramSocket from, String address, DatagramSocket to)
      throws IOException {
    try {
      from.send(
          new DatagramPacket(new byte[1], 1, InetAddress.ofLiteral(address), to.getLocalPort()));
    } catch (SocketException _) {
      return false;
    }
    to.receive(new DatagramPacket(new byte[1], 1));
    return true;
  }

  private List<String> reached(int port) throws IOException {
    List<String> reached = new ArrayList<>();
    try (DatagramSocket client = socket(task, 4000);
        DatagramSocket server = socket(world, port)) {
      for (String address : SERVERS) {
        if (passes(client, address, server)) {
          reached.add(address);
        }
      }
    }
    return reached;
  }

  @Test
  void publicExcludesThePrefixesOnTheNodesLinks() throws IOException {
    Path node = scratch.make("node");
    ScratchNamespaces.ip(
        node,
        "link add lan up type veth peer name other",
        "address add 2001:db8:1:2ff::9/56 dev lan nodad",
        "address add fd00::9/64 dev lan nodad");
    readPrefixes(node);
    assertEquals(Set.of("2001:db8:1:200::/56"), onLink);
    allow(false, "public");
    assertEquals(List.of("192.0.2.1", "2001:db8::1"), reached(80));

    ScratchNamespaces.ip(node, "address add 2001:db8::9/128 dev lan nodad"); // as by DHCPv6
    readPrefixes(node);
    allow(false, "public", "[2001:db8::1]:81/udp");
    assertEquals(List.of("192.0.2.1"), reached(80));
    assertEquals(List.of("192.0.2.1", "2001:db8::1"), reached(81));
  }

  private void readPrefixes(Path node) throws IOException {
    onLink = Netns.callIo(node, () -> LinkPrefixes.read(Path.of("/proc/thread-self/net/if_inet6")));
  }

  @Test
  void listDecidesForBothFamiliesAndOpenFlows() throws IOException {
    allow(
        false,
        "public:80/udp",
        "[fd00::1]:81-82/udp",
        NODE + ":81/udp",
        "0.0.0.0/0:tcp",
        "::/0:icmp");
    assertEquals(List.of("192.0.2.1", "2001:db8::1"), reached(80));
    assertEquals(List.of(NODE, "fd00::1"), reached(81));
    assertEquals(0, ScratchNamespaces.in(task, "ping", "-c1", "-W30", "fd00::1").exit());
    allow(false);
    assertEquals(List.of(), reached(80));
    allow(true);
    assertEquals(SERVERS, reached(80));
    assertEquals(
        Set.of("udp 80 false 2", "udp 80 true 1"),
        EgressDenials.read(task).stream()
            .filter(to -> to.address().equals(InetAddress.ofLiteral("fd00::1")))
            .map(
                to -> "%s %s %s %s".formatted(to.protocol(), to.port(), to.audited(), to.packets()))
            .collect(Collectors.toSet()));
  }

  @Test
  void overlayAddressIsExemptOnlyOnItsInterface() throws IOException {
    allow(false);
    assertEquals(0, ScratchNamespaces.in(task, "ping", "-c1", "-W30", "10.0.1.1").exit());
    assertNotEquals(
        0, ScratchNamespaces.in(task, "ping", "-c1", "-W0.1", "-Ieth1", "10.0.1.1").exit());
    assertEquals(
        List.of("icmp"),
        EgressDenials.read(task).stream().map(EgressDenials.Destination::protocol).toList());
  }

  @Test
  void publicUdpClientsGetRepliesOnlyFromPublishedPorts() throws IOException {
    allow(false);
    for (int port : List.of(53, 4000)) {
      try (DatagramSocket server = socket(task, port);
          DatagramSocket client = socket(world, 80)) {
        for (String prefix : List.of("192.0.2.", "2001:db8::", "fd00::")) {
          assertTrue(passes(client, prefix + 2, server));
          assertEquals(port == 53 || prefix.equals("fd00::"), passes(server, prefix + 1, client));
        }
      }
    }
  }

  @Test
  void dropsAlsoWhenItsRecordsAreFull() throws IOException {
    allow(false);
    try (DatagramSocket client = socket(task, 0)) {
      for (int port = 1; port < 1100; port++) {
        DatagramPacket packet =
            new DatagramPacket(new byte[1], 1, InetAddress.ofLiteral(NODE), port);
        assertThrows(SocketException.class, () -> client.send(packet));
      }
    }
    assertEquals(1024, EgressDenials.read(task).size());
  }
}
