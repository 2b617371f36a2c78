package io.meshd.dataplane;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.ForwardingSpec.Balancing;
import io.meshd.dataplane.sys.Netns;
import io.meshd.dataplane.tap.VirtioNetHeader;
import io.meshd.dataplane.wire.TestFrames;
import io.meshd.dataplane.wire.UdpHeader;
import io.meshd.dataplane.wire.VxlanHeader;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import jdk.net.ExtendedSocketOptions;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A node whose kernel carries frames: between its tasks, and to the kernel's own VXLAN. That the
 * kernel does it shows where frames arrive while no data plane runs. With {@code
 * -Dmeshd.flowCache=true} all other tests of this package use such nodes.
 */
@Timeout(300)
@Tag("root")
class FlowCacheTest {
  /** A busy machine may need long for what a test does without a data plane. */
  private static final Duration LEASE = Duration.ofMinutes(5);

  /** Linux's VXLAN answers no probes, and the fast path waits for three of these timeouts. */
  private static final PathTiming IMPATIENT =
      new PathTiming(Duration.ofMillis(20), Duration.ofSeconds(20), Duration.ofMinutes(5));

  private static final String NEIGHBOUR = "10.0.1.5";
  private static final String REMOTE = KernelVtep.IP;

  /** How many datagrams were sent: each has its own content. */
  private static final AtomicInteger DATAGRAMS = new AtomicInteger();

  private final TestNamespaces namespaces = new TestNamespaces();
  private TestNode node;
  private String task;
  private String neighbour;
  private String kernel;

  @BeforeEach
  void twoTasksAndAKernel() throws Exception {
    String ours = namespaces.add("nA");
    kernel = namespaces.add("nK");
    TestNode.join(ours, "10.99.0.1", kernel, KernelVtep.VTEP);
    node = new TestNode(namespaces, ours, "10.99.0.1", IMPATIENT, LEASE);
    node.dualStack();
    task = node.task("cA", "10.0.1.3");
    neighbour = node.task("cB", NEIGHBOUR);
    node.remote(REMOTE, KernelVtep.VTEP, false);
    node.apply();
    KernelVtep.make(kernel, "10.0.1.3", "10.99.0.1");
    awaitFastPath();
  }

  private void awaitFastPath() {
    await()
        .until(
            () -> {
              node.apply(); // reads the probes' results without waiting for the periodic check
              return carrier(REMOTE) == FlowCarrier.KERNEL;
            });
  }

  @AfterEach
  void remove() {
    node.close();
    namespaces.close();
  }

  @Test
  void transfersArriveIntact() throws Exception {
    Transfer.check(task, kernel, REMOTE, 100_000_000);
    Transfer.check(kernel, task, "10.0.1.3", 100_000_000);
    Transfer.check(task, neighbour, NEIGHBOUR, 100_000_000);
    Transfer.check(task, kernel, KernelVtep.IPV6, 20_000_000);
    Transfer.check(kernel, task, "fd00:1::3", 20_000_000);
    Transfer.check(neighbour, task, "fd00:1::3", 20_000_000);
    for (String ns : List.of(node.namespace, kernel)) {
      TestNamespaces.in(ns, "ethtool", "-K", "u0", "tx-udp_tnl-segmentation", "off", "tso", "off");
    }
    Transfer.check(task, kernel, REMOTE, 100_000_000);
    Transfer.check(kernel, task, "10.0.1.3", 100_000_000);
  }

  /** Only frames that pass the veth's queue count as sent by its host end. */
  @Test
  void segmentsWaitInTheVethOnlyIfTheUnderlayCoalescesNone() throws Exception {
    TestNamespaces.in(kernel, "ethtool", "-K", "vx0", "tso", "off");
    Transfer.check(kernel, task, "10.0.1.3", 500_000);
    assertEquals(0, queuedInVeths(), "a coalesced packet may follow");
    Transfer.check(kernel, task, "10.0.1.3", 50_000_000);
    assertTrue(queuedInVeths() > 0);

    TestNamespaces.in(kernel, "ethtool", "-K", "vx0", "tso", "on");
    Transfer.check(kernel, task, "10.0.1.3", 500_000);
    long before = queuedInVeths();
    TestNamespaces.in(kernel, "ethtool", "-K", "vx0", "tso", "off");
    Transfer.check(kernel, task, "10.0.1.3", 500_000);
    assertEquals(before, queuedInVeths());
  }

