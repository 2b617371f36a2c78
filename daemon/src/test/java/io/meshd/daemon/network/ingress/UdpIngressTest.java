package io.meshd.daemon.network.ingress;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.network.ingress.IngressPort.Backend;
import io.meshd.daemon.network.ingress.IngressPort.Balancing;
import io.meshd.daemon.network.ingress.IngressPort.Protocol;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.StandardSocketOptions;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Datagrams through published UDP ports, as clients of the host see them. */
@Timeout(300)
@Tag("root")
class UdpIngressTest extends PublishedUdpPort {
  private static final int LARGEST = 65_507;

  @Test
  void spreadsClientsAndKeepsEachOnItsBackend() throws Exception {
    publish(named("a"), named("b"), named("c"));
    Map<String, Integer> answers = new TreeMap<>();
    for (int i = 0; i < 30; i++) {
      DatagramSocket client = client("127.0.0.1");
      String first = ask(client, "x");
      answers.merge(first, 1, Integer::sum);
      assertEquals(first, ask(client, "y"));
    }
    assertEquals(Map.of("a", 10, "b", 10, "c", 10), answers);
    assertEquals(30, counter(IngressCounter.UDP_SESSION_OPENED));
    assertEquals(60, counter(IngressCounter.UDP_TO_BACKEND));
    // The counter is updated after the send, perhaps after the client has read the answer.
    await().until(() -> counter(IngressCounter.UDP_TO_CLIENT) == 60);
  }

  @Test
  void clientAddressPicksTheSameTaskAsForTcp() throws Exception {
    Balancing byClient = new Balancing(true, false, 0, true);
    List<Backend> udp = new ArrayList<>();
    List<Backend> tcp = new ArrayList<>();
    for (String name : List.of("a", "b", "c")) {
      udp.add(named(name));
      TestBackend server = TestBackend.saysItsName(name, namespaces);
      opened.add(server);
      tcp.add(server.backend());
    }
    ingress.apply(
        List.of(port(Protocol.UDP, null, byClient, udp), port(Protocol.TCP, null, byClient, tcp)));
    Map<String, String> overUdp = new TreeMap<>();
    Map<String, String> overTcp = new TreeMap<>();
    for (int i = 1; i <= 20; i++) {
      String own = "127.0.1." + i;
      overUdp.put(own, ask(client("127.0.0.1", own), "x"));
      overTcp.put(own, greeting(own));
    }
    assertEquals(overTcp, overUdp);
    assertEquals(3, new TreeSet<>(overTcp.values()).size());
  }

  @Test
  void answersFromAddressThatClientSentTo() throws Exception {
    namespaces.addHostAddress("10.78.0.1/32");
    namespaces.addHostAddress("10.78.0.2/32");
    publish(named("a"));
    for (String asked : List.of("10.78.0.1", "10.78.0.2", "127.0.0.1", "::1")) {
      DatagramSocket client = namespaces.inHost(() -> new DatagramSocket(0));
      opened.add(client);
      client.setSoTimeout(TIMEOUT_MILLIS);
      InetSocketAddress to = new InetSocketAddress(InetAddress.ofLiteral(asked), PORT);
      client.send(new DatagramPacket(new byte[1], 1, to));
      DatagramPacket answer = new DatagramPacket(new byte[16], 16);
      client.receive(answer);
      assertEquals(to, answer.getSocketAddress());
    }
  }

  @Test
  void clientSocketMaySendToSeveralAddresses() throws Exception {
    namespaces.addHostAddress("10.78.0.1/32");
    publish(named("a"), named("b"));
    DatagramSocket client = namespaces.inHost(() -> new DatagramSocket(0));
    opened.add(client);
    client.setSoTimeout(TIMEOUT_MILLIS);
    Set<String> answered = new TreeSet<>();
    for (String asked : List.of("10.78.0.1", "127.0.0.1")) {
      client.send(
          new DatagramPacket(
              new byte[1], 1, new InetSocketAddress(InetAddress.ofLiteral(asked), PORT)));
      DatagramPacket answer = new DatagramPacket(new byte[16], 16);
      client.receive(answer);
      answered.add(answer.getAddress().getHostAddress());
    }
    assertEquals(Set.of("10.78.0.1", "127.0.0.1"), answered);
    assertEquals(2, counter(IngressCounter.UDP_SESSION_OPENED));
  }

