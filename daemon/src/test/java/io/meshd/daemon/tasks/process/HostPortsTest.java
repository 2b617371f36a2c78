package io.meshd.daemon.tasks.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.host.linux.ScratchNamespaces;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.HostPort;
import io.meshd.daemon.tasks.runtime.TaskStatus;
import io.meshd.daemon.tasks.runtime.TaskStatus.Phase;
import io.meshd.dataplane.sys.Netns;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.PortUnreachableException;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Connects from the node to ports that it publishes for a task. */
@Timeout(300)
@Tag("root")
class HostPortsTest {
  private static final String BRIDGE = "172.17.0.1";
  private TaskNode node;

  @BeforeEach
  void setUp() throws Exception {
    node = new TaskNode();
  }

  @AfterEach
  void tearDown() throws Exception {
    node.close();
  }

  @Test
  void tcpAndUdpPortsReachTask() throws Exception {
    String id =
        started(
            new HostPort("tcp", null, 5300, 53),
            new HostPort("udp", null, 5300, 53),
            new HostPort("tcp", BRIDGE, 5301, 54));
    try (Servers tcp = new Servers(node, id, 53);
        Servers other = new Servers(node, id, 54)) {
      for (String address : List.of("127.0.0.1", BRIDGE)) {
        assertEquals("tcp", askTcp(address, 5300));
        assertEquals("udp", askUdp(address, 5300));
      }
      assertEquals("tcp", askTcp(BRIDGE, 5301));
      assertThrows(ConnectException.class, () -> askTcp("127.0.0.1", 5301));
      assertThrows(ConnectException.class, () -> askTcp("::1", 5300));
      assertThrows(PortUnreachableException.class, () -> askUdp("::1", 5300));
      assertNotNull(tcp);
      assertNotNull(other);
    }
  }

  @Test
  void portStaysReservedUntilTaskEnds() throws Exception {
    String id = started(new HostPort("tcp", null, 5300, 53));
    assertThrows(BindException.class, this::bindTcp);
    node.restart();
    assertThrows(BindException.class, this::bindTcp);
    try (Servers servers = new Servers(node, id, 53)) {
      assertEquals("tcp", askTcp("127.0.0.1", 5300));
      assertNotNull(servers);
    }
    node.tasks.stop(id);
    node.awaitPhase(id, Phase.SHUTDOWN);
    bindTcp().close();
    String again = started(new HostPort("tcp", null, 5300, 53));
    assertEquals(Phase.RUNNING, node.awaitPhase(again, Phase.RUNNING).phase());
  }

  @Test
  void rulesReturnAfterFirewallReload() throws Exception {
    String id = started(new HostPort("tcp", null, 5300, 53));
    String rules = ownTables();
    assertTrue(rules.contains("table inet meshd ") && rules.contains("dnat to"), rules);
    nft("flush");
    node.bridges.restoreRules();
    assertEquals(rules, ownTables());
    node.tasks.stop(id);
    node.awaitPhase(id, Phase.SHUTDOWN);
    nft("flush");
    node.bridges.restoreRules();
    assertFalse(nft("list").contains("dnat to"));
  }

  @Test
  void portsReachTaskOnBridgeThatWasDeleted() throws Exception {
    String id = started(new HostPort("tcp", null, 5300, 53));
    assertFalse(node.bridges.devices().restoreBridges());
    ScratchNamespaces.ip(node.host, "link delete " + NodeBridges.LOCAL);
    assertTrue(node.bridges.devices().restoreBridges());
    node.tasks.connect(id);
    try (Servers servers = new Servers(node, id, 53)) {
      assertEquals("tcp", askTcp(BRIDGE, 5300));
      assertEquals("tcp", askTcp("127.0.0.1", 5300));
      assertNotNull(servers);
    }
  }