  private long queuedInVeths() {
    return TestNamespaces.in(
            node.namespace, "sh", "-c", "cat /sys/class/net/mfcv*/statistics/tx_packets")
        .lines()
        .mapToLong(Long::parseLong)
        .sum();
  }

  /** The kernel has VXLAN's port, and joins segments before the programs or the switch see them. */
  @Test
  void switchGetsItsDatagramsWhileTheKernelHasThePort() throws Exception {
    for (String ns : List.of(node.namespace, kernel)) {
      TestNamespaces.in(ns, "ethtool", "-K", "u0", "tx-udp_tnl-segmentation", "off", "tso", "off");
      TestNamespaces.in(ns, "ethtool", "-K", "u0", "gro", "on");
    }
    await().until(node::kernelHasPort);
    Transfer.check(kernel, task, "10.0.1.3", 100_000_000);
    Transfer.check(task, kernel, REMOTE, 20_000_000);
    FrameFilter none = new FrameFilter(Set.of(), Set.of(), 0, 0);
    try (Dataplane.Watch _ = node.dataplane().watch(none)) { // so the switch carries all frames
      long before = node.counter("vxlan.rx_datagrams");
      Transfer.check(kernel, task, "10.0.1.3", 2_000_000);
      long counted = node.counter("vxlan.rx_datagrams") - before;
      assertTrue(counted >= 2_000_000 / 1450, counted + " datagrams");
      Transfer.check(kernel, task, "fd00:1::3", 20_000_000);
    }
    fragmentsArrive();

    node.restart();
    attachAgain();
    node.apply();
    await().until(node::kernelHasPort);
    Transfer.check(kernel, task, "10.0.1.3", 20_000_000);
    node.dataplane().detachTap("cA");
    node.dataplane().detachTap("cB");
    await().until(() -> !nftTables().contains("meshd"));
    await().untilAsserted(() -> assertFalse(node.kernelHasPort()));
  }

  @Test
  void framesForTheSwitchWaitDuringARestartOnAHostWithNat() throws Exception {
    node.masquerade();
    try (InProcessKeeper keeper = new InProcessKeeper();
        DatagramSocket here = socket(task, "10.0.1.3");
        DatagramSocket remote = socket(kernel, REMOTE)) {
      node.keepBy(keeper);
      node.restart();
      attachAgain();
      node.apply();
      await().until(node::kernelHasPort);
      assertTrue(arrives(remote, here));
      int fragmented = 2000; // the programs leave fragments to the switch
      node.restart(
          () -> {
            remote.send(
                new DatagramPacket(new byte[fragmented], fragmented, here.getLocalSocketAddress()));
            return null;
          });
      node.apply();
      DatagramPacket received = new DatagramPacket(new byte[fragmented], fragmented);
      here.setSoTimeout(60_000);
      here.receive(received);
      assertEquals(fragmented, received.getLength());
    }
  }

  @Test
  void acceptsNoPlaintextUnderANewIpsecPolicy() throws Exception {
    await().until(node::kernelHasPort);
    try (DatagramSocket here = socket(task, "10.0.1.3");
        DatagramSocket remote = socket(kernel, REMOTE)) {
      assertTrue(arrives(remote, here));
      TestNamespaces.ip(
          node.namespace,
          List.of(
              "xfrm policy add dst 10.99.0.1 proto udp dport 4789 dir in tmpl proto esp mode transport"));
      await().until(() -> carrier(REMOTE) == FlowCarrier.IPSEC);
      assertFalse(arrivesSoon(remote, here));
    }
  }

  /** Sends datagrams that the kernel's VXLAN wraps and then cuts. */
  private void fragmentsArrive() throws Exception {
    TestNamespaces.in(kernel, "ip", "link", "set", "u0", "mtu", "1400");
    try (DatagramSocket here = socket(task, "10.0.1.3");
        DatagramSocket remote = socket(kernel, REMOTE)) {
      remote.setOption(ExtendedSocketOptions.IP_DONTFRAGMENT, false);
      here.setSoTimeout(200);
      DatagramPacket large = new DatagramPacket(new byte[1400], 1400, here.getLocalSocketAddress());
      await()
          .ignoreException(SocketTimeoutException.class)
          .until(
              () -> {
                remote.send(large);
                here.receive(new DatagramPacket(new byte[1400], 1400));
                return true;
              });
    }
    String joined = TestNamespaces.in(node.namespace, "nstat", "-as", "IpReasmOKs");
    assertTrue(joined.contains("IpReasmOKs"), joined);
    TestNamespaces.in(kernel, "ip", "link", "set", "u0", "mtu", "1500");
  }

