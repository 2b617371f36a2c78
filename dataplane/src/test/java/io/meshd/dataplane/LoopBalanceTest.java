package io.meshd.dataplane;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.Dataplane.LoopLoad;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Four main loops share the UDP flows between one node's own port and a task on another node. */
@Timeout(300)
@Tag("root")
class LoopBalanceTest {
  private static final int FLOWS = 64;
  private static final int DATAGRAMS = 12;
  private static final String NODE = "10.0.1.2";
  private static final String TASK = "10.0.1.4";

  private final TestNamespaces namespaces = new TestNamespaces();
  private TestNode entry;
  private TestNode other;
  private String node = "";
  private String task = "";

  @BeforeEach
  void twoNodes() throws Exception {
    String a = namespaces.add("nA");
    String b = namespaces.add("nB");
    TestNode.join(a, "10.99.0.1", b, "10.99.0.2");
    entry = TestNode.withoutFlowCache(namespaces, a, "10.99.0.1");
    other = TestNode.withoutFlowCache(namespaces, b, "10.99.0.2");
    for (TestNode each : List.of(entry, other)) {
      each.loops(4);
      each.restart();
    }
    entry.remote(TASK, "10.99.0.2", false);
    other.remote(NODE, "10.99.0.1", true);
  }

  @AfterEach
  void remove() {
    entry.close();
    other.close();
    namespaces.close();
  }

  private void connect() throws Exception {
    node = entry.nodePort("node", NODE);
    task = other.task("task", TASK);
    TestNamespaces.in(node, "ip", "link", "set", "eth0", "mtu", "1424");
    entry.apply();
    other.apply();
    // The kernel reorders what it has queued for ARP.
    TestNamespaces.in(node, "ping", "-c", "1", "-W", "50", TASK);
  }

  @Test
  void loopsShareFlowsAndKeepTheirOrder() throws Exception {
    connect();
    awaitBalance();
  }

  @Test
  void loopsShareEncryptedFlowsAndKeepTheirOrder() throws Exception {
    entry.encrypt(TestNode.key(1));
    other.encrypt(TestNode.key(1));
    connect();
    awaitBalance();
    assertEquals(0, entry.counter("dropped.replayed") + other.counter("dropped.replayed"));
  }

  @Test
  void allOfEightLoopsReceiveEncryptedFlows() throws Exception {
    for (TestNode each : List.of(entry, other)) {
      each.loops(8);
      each.restart();
      each.encrypt(TestNode.key(1));
    }
    connect();
    await()
        .until(
            () -> {
              exchangeInOrder();
              return other.dataplane().loopLoads().stream()
                  .limit(8)
                  .allMatch(load -> load.fromUnderlay() >= DATAGRAMS);
            });
  }

  /** The fast path leaves all frames to the switch while somebody watches them. */
  @Test
  void loopsShareWhatTheFastPathLeavesToThem() throws Exception {
    entry.lease(DataplaneConfig.FLOW_CACHE_LEASE);
    entry.restart();
    connect();
    await()
        .until(
            () ->
                TestNamespaces.in(entry.namespace, "ss", "-Huln", "src 127.0.0.1").lines().count()
                    == 4);
    FrameFilter none = new FrameFilter(Set.of(), Set.of(), 1, 1);
    try (Dataplane.Watch _ = entry.dataplane().watch(none)) {
      awaitBalance();
    }
  }

  @Test
  void nextDaemonAdoptsTasksAndReplacesANodePortWithOneQueue() throws Exception {
    try (InProcessKeeper keeper = new InProcessKeeper()) {
      entry.keepBy(keeper);
      entry.restart();
      connect();
      entry.dataplane().detachTap("node");
      var _ =
          entry.dataplane().attachTap(new TapAttachment("node", TestNamespaces.path(node), "eth0"));
      entry.configureNodePort(node, NODE);
      try (TcpPair open = TcpPair.connect(node, task, TASK, TASK)) {
        entry.restart();
        assertTrue(entry.attachNodePort(node, NODE));
        entry.apply();
        open.exchange();

        entry.restart();
        assertFalse(entry.attachNodePort(node, NODE));
        entry.apply();
        open.exchange();
      }
      awaitBalance();
    }
  }

  @Test
  void secondDaemonCannotShareThePort() throws Exception {
    connect();
    IOException refused =
        assertThrows(
            IOException.class,
            () -> TestNode.withoutFlowCache(namespaces, entry.namespace, "10.99.0.1"));
    assertTrue(String.valueOf(refused.getMessage()).contains("in use"), refused.getMessage());
  }

  /** Hashes are random: once in twenty, some loop of three groups gets 26 of 64 flows. */
  private void awaitBalance() throws Exception {
    List<Double> shares = List.of();
    for (int attempt = 0; attempt < 8; attempt++) {
      List<LoopLoad> entryBefore = entry.dataplane().loopLoads();
      List<LoopLoad> otherBefore = other.dataplane().loopLoads();
      exchangeInOrder();
      shares =
          List.of(
              largestShare(entry, entryBefore, LoopLoad::fromPorts),
              largestShare(other, otherBefore, LoopLoad::fromUnderlay),
              largestShare(entry, entryBefore, LoopLoad::fromUnderlay));
      System.out.println("largest share of a loop: sent, received, replies received " + shares);
      if (shares.stream().allMatch(share -> share <= 0.4)) {
        return;
      }
    }
    throw new AssertionError("a loop has more than 40 %: " + shares);
  }

  private static double largestShare(
      TestNode node, List<LoopLoad> before, ToLongFunction<LoopLoad> figure) {
    List<LoopLoad> after = node.dataplane().loopLoads();
    var packets =
        IntStream.range(0, after.size())
            .mapToLong(i -> figure.applyAsLong(after.get(i)) - figure.applyAsLong(before.get(i)))
            .summaryStatistics();
    assertTrue(packets.getSum() >= FLOWS * DATAGRAMS, packets.toString());
    return (double) packets.getMax() / packets.getSum();
  }

  /** Each flow sends a burst each way, in which every third datagram is fragmented. */
  private void exchangeInOrder() throws Exception {
    List<DatagramSocket> clients = new ArrayList<>();
    try (DatagramSocket server = FlowCacheTest.socket(task, TASK)) {
      for (int i = 0; i < FLOWS; i++) {
        DatagramSocket client = FlowCacheTest.socket(node, NODE);
        clients.add(client);
        client.connect(server.getLocalSocketAddress());
        burst(client, server);
        burst(server, client);
      }
    } finally {
      clients.forEach(DatagramSocket::close);
    }
  }

  static void burst(DatagramSocket from, DatagramSocket to) throws IOException {
    to.setSoTimeout(60_000);
    for (int i = 0; i < DATAGRAMS; i++) {
      byte[] data = ByteBuffer.allocate(i % 3 == 1 ? 3000 : 64).putInt(i).array();
      from.send(new DatagramPacket(data, data.length, to.getLocalSocketAddress()));
    }
    for (int i = 0; i < DATAGRAMS; i++) {
      DatagramPacket next = new DatagramPacket(new byte[4], 4);
      to.receive(next);
      assertEquals(i, ByteBuffer.wrap(next.getData()).getInt());
    }
  }
}
