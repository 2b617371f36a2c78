package io.meshd.dataplane;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.dataplane.sys.Netns;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A task on node A sends to node B before B has the tables that know this task. */
@Timeout(300)
@Tag("root")
class FirstFramesTest {
  private static final String SERVER = "10.0.1.4";
  private static final String NEW_TASK = "10.0.1.3";
  private static final String OTHER_TASK = "10.0.1.5";

  /** Datagrams that a node holds for one sender. */
  private static final int SHARE = 64;

  /** Only a hang reaches this limit. */
  private static final Duration ENDLESS = Duration.ofMinutes(5);

  private final TestNamespaces namespaces = new TestNamespaces();
  private final List<DatagramSocket> sockets = new ArrayList<>();

  @SuppressWarnings("NullAway.Init") // set by twoNodes
  private TestNode a;

  @SuppressWarnings("NullAway.Init") // set by twoNodes
  private TestNode b;

  @SuppressWarnings("NullAway.Init") // set by twoNodes
  private DatagramSocket server;

  private void twoNodes(int ipVersion, boolean encrypted, Duration hold) throws Exception {
    String prefix = ipVersion == 6 ? "fd00:99::" : "10.99.0.";
    String nodeA = namespaces.add("nA");
    String nodeB = namespaces.add("nB");
    TestNode.join(nodeA, prefix + 1, nodeB, prefix + 2);
    a = new TestNode(namespaces, nodeA, prefix + 1);
    b = new TestNode(namespaces, nodeB, prefix + 2);
    b.hold(hold);
    b.restart();
    if (encrypted) {
      a.encrypt(TestNode.key(1));
      b.encrypt(TestNode.key(1));
    }
    server = task(b, SERVER);
    a.remote(SERVER, prefix + 2, false);
  }

  @AfterEach
  void remove() {
    sockets.forEach(DatagramSocket::close);
    a.close();
    b.close();
    namespaces.close();
  }

  @ParameterizedTest(name = "IPv{0}, encrypted: {1}")
  @CsvSource({"4,false", "4,true", "6,false", "6,true"})
  void firstDatagramsArriveInOrderWhenTheirTaskBecomesKnown(int ipVersion, boolean encrypted)
      throws Exception {
    twoNodes(ipVersion, encrypted, ENDLESS);
    DatagramSocket client = task(a, NEW_TASK);
    send(client, 3);
    awaitCount("vxlan.held", 3);

    // B learns of node A first, and then of the task.
    announce(OTHER_TASK);
    assertEquals(0, b.counter("tap.tx_frames"));
    send(client, 2);
    awaitCount("vxlan.held", 5);
    announce(NEW_TASK);

    assertEquals(List.of(0, 1, 2, 0, 1), receive(5));
    assertEquals(5, b.counter("vxlan.held"));
    assertEquals(0, b.counter("dropped.unknown_vtep") + b.counter("dropped.spoofed_inner_mac"));
  }

  /** The kernel of the task on B answers at once, and another loop reads that answer. */
  @Test
  void answerToHeldPingFindsItsWayBack() throws Exception {
    twoNodes(4, false, ENDLESS);
    String client = a.task("client", NEW_TASK);
    a.apply();
    CompletableFuture<?> ping =
        CompletableFuture.runAsync(
            () -> TestNamespaces.in(client, "ping", "-q", "-c", "1", "-W", "120", SERVER));
    awaitCount("vxlan.held", 1);
    announce(NEW_TASK);

    ping.join();
    assertEquals(0, b.counter("dropped.unknown_arp_target"));
  }

  @Test
  void greedyTaskLeavesRoomForAnother() throws Exception {
    twoNodes(4, false, ENDLESS);
    DatagramSocket greedy = task(a, OTHER_TASK);
    DatagramSocket client = task(a, NEW_TASK);
    // More than the node holds in all, in steps that fit into the queues of the kernel.
    send(greedy, SHARE);
    awaitCount("vxlan.held", SHARE);
    for (long round = 1; round <= 4; round++) {
      send(greedy, SHARE);
      awaitCount("dropped.unknown_vtep", round * SHARE);
    }
    send(client, 3);
    awaitCount("vxlan.held", SHARE + 3);
    announce(NEW_TASK);

    assertEquals(List.of(0, 1, 2), receive(3));
  }

  @ParameterizedTest(name = "encrypted: {0}")
  @CsvSource({"false", "true"})
  void datagramsOfTaskThatStaysUnknownAreDroppedWithTheirReason(boolean encrypted)
      throws Exception {
    twoNodes(4, encrypted, Duration.ofMillis(100));
    DatagramSocket client = task(a, NEW_TASK);
    send(client, 2);
    awaitCount("dropped.unknown_vtep", 2);
    announce(OTHER_TASK);
    send(client, 3);
    awaitCount("dropped.spoofed_inner_mac", 3);

    announce(NEW_TASK);
    send(client, 1);
    send(client, 1);
    assertEquals(List.of(0, 0), receive(2), "only the datagrams that were sent last");
  }

  /** Starts a task on a node, and returns a UDP socket in it. */
  private DatagramSocket task(TestNode node, String ip) throws Exception {
    String namespace = node.task("c" + sockets.size(), ip);
    node.apply();
    // The kernel may send a datagram before those that it has queued for ARP.
    String mac = TestNode.mac(Ipv4Address.parse(SERVER)).toString();
    TestNamespaces.ip(namespace, List.of("neigh add " + SERVER + " lladdr " + mac + " dev eth0"));
    DatagramSocket socket =
        Netns.call(
            TestNamespaces.path(namespace), () -> new DatagramSocket(new InetSocketAddress(ip, 0)));
    socket.setSoTimeout(60_000);
    sockets.add(socket);
    return socket;
  }

  /** Tells node B of a task on node A. */
  private void announce(String ip) {
    b.remote(ip, a.vtep.toString(), false);
    b.apply();
  }

  /** Sends datagrams that are numbered from 0. */
  private void send(DatagramSocket client, int count) throws IOException {
    for (int number = 0; number < count; number++) {
      client.send(
          new DatagramPacket(new byte[] {(byte) number}, 1, server.getLocalSocketAddress()));
    }
  }

  private List<Integer> receive(int count) throws IOException {
    List<Integer> numbers = new ArrayList<>();
    DatagramPacket packet = new DatagramPacket(new byte[1], 1);
    while (numbers.size() < count) {
      server.receive(packet);
      numbers.add((int) packet.getData()[0]);
    }
    return numbers;
  }

  private void awaitCount(String counter, long value) {
    await().untilAsserted(() -> assertEquals(value, b.counter(counter), counter));
  }
}