  private String nftTables() {
    return TestNamespaces.in(node.namespace, "nft", "list", "tables");
  }

  @Test
  void framesGoOnWithoutDataPlaneUntilTheLeaseEnds() throws Exception {
    try (DatagramSocket here = socket(task, "10.0.1.3");
        DatagramSocket beside = socket(neighbour, NEIGHBOUR);
        DatagramSocket remote = socket(kernel, REMOTE)) {
      node.lease(Duration.ofSeconds(20));
      node.restart();
      attachAgain();
      node.apply();
      awaitFastPath();
      assertTrue(arrives(here, remote) && arrives(remote, here) && arrives(here, beside));
      node.close();
      assertTrue(arrives(here, remote), "to another node");
      assertTrue(arrives(remote, here), "from another node");
      assertTrue(arrives(here, beside), "on the node");
      await()
          .until(
              () ->
                  !arrivesSoon(here, beside)
                      && !arrivesSoon(here, remote)
                      && !arrivesSoon(remote, here));
    }
  }

  @Test
  void framesGoOnAfterTheUnderlaysInterfaceWasMadeAnew() throws Exception {
    try (DatagramSocket here = socket(task, "10.0.1.3");
        DatagramSocket remote = socket(kernel, REMOTE)) {
      assertTrue(arrives(here, remote) && arrives(remote, here));
      TestNamespaces.in(node.namespace, "ip", "link", "del", "u0");
      TestNode.join(node.namespace, "10.99.0.1", kernel, KernelVtep.VTEP);
      await().until(() -> arrives(here, remote) && arrives(remote, here));
      await().until(() -> underlayFilters().contains("meshd_underlay"));
      assertTrue(arrives(here, remote) && arrives(remote, here));
    }
  }

  @Test
  void repairsFiltersAndDevicesThatAnotherProgramChanged() throws Exception {
    assertEquals(
        new FastPathStatus("u0", List.of(), List.of(), false, false, null),
        node.dataplane().fastPath());
    List<String> veths =
        TestNamespaces.in(node.namespace, "ls", "/sys/class/net")
            .lines()
            .filter(name -> name.startsWith("mfcv"))
            .toList();
    String first = veths.getFirst();
    String second = veths.getLast();
    String script =
        """
        tc qdisc del dev u0 clsact; tc qdisc add dev u0 ingress
        tc filter del dev %s ingress
        tc qdisc del dev %s clsact
        ip link set %s down
        ip link set %s mtu 500
        """
            .formatted(
                first, first.replace("mfcv", "mfct"), second, second.replace("mfcv", "mfct"));
    synchronized (node.dataplane()) { // holds up the repair
      TestNamespaces.in(node.namespace, "sh", "-ec", script);
      List<String> faults =
          node.dataplane().fastPath().faults().stream().map(FastPathStatus.Fault::text).toList();
      assertEquals(5, faults.size(), faults.toString());
      assertTrue(
          faults.contains("the tc filter meshd_port is missing on " + first), faults.toString());
      assertTrue(faults.contains(second + " is down"), faults.toString());
    }
    await().until(() -> node.dataplane().fastPath().faults().isEmpty());
    assertTrue(underlayFilters().contains("meshd_underlay"));
    Transfer.check(task, neighbour, NEIGHBOUR, 1_000_000);
    Transfer.check(kernel, task, "10.0.1.3", 1_000_000);

    node.dataplane().detachTap("cA");
    node.dataplane().detachTap("cB");
    assertEquals("", underlayFilters());
    assertTrue(TestNamespaces.in(node.namespace, "tc", "qdisc").contains("qdisc ingress"));
  }

  @Test
  void reportsThatAnEarlierFilterTakesItsDatagrams() throws Exception {
    String filter = "tc filter %s dev u0 ingress pref 1 protocol ip u32 ";
    try (DatagramSocket here = socket(task, "10.0.1.3");
        DatagramSocket remote = socket(kernel, REMOTE)) {
      TestNamespaces.in(
          node.namespace, "sh", "-c", filter.formatted("add") + "match u32 0 0 classid 1:1");
      await().until(() -> arrives(remote, here) && node.dataplane().fastPath().bypassed());
      assertEquals(FlowCarrier.BYPASSED, carrier(REMOTE));
      assertEquals(FlowCarrier.KERNEL, carrier(NEIGHBOUR));

      TestNamespaces.in(node.namespace, "sh", "-c", filter.formatted("del"));
      await().until(() -> arrives(remote, here) && carrier(REMOTE) == FlowCarrier.KERNEL);
    }
  }

