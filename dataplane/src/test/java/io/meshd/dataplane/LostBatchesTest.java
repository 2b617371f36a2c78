package io.meshd.dataplane;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A path from node a to node b that damages batches of datagrams without an error. The veth leaves
 * a batch whole, so only batches are longer than its MTU.
 */
@Timeout(300)
@Tag("root")
@SuppressWarnings("NullAway.Init") // each test creates its nodes first
class LostBatchesTest {
  private static final String TASK_A = "10.0.1.3";
  private static final String TASK_B = "10.0.1.4";
  private static final String BATCH = "udp length > 1500 ";

  /** Changes a byte of data in the third datagram, which no UDP checksum shows on a veth. */
  private static final String CORRUPT = BATCH + "@th,32000,8 set 0";

  private static final PathTiming QUICK =
      new PathTiming(
          PathTiming.DEFAULT.answerWithin(),
          Duration.ofMillis(300),
          PathTiming.DEFAULT.raiseEvery());

  private final TestNamespaces namespaces = new TestNamespaces();
  private final String here = namespaces.add("nA");
  private final String there = namespaces.add("nB");
  private TestNode a;
  private TestNode b;
  private String taskA;
  private String taskB;

  private void nodes(String vtepA, String vtepB, Duration lease) throws Exception {
    TestNode.join(here, vtepA, there, vtepB);
    a = new TestNode(namespaces, here, vtepA, QUICK, lease);
    b = new TestNode(namespaces, there, vtepB, QUICK, lease);
    a.remote(TASK_B, vtepB, false);
    b.remote(TASK_A, vtepA, false);
  }

  private void start() throws Exception {
    taskA = a.task("cA", TASK_A);
    taskB = b.task("cB", TASK_B);
    a.apply();
    b.apply();
  }

  @AfterEach
  void remove() {
    a.close();
    b.close();
    namespaces.close();
  }

  @Test
  void sendsSingleDatagramsWhileBatchesAreLost() throws Exception {
    nodes("10.99.0.1", "10.99.0.2", Duration.ZERO);
    start();
    assertTrue(transfersInBatches());

    fault(BATCH + "drop");
    awaitBroken(1);
    assertFalse(transfersInBatches());
    assertEquals(0, b.counter("path.gso_broken." + a.vtep));

    TestNamespaces.in(there, "nft", "flush ruleset");
    awaitBroken(0);
    await().until(this::transfersInBatches);
    assertEquals(0, b.counter("dropped.unknown_vni"));
  }

  @Test
  void findsCorruptionFromTheStartOverIpv6() throws Exception {
    nodes("fd00:99::1", "fd00:99::2", Duration.ZERO);
    fault(CORRUPT);
    start();
    awaitBroken(1);
    assertFalse(transfersInBatches());
  }

  /** The fast path's own probes, which have no UDP checksum, share the peer's count of bytes. */
  @Test
  void encryptedNetworkFallsBackBesideTheFastPath() throws Exception {
    nodes("10.99.0.1", "10.99.0.2", DataplaneConfig.FLOW_CACHE_LEASE);
    fault("udp checksum != 0 " + BATCH + "drop");
    start();
    a.awaitProbes(b);
    for (TestNode node : List.of(a, b)) {
      node.encrypt(TestNode.key(1));
      node.apply();
    }
    awaitBroken(1);
    Transfer.check(taskA, taskB, TASK_B, 2_000_000);

    TestNamespaces.in(there, "nft", "flush ruleset");
    awaitBroken(0);
  }

  @Test
  void settingTurnsOffSegmentingAndCoalescing() throws Exception {
    nodes("10.99.0.1", "10.99.0.2", Duration.ZERO);
    a.withoutUdpOffload();
    a.restart();
    fault(BATCH + "counter drop");
    start();
    assertFalse(transfersInBatches());
    Transfer.check(taskB, taskA, TASK_A, 2_000_000);
    assertTrue(b.counter("vxlan.tx_datagrams") > b.counter("vxlan.tx_batches"));
    long datagrams = a.counter("vxlan.rx_datagrams");
    assertTrue(a.counter("vxlan.rx_batches") >= datagrams);
    assertTrue(TestNamespaces.in(there, "nft", "list ruleset").contains("packets 0 "));
  }

  private void fault(String rule) {
    TestNamespaces.in(
        there,
        "nft",
        "table netdev card { chain in { type filter hook ingress device u0 priority 0;"
            + " udp dport 4789 %s; }; }".formatted(rule));
  }

  /** Only a path with traffic is probed. */
  private void awaitBroken(long value) {
    await()
        .until(
            () -> {
              TestNode.sendDatagram(taskA, TASK_B);
              return a.counter("path.gso_broken." + b.vtep) == value;
            });
  }

  /** Transfers data from a to b, and returns whether that took batches. */
  private boolean transfersInBatches() throws Exception {
    long datagrams = a.counter("vxlan.tx_datagrams");
    long messages = a.counter("vxlan.tx_batches");
    Transfer.check(taskA, taskB, TASK_B, 2_000_000);
    datagrams = a.counter("vxlan.tx_datagrams") - datagrams;
    return datagrams > 2 * (a.counter("vxlan.tx_batches") - messages);
  }
}
