package io.meshd.dataplane;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Nodes with an IPv6-only underlay; their overlay carries IPv4 and IPv6 as always. */
@Timeout(300)
@Tag("root")
class Ipv6UnderlayTest {
  private static final String VTEP_A = "fd00:99::1";
  private static final String VTEP_B = "fd00:99::2";

  /** Probes often. An answer may take as long as by default, for a busy machine needs that. */
  private static final PathTiming QUICK =
      new PathTiming(
          PathTiming.DEFAULT.answerWithin(), Duration.ofMillis(300), Duration.ofSeconds(1));

  private final TestNamespaces namespaces = new TestNamespaces();
  private final List<TestNode> nodes = new ArrayList<>();

  /** Two nodes with a task each, 10.0.1.3 and 10.0.1.4. */
  private record Pair(TestNode a, String taskA, TestNode b, String taskB) {}

  private Pair joined(DataKey... ring) throws Exception {
    String nodeA = namespaces.add("nA");
    String nodeB = namespaces.add("nB");
    TestNode.join(nodeA, VTEP_A, nodeB, VTEP_B);
    return withTasks(nodeA, VTEP_A, nodeB, VTEP_B, ring);
  }

  private Pair withTasks(String nodeA, String vtepA, String nodeB, String vtepB, DataKey... ring)
      throws Exception {
    TestNode a = node(nodeA, vtepA, ring);
    TestNode b = node(nodeB, vtepB, ring);
    Pair pair = new Pair(a, a.task("cA", "10.0.1.3"), b, b.task("cB", "10.0.1.4"));
    a.remote("10.0.1.4", vtepB, false);
    b.remote("10.0.1.3", vtepA, false);
    a.apply();
    b.apply();
    return pair;
  }

  private TestNode node(String namespace, String vtep, DataKey... ring) throws Exception {
    TestNode node = new TestNode(namespaces, namespace, vtep, QUICK);
    nodes.add(node);
    node.dualStack();
    if (ring.length > 0) {
      node.encrypt(ring);
    }
    return node;
  }

  @AfterEach
  void remove() {
    nodes.forEach(TestNode::close);
    namespaces.close();
  }

  private static void ping(String task, String fragments, int size) {
    TestNamespaces.in(
        task,
        "ping",
        "-q",
        "-c",
        "2",
        "-i",
        "0.1",
        "-M",
        fragments,
        "-s",
        Integer.toString(size),
        "-w",
        "50",
        "10.0.1.4");
  }

  @Test
  void tcpOfBothFamiliesArrivesIntactInWholeBatches() throws Exception {
    Pair pair = joined();
    ping(pair.taskA, "do", 1430 - 28);
    Transfer.check(pair.taskA, pair.taskB, "10.0.1.4", 200_000_000);
    Transfer.check(pair.taskB, pair.taskA, "fd00:1::3", 100_000_000);
    TestNode a = pair.a;
    TestNode b = pair.b;
    assertTrue(a.counter("vxlan.tx_datagrams") > 3 * a.counter("vxlan.tx_batches"));
    assertTrue(b.counter("vxlan.rx_datagrams") > 3 * b.counter("tap.tx_frames"));
    assertEquals(0, a.counter("dropped.unknown_vtep") + b.counter("dropped.unknown_vtep"));
    await().until(() -> a.counter("path.mtu." + VTEP_B) == 1500);
    CongestedWire.check(b.namespace, pair.taskA, "10.0.1.3", pair.taskB, "10.0.1.4");
  }

  @Test
  void carriesAnEncryptedNetwork() throws Exception {
    Pair pair = joined(TestNode.key(1));
    Transfer.check(pair.taskA, pair.taskB, "10.0.1.4", 50_000_000);
    Transfer.check(pair.taskB, pair.taskA, "fd00:1::3", 50_000_000);
    assertTrue(pair.a.counter("vxlan.sealed") > 0);
    assertEquals(0, pair.a.counter("dropped.bad_tag") + pair.b.counter("dropped.bad_tag"));
  }

  @Test
  void talksToTheKernelsVxlan() throws Exception {
    String ours = namespaces.add("nA");
    String kernel = namespaces.add("nK");
    TestNode.join(ours, VTEP_A, kernel, VTEP_B);
    TestNode node = node(ours, VTEP_A);
    String task = node.task("cA", "10.0.1.3");
    node.remote("10.0.1.4", VTEP_B, false);
    node.apply();
    KernelVtep.make(kernel, VTEP_B, "10.0.1.3", VTEP_A, 1430);
    Transfer.check(task, kernel, "10.0.1.4", 100_000_000);
    Transfer.check(kernel, task, "10.0.1.3", 100_000_000);
  }

  /** Routers do not fragment IPv6 packets, so the node must. */
  @Test
  void findsAndUsesASmallMtuBehindARouter() throws Exception {
    String nodeA = namespaces.add("nA");
    String nodeB = namespaces.add("nB");
    String router = namespaces.add("r1");
    String farB = "fd00:98::2";
    link(nodeA, VTEP_A, router, "toA", "fd00:99::9", 1500);
    link(nodeB, farB, router, "toB", "fd00:98::9", 1300);
    TestNamespaces.in(router, "sysctl", "-qw", "net.ipv6.conf.all.forwarding=1");
    Pair pair = withTasks(nodeA, VTEP_A, nodeB, farB);
    await().until(() -> pair.a.counter("path.mtu." + farB) == 1300);
    Transfer.check(pair.taskA, pair.taskB, "10.0.1.4", 20_000_000);
    // An IPv6 link must carry 1280 bytes, but the path has room for 1230 only.
    Transfer.check(pair.taskA, pair.taskB, "fd00:1::4", 20_000_000);
    ping(pair.taskA, "dont", 1300);
  }

  private static void link(
      String node, String address, String router, String device, String gateway, int mtu) {
    TestNamespaces.run(
        "ip", "link", "add", "u0", "netns", node, "type", "veth", "peer", device, "netns", router);
    up(node, "u0", address, mtu);
    up(router, device, gateway, mtu);
    TestNamespaces.in(node, "ip", "route", "add", "default", "via", gateway);
  }

  private static void up(String namespace, String device, String address, int mtu) {
    TestNamespaces.in(namespace, "ip", "addr", "add", address + "/64", "dev", device, "nodad");
    TestNamespaces.in(namespace, "ip", "link", "set", device, "mtu", Integer.toString(mtu), "up");
  }
}