  @Test
  void reportsAnUnsupportedUnderlay() throws Exception {
    String at = namespaces.add("vpn");
    TestNamespaces.ip(at, List.of("addr add 10.98.0.1/24 dev lo", "link set lo up"));
    try (TestNode vpn = new TestNode(namespaces, at, "10.98.0.1", IMPATIENT, LEASE)) {
      vpn.task("cV", "10.0.1.7");
      assertEquals(
          "lo is not an Ethernet, WireGuard or TUN interface",
          vpn.dataplane().fastPath().unavailable());
    }
  }

  private String underlayFilters() {
    return TestNamespaces.in(node.namespace, "tc", "filter", "show", "dev", "u0", "ingress");
  }

  @Test
  void countsWhatTheKernelCarries() throws Exception {
    try (DatagramSocket here = socket(task, "10.0.1.3");
        DatagramSocket beside = socket(neighbour, NEIGHBOUR);
        DatagramSocket remote = socket(kernel, REMOTE)) {
      assertTrue(arrives(here, remote) && arrives(remote, here) && arrives(here, beside));
      long sent = node.counter("tap.rx_bytes");
      long delivered = node.counter("tap.tx_bytes");
      long out = node.counter("vxlan.tx_datagrams");
      long in = node.counter("vxlan.rx_datagrams");
      for (int i = 0; i < 100; i++) {
        assertTrue(arrives(here, remote) && arrives(remote, here) && arrives(here, beside));
      }
      int frame = 14 + 20 + 8 + 4;
      assertTrue(node.counter("tap.rx_bytes") - sent >= 200L * frame);
      assertTrue(node.counter("tap.tx_bytes") - delivered >= 200L * frame);
      assertTrue(node.counter("vxlan.tx_datagrams") - out >= 100);
      assertTrue(node.counter("vxlan.rx_datagrams") - in >= 100);
    }
  }

  @Test
  void foreignSourcesAreDroppedWithTheirReason() throws Exception {
    TestNamespaces.in(task, "ip", "addr", "add", "10.0.1.9/24", "dev", "eth0");
    try (DatagramSocket foreign = socket(task, "10.0.1.9");
        DatagramSocket here = socket(task, "10.0.1.3");
        DatagramSocket beside = socket(neighbour, NEIGHBOUR);
        DatagramSocket remote = socket(kernel, REMOTE)) {
      assertTrue(arrives(here, remote) && arrives(here, beside));
      assertFalse(arrivesSoon(foreign, remote) || arrivesSoon(foreign, beside));
      awaitDropped("spoofed_ip", 2);

      String mac = "02:42:0a:00:01:09";
      assertTrue(arrives(remote, here));
      // A device with another address forgets its neighbours.
      TestNamespaces.ip(
          kernel,
          List.of(
              "link set vx0 address " + mac,
              "neigh replace 10.0.1.3 lladdr 02:42:0a:00:01:03 dev vx0"));
      assertFalse(arrivesSoon(remote, here));
      awaitDropped("spoofed_inner_mac", 1);

      TestNamespaces.in(task, "ip", "link", "set", "eth0", "address", mac);
      assertFalse(arrivesSoon(here, beside));
      awaitDropped("spoofed_mac", 1);
    }
  }

