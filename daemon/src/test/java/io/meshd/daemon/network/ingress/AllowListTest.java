package io.meshd.daemon.network.ingress;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.common.base.Throwables;
import io.meshd.daemon.network.ingress.IngressPort.Balancing;
import io.meshd.daemon.network.ingress.IngressPort.Protocol;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Allow-lists of ports in ingress mode. */
@Timeout(300)
@Tag("root")
class AllowListTest extends PublishedUdpPort {
  private static IngressPort tcp(TestBackend backend) throws IOException {
    return port(Protocol.TCP, null, Balancing.DEFAULT, List.of(backend.backend()));
  }

  private TestBackend echo() throws Exception {
    TestBackend backend = TestBackend.echo("a", namespaces);
    opened.add(backend);
    return backend;
  }

  private Socket connect(String own) throws Exception {
    InetAddress address = InetAddress.ofLiteral(own);
    Socket socket = namespaces.inHost(() -> new Socket(address, PORT, address, 0));
    opened.add(socket);
    return socket;
  }

  private static void assertEchoes(Socket socket) throws IOException {
    socket.getOutputStream().write(7);
    assertEquals(7, socket.getInputStream().read());
  }

  /** The reset may arrive before connect returns. */
  private void assertRefused(String own) {
    Exception failure = assertThrows(Exception.class, () -> connect(own).getInputStream().read());
    assertInstanceOf(SocketException.class, Throwables.getRootCause(failure));
  }

  @Test
  void onlyListedClientsReachTaskAndChangeResetsTheRemovedOnes() throws Exception {
    TestBackend backend = echo();
    ingress.apply(List.of(tcp(backend).withAllow(List.of("127.0.1.0/24"))));
    assertRefused("127.0.0.1");
    assertRefused("::1");
    Socket stays = connect("127.0.1.1");
    Socket removed = connect("127.0.1.2");
    assertEchoes(stays);
    assertEchoes(removed);

    ingress.apply(List.of(tcp(backend).withAllow(List.of("127.0.1.1", "::1"))));
    assertThrows(SocketException.class, () -> removed.getInputStream().read());
    assertEchoes(stays);
    assertEchoes(connect("::1"));
    assertEquals(3, backend.accepted());
    assertEquals(3, counter(IngressCounter.FAILED_NOT_ALLOWED));

    ingress.apply(List.of(tcp(backend)));
    assertEchoes(connect("127.0.0.1"));
  }

  @Test
  void clientThatWaitedDuringRestartIsChecked(@TempDir Path directory) throws Exception {
    TestBackend backend = echo();
    List<IngressPort> ports = List.of(tcp(backend).withAllow(List.of("127.0.1.1")));
    try (Ingress first = namespaces.open(directory.resolve("sockets.json"))) {
      first.apply(ports);
      first.handOver();
    }
    Socket unlisted = connect("127.0.0.1");
    Socket listed = connect("127.0.1.1");
    try (Ingress next = namespaces.open(directory.resolve("sockets.json"))) {
      next.apply(ports);
      assertThrows(SocketException.class, () -> unlisted.getInputStream().read());
      assertEchoes(listed);
      assertEquals(1, backend.accepted());
    }
  }

  @Test
  void datagramsOfUnlistedClientsAreDroppedAndTheirSessionsEnd() throws Exception {
    IngressPort port = port(null, named("a"));
    ingress.apply(List.of(port.withAllow(List.of("127.0.1.0/24", "::1"))));
    DatagramSocket removed = client("127.0.1.2");
    DatagramSocket stays = client("::1");
    assertEquals("a", ask(removed, "x"));
    assertEquals("a", ask(stays, "x"));

    ingress.apply(List.of(port.withAllow(List.of("::1"))));
    assertEquals(1, ingress.sessions(_ -> true).size());
    removed.send(new DatagramPacket(new byte[1], 1));
    client("127.0.0.1").send(new DatagramPacket(new byte[1], 1));
    assertEquals("a", ask(stays, "x"));
    await().until(() -> counter(IngressCounter.UDP_DROPPED_NOT_ALLOWED) == 2);
    await().until(() -> counter(IngressCounter.UDP_TO_BACKEND) == 3);
    assertEquals(2, counter(IngressCounter.UDP_SESSION_OPENED));
    assertEquals(0, counter(IngressCounter.UDP_DROPPED_NO_BACKEND));
  }

  @Test
  void floatingAddressIsBoundBeforeTheNodeHasItAndKeepsItsList() throws Exception {
    List<String> allow = List.of("fd00::50");
    IngressPort tcp = tcp(echo()).withAllow(allow);
    IngressPort udp = port(null, named("a")).withAllow(allow);
    ingress.apply(
        List.of(
            tcp.onFloating("10.78.0.50"),
            tcp.onFloating("fd00::50"),
            udp.onFloating("10.78.0.50"),
            udp.onFloating("fd00::50")));
    assertEquals(List.of(), ingress.bindErrors());
    assertEquals("[fd00::50]:5353/udp", ingress.ports().getLast().port());
    namespaces.addHostAddress("10.78.0.50/32");
    namespaces.addHostAddress("fd00::50/128");
    await().ignoreExceptions().untilAsserted(() -> assertEchoes(connect("fd00::50")));
    assertEquals("a", ask(client("fd00::50"), "x"));
    assertRefused("10.78.0.50");
    assertEquals(1, counter(IngressCounter.FAILED_NOT_ALLOWED));
  }
}
