package io.meshd.daemon.network.ingress;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.host.socket.SocketKeeper;
import io.meshd.dataplane.sys.Netns;
import java.net.BindException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.PortUnreachableException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The sockets of published UDP ports: where they are bound, and how the next daemon gets them. */
@Timeout(300)
@Tag("root")
class UdpSocketsTest extends PublishedUdpPort {
  @TempDir Path folder;

  @Test
  void portWithoutBackendIsUnreachableAndStaysBound() throws Exception {
    publish();
    assertUnreachable("127.0.0.1");
    assertUnreachable("::1");
    assertThrows(BindException.class, () -> bindAsAnother("0.0.0.0"));
    assertThrows(BindException.class, () -> bindAsAnother("127.0.0.1"));
    publish(named("a"));
    assertEquals("a", ask(client("127.0.0.1"), "x"));
    assertThrows(BindException.class, () -> bindAsAnother("0.0.0.0"));
    publish();
    assertUnreachable("127.0.0.1");
    ingress.apply(List.of());
    bindAsAnother("0.0.0.0").close();
  }

  @Test
  void portNumberIsSharedByProtocolsAndByHostAddresses() throws Exception {
    namespaces.addHostAddress("10.78.0.1/32");
    namespaces.addHostAddress("10.78.0.2/32");
    try (TestBackend tcp = TestBackend.saysItsName("t", namespaces)) {
      ingress.apply(
          List.of(
              port("10.78.0.1", named("one")),
              port("10.78.0.2", named("two")),
              TestPorts.port(PORT, "web", List.of(tcp.backend()))));
      assertEquals(List.of(), ingress.bindErrors());
      assertEquals("one", ask(client("10.78.0.1"), "x"));
      assertEquals("two", ask(client("10.78.0.2"), "x"));
      assertUnreachable("127.0.0.1");
      namespaces.connect("127.0.0.1", PORT).close();
    }
  }

  @Test
  void missingHostAddressIsReportedAndBoundOnceAdded() throws Exception {
    ingress.apply(List.of(port("10.78.0.9", named("a"))));
    assertEquals(
        List.of(
            "port 10.78.0.9:5353/udp is not bound: this node does not have the address 10.78.0.9"),
        ingress.bindErrors().stream().map(BindError::message).toList());
    assertTrue(ingress.ports().getFirst().bound(), "no other process holds the port");
    namespaces.addHostAddress("10.78.0.9/32");
    await().atMost(Duration.ofSeconds(60)).until(() -> ingress.bindErrors().isEmpty());
    assertEquals("a", ask(client("10.78.0.9"), "x"));
  }

  @Test
  void bindErrorNamesHolder() throws Exception {
    try (DatagramSocket _ = bindAsAnother("0.0.0.0")) {
      publish(named("a"));
      String message = ingress.bindErrors().getFirst().message();
      assertTrue(message.startsWith("port 5353/udp is already in use by "), message);
      assertTrue(message.endsWith(" (PID " + ProcessHandle.current().pid() + ")"), message);
    }
  }

  /**
   * The other program acts like systemd-resolved: it binds 127.0.0.53, which no interface lists.
   */
  @Test
  void programOnOneAddressLeavesPortOnTheOthers() throws Exception {
    namespaces.addHostAddress("10.78.0.1/32");
    try (DatagramSocket _ = bindAsAnother("127.0.0.53")) {
      publish(named("a"));
      assertEquals("a", ask(client("10.78.0.1"), "x"));
      assertEquals("a", ask(client("127.0.0.1"), "x"));
      String message = ingress.bindErrors().getFirst().message();
      assertTrue(
          message.startsWith("port 5353/udp is not bound on 127.0.0.53, in use by "), message);
      publish();
      assertUnreachable("10.78.0.1");
    }
    publish(named("b"));
    assertEquals("b", ask(client("127.0.0.1"), "x"));
    bindAsAnother("127.0.0.53").close(); // the program has restarted
  }

  /** A new daemon must answer the datagrams that arrived after the old one handed over its port. */
  @Test
  void datagramsWaitForNextProcess() throws Exception {
    Path sockets = folder.resolve("sockets.json");
    List<IngressPort> wanted = List.of(port(null, named("a")));
    DatagramSocket client = client("127.0.0.1");
    for (int i = 0; i < 3; i++) {
      try (Ingress one = namespaces.open(sockets)) {
        one.apply(wanted);
        assertEquals("a", ask(client, "x"));
        one.handOver();
      }
      client.send(new DatagramPacket(new byte[1], 1));
      try (Ingress next = namespaces.open(sockets)) {
        next.apply(wanted);
        assertEquals("a", receive(client));
        next.handOver();
      }
    }
    try (Ingress last = namespaces.open(sockets)) {
      last.apply(List.of());
      assertUnreachable("127.0.0.1");
      bindAsAnother("0.0.0.0").close();
    }
  }

  @Test
  void portRebindsToHostAddressAtOnce() throws Exception {
    try (Ingress kept = namespaces.open(folder.resolve("sockets.json"))) {
      for (String address : new String[] {null, "127.0.0.1", null}) {
        kept.apply(List.of(port(address, named("a"))));
        assertEquals(List.of(), kept.bindErrors());
        assertEquals("a", ask(client("127.0.0.1"), "x"));
      }
    }
  }

  /** The earlier holder then keeps the socket of the removed port open. */
  @Test
  void removedPortIsUnreachableWhereNoNewHolderStarts() throws Exception {
    try (TestBackend tcp = TestBackend.saysItsName("t", namespaces);
        Ingress kept = namespaces.open(folder.resolve("sockets.json"))) {
      IngressPort other = TestPorts.port(PORT, "web", List.of(tcp.backend()));
      kept.apply(List.of(port(null, named("a")), other));
      assertEquals("a", ask(client("127.0.0.1"), "x"));
      Path shell = folder.resolve("meshd");
      Files.delete(shell);
      Files.createDirectories(shell.resolve("in-the-way"));
      kept.apply(List.of(other));
      assertUnreachable("127.0.0.1");
    }
  }

  @Test
  void portThatNoLoopCanServeIsClosed() throws Exception {
    ProxyLoops ended =
        new ProxyLoops(1, 1, Netns.threadFactory(namespaces.node()), new IngressCounters());
    ended.close();
    IngressPort wanted = port(null, named("a"));
    UdpPort port =
        new UdpPort(
            wanted,
            ended,
            new ConnectionShares(1),
            SocketKeeper.none(),
            InetAddress.getLoopbackAddress(),
            new HandoverReader(SocketKeeper.none()));
    assertThrows(
        RejectedExecutionException.class,
        () ->
            namespaces.inHost(
                () -> {
                  port.apply(wanted);
                  return null;
                }));
    port.unpublish();
    bindAsAnother("0.0.0.0").close();
  }

  private void assertUnreachable(String address) throws Exception {
    DatagramSocket client = client(address);
    assertThrows(PortUnreachableException.class, () -> ask(client, "x"));
  }

  private DatagramSocket bindAsAnother(String address) throws Exception {
    return namespaces.inHost(
        () -> new DatagramSocket(new InetSocketAddress(InetAddress.ofLiteral(address), PORT)));
  }
}