  @Test
  void endpointsOfThisNodeAreBehindNoOtherNode() throws Exception {
    long mac = 0x02420a000100L;
    byte[] inner = TestFrames.udp(mac + 5, mac + 3, 0x0a000105, 0x0a000103, 1);
    String[] device =
        TestNamespaces.in(node.namespace, "ip", "-br", "link", "show", "u0").split(" +", -1);
    int headers = 8 + 8;
    byte[] forged =
        TestFrames.udp(1, MacAddress.parse(device[2]).bits(), 0, 0x0a630001, 8 + inner.length);
    MemorySegment outer = MemorySegment.ofArray(forged);
    UdpHeader.initialize(outer, 34, 1000, TestNode.PORT, headers + inner.length);
    VxlanHeader.initialize(outer, 42, TestNode.VNI);
    System.arraycopy(inner, 0, forged, 50, inner.length);
    try (DatagramSocket here = socket(task, "10.0.1.3", 2000);
        DatagramSocket remote = socket(kernel, REMOTE);
        PacketSocket underlay = PacketSocket.open(kernel, "u0")) {
      assertTrue(arrives(remote, here));
      underlay.send(forged, VirtioNetHeader::clear);
      remote.send(new DatagramPacket(new byte[1], 1, here.getLocalSocketAddress()));
      DatagramPacket next = new DatagramPacket(new byte[1], 1);
      here.setSoTimeout(60_000);
      here.receive(next);
      assertEquals(REMOTE, next.getAddress().getHostAddress());
    }
  }

  @Test
  void framesToADetachedPortAreCounted() throws Exception {
    try (DatagramSocket here = socket(task, "10.0.1.3");
        DatagramSocket beside = socket(neighbour, NEIGHBOUR)) {
      assertTrue(arrives(here, beside));
      node.dataplane().detachTap("cB");
      assertFalse(arrivesSoon(here, beside));
      awaitDropped("port_not_attached", 1);
    }
  }

  /** A TAP whose veth has ended with its namespace may be removed before the port is. */
  @Test
  void portWhoseDevicesAreAllGoneIsNotAttached() throws Exception {
    List<String> devices =
        TestNamespaces.in(node.namespace, "ip", "-br", "link")
            .lines()
            .filter(line -> line.startsWith("mfc") && !line.startsWith("mfct0000000000"))
            .map(line -> line.split("[@ ]", 2)[0])
            .sorted(Comparator.reverseOrder()) // the veths first
            .toList();
    assertEquals(4, devices.size());
    // The node may remove a TAP first, which is no failure.
    String each = "for name in " + String.join(" ", devices) + "; do ip link del $name; done; true";
    TestNamespaces.in(node.namespace, "sh", "-c", each);
    try (DatagramSocket remote = socket(kernel, REMOTE)) {
      await()
          .until(
              () -> {
                remote.send(datagram(new InetSocketAddress("10.0.1.3", 9)));
                return node.counter("dropped.port_not_attached") > 0;
              });
    }
  }

  @Test
  void changedTableHoldsForOpenFlows() throws Exception {
    try (DatagramSocket here = socket(task, "10.0.1.3");
        DatagramSocket remote = socket(kernel, REMOTE)) {
      assertTrue(arrives(here, remote) && arrives(remote, here));
      node.forget(REMOTE);
      node.apply();
      assertFalse(arrivesSoon(here, remote) || arrivesSoon(remote, here));
      awaitDropped("unknown_mac", 1);
      awaitDropped("spoofed_inner_mac", 1);
    }
  }

  @Test
  void nodesReachEndpointsOfTheIngressNetworkWithoutDataPlane() throws Exception {
    node.forget(REMOTE);
    node.remote(REMOTE, KernelVtep.VTEP, true);
    node.allowNodeFlowsOnly();
    node.apply();
    try (DatagramSocket here = socket(task, "10.0.1.3");
        DatagramSocket beside = socket(neighbour, NEIGHBOUR);
        DatagramSocket remote = socket(kernel, REMOTE)) {
      assertTrue(arrives(here, remote) && arrives(remote, here));
      assertFalse(arrivesSoon(here, beside));
      awaitDropped("node_flows_only", 1);
      TestNamespaces.in(kernel, "ping", "-c", "1", "-W", "50", "10.0.1.3");
      long before = node.counter("dropped.node_flows_only");
      assertThrows(
          AssertionError.class,
          () -> TestNamespaces.in(task, "ping", "-c", "1", "-W", "1", REMOTE));
      awaitDropped("node_flows_only", before + 1);
      node.close();
      assertTrue(arrives(here, remote) && arrives(remote, here));
      assertFalse(arrivesSoon(here, beside));
    }
  }

  @Test
  void repliesOfBackendsComeFromTheVirtualIp() throws Exception {
    node.service(
        "10.0.1.2", Balancing.DEFAULT, TestNode.backend(REMOTE), TestNode.backend(NEIGHBOUR));
    node.apply();
    try (DatagramSocket here = socket(task, "10.0.1.3");
        DatagramSocket beside = socket(neighbour, NEIGHBOUR);
        DatagramSocket remote = socket(kernel, REMOTE)) {
      assertTrue(arrives(remote, here) && arrives(beside, here));
    }
    for (int i = 0; i < 4; i++) {
      Transfer.check(task, i % 2 == 0 ? kernel : neighbour, "0.0.0.0", "10.0.1.2", 2_000_000);
    }
  }