  /**
   * The kernel keeps the path of a client's first datagram. A program that sends metrics, for
   * example, never stops for long enough to get a new path.
   */
  @Test
  void udpClientThatSentDuringFirewallReloadReachesTask() throws Exception {
    String id = started(new HostPort("udp", null, 5300, 53));
    try (Servers servers = new Servers(node, id, 53);
        DatagramSocket client = Netns.call(node.host, () -> new DatagramSocket(0))) {
      nft("flush");
      String firewall =
          "table inet firewall { chain input {"
              + " type filter hook input priority 0; ct state established accept; }; }";
      assertEquals(0, ScratchNamespaces.in(node.host, "/usr/sbin/nft", firewall).exit());
      DatagramPacket packet = new DatagramPacket(new byte[16], 1);
      packet.setSocketAddress(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 5300));
      client.send(packet);
      node.bridges.restoreRules();
      client.send(packet);
      client.setSoTimeout(60_000);
      packet.setLength(16);
      client.receive(packet);
      assertEquals(
          "udp", new String(packet.getData(), 0, packet.getLength(), StandardCharsets.UTF_8));
      assertNotNull(servers);
    }
  }

  private String ownTables() throws IOException {
    return ScratchNamespaces.in(node.host, "/usr/sbin/nft", "list table inet meshd").out()
        + ScratchNamespaces.in(node.host, "/usr/sbin/nft", "list table ip meshd_ports").out();
  }

  private String nft(String verb) throws IOException {
    return ScratchNamespaces.in(node.host, "/usr/sbin/nft", verb, "ruleset").out();
  }

  @Test
  void choosesFreeHighPortForEachTask() throws Exception {
    HostPort open = new HostPort("tcp", null, 0, 80);
    int first = port(started(open));
    int second = port(started(open));
    assertTrue(first >= 32_768 && first <= 60_999, "" + first);
    assertEquals(first + 1, second);
    node.restart();
    assertEquals(List.of(second, first), node.tasks.list().stream().map(this::only).toList());
  }

  @Test
  void rejectsTaskWhosePortIsInUse() throws Exception {
    try (ServerSocket taken = Netns.call(node.host, () -> new ServerSocket(5300))) {
      DesiredTask task =
          TaskNode.withPorts(
              TaskNode.task("sleep", "1000"),
              new HostPort("udp", null, 5300, 53),
              new HostPort("tcp", null, 5300, 53));
      node.start(task);
      TaskStatus status = node.awaitPhase(task.id(), Phase.REJECTED);
      assertEquals(
          "port 5300/tcp on node n1 is already in use by java (PID %d)"
              .formatted(ProcessHandle.current().pid()),
          status.err());
      assertNotNull(taken);
    }
    Netns.call(node.host, () -> new DatagramSocket(5300)).close();
    DesiredTask elsewhere =
        TaskNode.withPorts(
            TaskNode.task("sleep", "1000"), new HostPort("udp", "10.9.9.9", 5300, 53));
    node.start(elsewhere);
    assertEquals(
        "port 10.9.9.9:5300/udp cannot be published: the node has no address 10.9.9.9",
        node.awaitPhase(elsewhere.id(), Phase.REJECTED).err());
  }

  @Test
  void portBesideResolverIsServedOnTheOtherAddresses() throws Exception {
    InetAddress stub = InetAddress.ofLiteral("127.0.0.53");
    String id;
    try (ServerSocket _ = Netns.call(node.host, () -> new ServerSocket(53, 1, stub));
        DatagramSocket _ = Netns.call(node.host, () -> new DatagramSocket(53, stub))) {
      id = started(new HostPort("tcp", null, 53, 53), new HostPort("udp", null, 53, 53));
      node.restart();
    }
    ScratchNamespaces.ip(node.host, "address add 10.78.0.1/32 dev lo");
    try (Servers _ = new Servers(node, id, 53)) {
      for (String address : List.of("127.0.0.1", "10.78.0.1")) {
        assertEquals("tcp", askTcp(address, 53));
        assertEquals("udp", askUdp(address, 53));
      }
      assertThrows(ConnectException.class, () -> askTcp("127.0.0.53", 53));
      assertThrows(PortUnreachableException.class, () -> askUdp("127.0.0.53", 53));
      // The resolver restarts.
      Netns.call(node.host, () -> new ServerSocket(53, 1, stub)).close();
      Netns.call(node.host, () -> new DatagramSocket(53, stub)).close();
    }
  }

  private String started(HostPort... ports) throws IOException {
    DesiredTask task = TaskNode.withPorts(TaskNode.task("sleep", "1000"), ports);
    node.start(task);
    node.awaitPhase(task.id(), Phase.RUNNING);
    return task.id();
  }

  private int port(String id) {
    TaskStatus status = node.tasks.status(id);
    assertNotNull(status);
    return status.hostPorts().getFirst().published();
  }

  private int only(LocalTasks.LocalTask task) {
    return task.hostPorts().getFirst().published();
  }

  private ServerSocket bindTcp() throws Exception {
    return Netns.call(
        node.host,
        () -> {
          ServerSocket socket = new ServerSocket();
          try {
            socket.bind(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 5300));
            return socket;
          } catch (IOException e) {
            socket.close();
            throw e;
          }
        });
  }

  private String askTcp(String address, int port) throws Exception {
    return Netns.call(
        node.host,
        () -> {
          try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(InetAddress.ofLiteral(address), port), 60_000);
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
          }
        });
  }

  private String askUdp(String address, int port) throws Exception {
    return Netns.call(
        node.host,
        () -> {
          try (DatagramSocket socket = new DatagramSocket(0)) {
            socket.setSoTimeout(60_000);
            socket.connect(new InetSocketAddress(InetAddress.ofLiteral(address), port));
            socket.send(new DatagramPacket(new byte[1], 1));
            DatagramPacket answer = new DatagramPacket(new byte[16], 16);
            socket.receive(answer);
            return new String(answer.getData(), 0, answer.getLength(), StandardCharsets.UTF_8);
          }
        });
  }

  /** Two servers in the task's namespace, which answer with the name of their protocol. */
  private static final class Servers implements AutoCloseable {
    private final ServerSocket tcp;
    private final DatagramSocket udp;

    Servers(TaskNode node, String task, int port) throws Exception {
      tcp = Netns.call(node.tasks.netns(task), () -> new ServerSocket(port));
      udp = Netns.call(node.tasks.netns(task), () -> new DatagramSocket(port));
      serve(
          () -> {
            try (Socket client = tcp.accept()) {
              client.getOutputStream().write("tcp".getBytes(StandardCharsets.UTF_8));
            }
            return null;
          });
      serve(
          () -> {
            DatagramPacket packet = new DatagramPacket(new byte[16], 16);
            udp.receive(packet);
            packet.setData("udp".getBytes(StandardCharsets.UTF_8));
            udp.send(packet);
            return null;
          });
    }

    private static void serve(Callable<?> once) {
      Thread.ofPlatform()
          .daemon()
          .start(
              () -> {
                try {
                  for (; ; ) {
                    once.call();
                  }
                } catch (Exception e) {
                  // closed by the test
                }
              });
    }

    @Override
    public void close() throws IOException {
      tcp.close();
      udp.close();
    }
  }

  /** Reading all sockets for each port would take minutes. */
  @Test
  @Timeout(120)
  void taskWithThousandsOfPortsStarts() throws Exception {
    HostPort[] ports =
        IntStream.range(20_000, 24_000)
            .mapToObj(port -> new HostPort("udp", null, port, port))
            .toArray(HostPort[]::new);
    node.awaitPhase(
        node.start(TaskNode.withPorts(TaskNode.task("sleep", "1000"), ports)), Phase.RUNNING);
  }
}