  @Test
  void largestDatagramPassesBothWays() throws Exception {
    publish(UdpBackend.echo("a", namespaces, opened).backend());
    byte[] sent = new byte[LARGEST];
    new Random(7).nextBytes(sent);
    DatagramSocket client = client("127.0.0.1");
    client.setOption(StandardSocketOptions.SO_RCVBUF, 1 << 20);
    client.send(new DatagramPacket(sent, sent.length));
    DatagramPacket answer = new DatagramPacket(new byte[LARGEST + 1], LARGEST + 1);
    client.receive(answer);
    assertArrayEquals(sent, Arrays.copyOf(answer.getData(), answer.getLength()));
  }

  @Test
  void emptyDatagramPassesBothWays() throws Exception {
    publish(UdpBackend.echo("a", namespaces, opened).backend());
    DatagramSocket client = namespaces.inHost(() -> new DatagramSocket(0));
    opened.add(client);
    client.setSoTimeout(TIMEOUT_MILLIS);
    // Not connected: Java sends no empty datagram on a connected socket.
    client.send(
        new DatagramPacket(
            new byte[0], 0, new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), PORT)));
    DatagramPacket answer = new DatagramPacket(new byte[1], 1);
    client.receive(answer);
    assertEquals(0, answer.getLength());
  }

  @Test
  void datagramsMoveFromDeadBackendToAnother() throws Exception {
    UdpBackend a = UdpBackend.named("a", namespaces, opened);
    UdpBackend b = UdpBackend.named("b", namespaces, opened);
    publish(a.backend(), b.backend());
    DatagramSocket client = client("127.0.0.1");
    String first = ask(client, "x");
    (first.equals("a") ? a : b).close();
    client.setSoTimeout(200);
    await()
        .atMost(Duration.ofSeconds(60))
        .until(
            () -> {
              try {
                return !ask(client, "y").equals(first);
              } catch (SocketTimeoutException e) {
                return false;
              }
            });
    assertTrue(counter(IngressCounter.UDP_BACKEND_UNREACHABLE) >= 1);
  }

  @Test
  void removedBackendStillAnswersEarlierDatagram() throws Exception {
    UdpBackend slow = UdpBackend.answersWhenTold("slow", namespaces, opened);
    publish(slow.backend());
    DatagramSocket client = client("127.0.0.1");
    client.send(new DatagramPacket(new byte[1], 1));
    slow.awaitQuestion();
    publish(named("new"));
    slow.answer();
    assertEquals("slow", receive(client));
    assertEquals("new", ask(client, "y"));
    assertEquals(1, counter(IngressCounter.UDP_SESSION_MOVED));
  }

  @Test
  void manyConcurrentClientsAreAnswered() throws Exception {
    publish(named("a"), named("b"));
    List<DatagramSocket> clients = new ArrayList<>();
    for (int i = 0; i < 1000; i++) {
      clients.add(client("127.0.0.1"));
    }
    // In waves that fit the default receive buffer of a backend that is slow to be scheduled.
    for (int wave = 0; wave < 20; wave++) {
      List<DatagramSocket> asking = clients.subList(wave % 10 * 100, wave % 10 * 100 + 100);
      for (DatagramSocket client : asking) {
        client.send(new DatagramPacket(new byte[1], 1));
      }
      for (DatagramSocket client : asking) {
        assertNotEquals("", receive(client));
      }
    }
    assertEquals(1000, counter(IngressCounter.UDP_SESSION_OPENED));
  }

  /** What the published TCP port says to a client with this address. */
  private String greeting(String own) throws Exception {
    return namespaces.inHost(
        () -> {
          try (Socket client = new Socket()) {
            client.bind(new InetSocketAddress(InetAddress.ofLiteral(own), 0));
            client.connect(
                new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), PORT), TIMEOUT_MILLIS);
            client.setSoTimeout(TIMEOUT_MILLIS);
            return new String(client.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
          }
        });
  }
}