  @Test
  void flowsThroughVirtualIpsGoOnWithoutDataPlane() throws Exception {
    flowsGoOn("10.0.1.3", REMOTE, NEIGHBOUR, "10.0.1.2", "10.0.1.6");
  }

  @Test
  void flowsThroughVirtualIpv6AddressesGoOnWithoutDataPlane() throws Exception {
    flowsGoOn("fd00:1::3", KernelVtep.IPV6, TestNode.ipv6(NEIGHBOUR), "fd00:1::2", "fd00:1::6");
  }

  /**
   * Connects to two backends, also past their virtual IPs, and asks them before and after the data
   * plane has ended.
   */
  private void flowsGoOn(
      String client, String remote, String beside, String remoteVip, String besideVip)
      throws Exception {
    node.service("10.0.1.2", Balancing.DEFAULT, TestNode.backend(REMOTE));
    node.service("10.0.1.6", Balancing.DEFAULT, TestNode.backend(NEIGHBOUR));
    node.apply();
    try (DatagramSocket here = socket(task, client);
        DatagramSocket datagramsBeside = socket(neighbour, beside);
        DatagramSocket datagramsRemote = socket(kernel, remote);
        TcpPair toRemote = TcpPair.connect(task, kernel, remote, remoteVip);
        TcpPair toBeside = TcpPair.connect(task, neighbour, beside, besideVip);
        TcpPair directly = TcpPair.connect(task, kernel, remote, remote)) {
      for (int i = 0; i < 2; i++) {
        await().until(() -> isAnswered(here, remoteVip, datagramsRemote));
        await().until(() -> isAnswered(here, besideVip, datagramsBeside));
        toRemote.exchange();
        toBeside.exchange();
      }
      node.close();
      await("to another node").until(() -> isAnswered(here, remoteVip, datagramsRemote));
      await("on the node").until(() -> isAnswered(here, besideVip, datagramsBeside));
      toRemote.exchange();
      toBeside.exchange();
      directly.exchange();
    }
  }

  /** Whether a datagram to a virtual IP reaches the backend, whose answer comes from that IP. */
  private boolean isAnswered(DatagramSocket client, String vip, DatagramSocket backend)
      throws IOException {
    DatagramPacket question = datagram(new InetSocketAddress(vip, backend.getLocalPort()));
    client.send(question);
    DatagramPacket asked = received(backend, question);
    if (asked == null) {
      return false;
    }
    backend.send(asked);
    DatagramPacket answer = received(client, question);
    return answer != null && answer.getAddress().equals(InetAddress.getByName(vip));
  }

  @Test
  void watchSeesAllFrames() throws Exception {
    try (DatagramSocket here = socket(task, "10.0.1.3");
        DatagramSocket beside = socket(neighbour, NEIGHBOUR)) {
      assertTrue(arrives(here, beside));
      FrameFilter all =
          new FrameFilter(
              Set.of(Ipv4Address.parse("10.0.1.3")), Set.of(Ipv4Address.parse(NEIGHBOUR)), 0, 0);
      assertEquals(FlowCarrier.KERNEL, carrier(NEIGHBOUR));
      assertEquals(FlowCarrier.KERNEL, carrier(REMOTE));
      assertEquals(FlowCarrier.GATEWAY, carrier("10.0.1.1"));
      try (Dataplane.Watch watch = node.dataplane().watch(all)) {
        assertEquals(FlowCarrier.WATCHED, carrier(NEIGHBOUR));
        assertTrue(arrives(here, beside));
        await().until(() -> !watch.poll().isEmpty());
        Thread.currentThread().interrupt(); // as when a client has left
      }
      assertTrue(Thread.interrupted());
      assertEquals(FlowCarrier.KERNEL, carrier(NEIGHBOUR));
    }
  }

  private @Nullable FlowCarrier carrier(String other) {
    return node.dataplane().carrier("cA", Ipv4Address.parse(other));
  }

