package io.meshd.dataplane;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.dataplane.switching.LoopCounters;
import io.meshd.dataplane.switching.TrafficCounter;
import io.meshd.dataplane.sys.DescriptorKeeper;
import io.meshd.dataplane.sys.Netns;
import io.meshd.dataplane.underlay.UdpUnderlay;
import io.meshd.dataplane.underlay.UnderlaySender;
import io.meshd.dataplane.wire.TestFrames;
import io.meshd.dataplane.wire.UdpHeader;
import io.meshd.dataplane.wire.VxlanHeader;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A burst of ever longer datagrams, which can share a message only if they are padded. */
@Timeout(300)
@Tag("root")
class PaddingTest {
  private static final int BURST = 40;
  private static final String SENDER = "10.0.1.3";
  private static final String RECEIVER = KernelVtep.IP;
  private static final String VTEP = "10.99.0.1";

  private final TestNamespaces namespaces = new TestNamespaces();
  private final String here = namespaces.add("nA");
  private final String there = namespaces.add("nB");

  @BeforeEach
  void join() {
    TestNode.join(here, VTEP, there, KernelVtep.VTEP);
  }

  @AfterEach
  void remove() {
    namespaces.close();
  }

  @Test
  void framesArePaddedUnlessTheReceiversFastPathCouldReorderThem() throws Exception {
    try (TestNode a = TestNode.withoutFlowCache(namespaces, here, VTEP);
        TestNode b = TestNode.withoutFlowCache(namespaces, there, KernelVtep.VTEP)) {
      a.remote(RECEIVER, KernelVtep.VTEP, false);
      b.remote(SENDER, VTEP, false);
      String from = a.task("cA", SENDER);
      String to = b.task("cB", RECEIVER);
      b.apply();
      a.apply();
      TestNamespaces.in(from, "ping", "-c", "1", "-w", "50", RECEIVER);
      await().until(() -> messagesOfBurst(a, from, to) == 1);
      await()
          .until(
              () -> {
                long before = settled(b, "tap.tx_bytes") - settled(a, "tap.rx_bytes");
                return messagesOfBurst(a, from, to) == 1
                    && settled(b, "tap.tx_bytes") - settled(a, "tap.rx_bytes") == before;
              });

      b.lease(DataplaneConfig.FLOW_CACHE_LEASE);
      b.restart();
      b.forget(RECEIVER);
      String fast = b.task("cC", RECEIVER);
      b.apply();
      await().until(() -> b.dataplane().paths().getFirst().mtu() > 0);
      await().until(() -> messagesOfBurst(a, from, fast) == BURST);

      for (TestNode node : List.of(a, b)) {
        node.encrypt(TestNode.key(1));
        node.apply();
      }
      await().until(() -> messagesOfBurst(a, from, fast) == 1);
    }
  }

  @Test
  void kernelVxlanAcceptsPaddedFrames() throws Exception {
    KernelVtep.make(there, SENDER, VTEP);
    Path netns = TestNamespaces.path(here);
    IpAddress local = IpAddress.parse(VTEP);
    LoopCounters counters = new LoopCounters();
    try (Arena arena = Arena.ofConfined();
        DatagramSocket server = FlowCacheTest.socket(there, RECEIVER);
        UdpUnderlay underlay =
            Netns.call(
                netns,
                () -> UdpUnderlay.open(local, TestNode.PORT, DescriptorKeeper.NONE, true, true))) {
      UnderlaySender sender = Netns.call(netns, () -> underlay.sender(1, counters));
      for (int size = 1; size <= BURST; size++) {
        byte[] bytes =
            TestFrames.udp(0x0242_0a00_0103L, 0x0242_0a00_0104L, 0x0a00_0103, 0x0a00_0104, size);
        MemorySegment frame = arena.allocateFrom(JAVA_BYTE, bytes);
        UdpHeader.initialize(frame, 34, 1000, server.getLocalPort(), UdpHeader.LENGTH + size);
        sender.begin(IpAddress.parse(KernelVtep.VTEP).vtepKey(), 0, 0, 1, false, true, true);
        VxlanHeader.initialize(sender.headers(), sender.prepare(), TestNode.VNI);
        sender.add(VxlanHeader.LENGTH, frame, 0, bytes.length);
      }
      sender.flush();
      assertEquals(1, counters.counted(TrafficCounter.VXLAN_TX_BATCHES));
      assertBurstArrives(server);
    }
  }

  /** Sends the burst while the node's loops wait, so that one turn finds all of it. */
  private static long messagesOfBurst(TestNode node, String from, String to) throws Exception {
    long before = settled(node, "vxlan.tx_batches");
    CompletableFuture<Boolean> sent = new CompletableFuture<>();
    try (DatagramSocket client = FlowCacheTest.socket(from, SENDER);
        DatagramSocket server = FlowCacheTest.socket(to, RECEIVER)) {
      try {
        startOnLoops(node, sent::join);
        for (int size = 1; size <= BURST; size++) {
          client.send(new DatagramPacket(new byte[size], size, server.getLocalSocketAddress()));
        }
      } finally {
        sent.complete(true);
      }
      assertBurstArrives(server);
    }
    return settled(node, "vxlan.tx_batches") - before;
  }

  /** A counter after the loops' current turns. */
  private static long settled(TestNode node, String counter) throws InterruptedException {
    startOnLoops(node, () -> {});
    return node.counter(counter);
  }

  private static void startOnLoops(TestNode node, Runnable work) throws InterruptedException {
    List<Executor> loops = node.dataplane().loops();
    CountDownLatch started = new CountDownLatch(loops.size());
    for (Executor loop : loops) {
      loop.execute(
          () -> {
            started.countDown();
            work.run();
          });
    }
    started.await();
  }

  /** Ignores the order, which may change while a starting fast path takes over VXLAN's port. */
  private static void assertBurstArrives(DatagramSocket server) throws IOException {
    server.setSoTimeout(60_000);
    BitSet sizes = new BitSet();
    for (int i = 0; i < BURST; i++) {
      DatagramPacket packet = new DatagramPacket(new byte[200], 200);
      server.receive(packet);
      sizes.set(packet.getLength());
    }
    assertEquals(BURST + 1, sizes.nextClearBit(1), sizes.toString());
  }
}