  @Test
  void newDataPlaneTakesOverAndTheLastPortLeavesNothing() throws Exception {
    Set<BpfObject> objects = new HashSet<>(BpfObject.ofThisProcess());
    assertTrue(objects.size() >= 8, objects.toString());
    try (ExecutorService losses = Executors.newSingleThreadExecutor();
        DatagramSocket here = socket(task, "10.0.1.3");
        DatagramSocket remote = socket(kernel, REMOTE)) {
      assertTrue(arrives(here, remote));
      AtomicBoolean replacing = new AtomicBoolean(true);
      Future<Integer> lost = losses.submit(() -> lost(here, remote, replacing));
      node.restart();
      attachAgain();
      assertTrue(arrives(remote, here), "before the first tables");
      node.apply();
      replacing.set(false);
      assertEquals(0, lost.get());
      assertTrue(arrives(here, remote) && arrives(remote, here));
    }
    objects.addAll(BpfObject.ofThisProcess());
    node.dataplane().detachTap("cA");
    node.dataplane().detachTap("cB");
    assertFalse(TestNamespaces.in(task, "ip", "-br", "link").contains("eth0"));
    assertFalse(TestNamespaces.in(node.namespace, "ip", "-br", "link").contains("mfc"));
    assertEquals("", underlayFilters());
    assertFalse(TestNamespaces.in(node.namespace, "tc", "qdisc").contains("clsact"));
    node.close();
    await()
        .until(
            () -> {
              System.gc(); // unmaps what programs and process have shared
              return objects.stream().noneMatch(BpfObject::exists);
            });
  }

  private void attachAgain() throws IOException {
    for (String name : List.of(task, neighbour)) {
      node.dataplane()
          .attachEndpoint(
              new TapAttachment(
                  name.substring(name.length() - 2), TestNamespaces.path(name), "eth0"));
    }
  }

  /** Sends one datagram after the other, and counts those that do not arrive. */
  private static int lost(DatagramSocket from, DatagramSocket to, AtomicBoolean running)
      throws IOException {
    to.setSoTimeout(5000);
    DatagramPacket packet = new DatagramPacket(new byte[1], 1);
    int lost = 0;
    while (running.get()) {
      from.send(new DatagramPacket(new byte[1], 1, to.getLocalSocketAddress()));
      try {
        to.receive(packet);
      } catch (SocketTimeoutException e) {
        lost++;
      }
    }
    return lost;
  }

  static DatagramSocket socket(String namespace, String address) throws Exception {
    return socket(namespace, address, 0);
  }

  static DatagramSocket socket(String namespace, String address, int port) throws Exception {
    return Netns.call(
        TestNamespaces.path(namespace),
        () -> new DatagramSocket(new InetSocketAddress(address, port)));
  }

  /** Whether datagrams arrive, however busy the machine is. */
  static boolean arrives(DatagramSocket from, DatagramSocket to) throws IOException {
    return arrives(from, to, 300);
  }

  /** Whether one of a few datagrams arrives. For datagrams that should not arrive. */
  static boolean arrivesSoon(DatagramSocket from, DatagramSocket to) throws IOException {
    return arrives(from, to, 3);
  }

  private static boolean arrives(DatagramSocket from, DatagramSocket to, int tries)
      throws IOException {
    DatagramPacket packet = datagram(to.getLocalSocketAddress());
    for (int i = 0; i < tries; i++) {
      from.send(packet);
      if (received(to, packet) != null) {
        return true;
      }
      // The first one may have been lost while addresses were looked for.
    }
    return false;
  }

  /** Waits until the node has dropped so many frames: a busy one reads them late. */
  private void awaitDropped(String reason, long least) {
    await().until(() -> node.counter("dropped." + reason) >= least);
  }

  /** A datagram that differs from all before. */
  private static DatagramPacket datagram(SocketAddress to) {
    return new DatagramPacket(
        ByteBuffer.allocate(4).putInt(DATAGRAMS.incrementAndGet()).array(), 4, to);
  }

  /** Waits a moment for a datagram with this content; late ones of before are skipped. */
  private static @Nullable DatagramPacket received(DatagramSocket at, DatagramPacket sent)
      throws IOException {
    at.setSoTimeout(200);
    DatagramPacket packet = new DatagramPacket(new byte[4], 4);
    try {
      do {
        at.receive(packet);
      } while (!Arrays.equals(packet.getData(), sent.getData()));
      return packet;
    } catch (SocketTimeoutException e) {
      return null;
    }
  }
}
