package io.meshd.dataplane;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The fast path over a VPN, whose device has no Ethernet header. socat is the VPN. */
@Tag("root")
class FastPathOverTunTest {
  private static final PathTiming IMPATIENT =
      new PathTiming(Duration.ofMillis(20), Duration.ofSeconds(20), Duration.ofMinutes(5));

  private final TestNamespaces namespaces = new TestNamespaces();
  private final List<Process> tunnels = new ArrayList<>();
  private final String ours = namespaces.add("nA");
  private final String kernel = namespaces.add("nK");
  private TestNode node;
  private String task;

  @BeforeEach
  void taskAndAKernelBehindATunnel() throws Exception {
    TestNode.join(ours, "10.98.0.1", kernel, "10.98.0.2");
    startTunnel(kernel, 2);
    startTunnel(ours, 1);
    node = new TestNode(namespaces, ours, "10.99.0.1", IMPATIENT, Duration.ofMinutes(5));
    node.dualStack();
    task = node.task("cA", "10.0.1.3");
    node.remote(KernelVtep.IP, KernelVtep.VTEP, false);
    node.apply();
    KernelVtep.make(kernel, "10.0.1.3", "10.99.0.1");
    awaitFastPath();
  }

  private void startTunnel(String namespace, int host) throws Exception {
    TestNamespaces.ip(
        namespace,
        List.of(
            "link set u0 mtu 1600",
            "tuntap add vpn mode tun",
            "addr add 10.99.0." + host + "/24 dev vpn",
            "link set vpn up"));
    tunnels.add(
        TestNamespaces.start(
            namespace,
            Path.of("/dev/null"),
            "socat",
            "TUN,tun-name=vpn,iff-no-pi",
            "UDP-DATAGRAM:10.98.0.%d:7,bind=:7".formatted(3 - host)));
  }

  private void awaitFastPath() {
    await()
        .until(
            () ->
                node.dataplane().carrier("cA", Ipv4Address.parse(KernelVtep.IP))
                        == FlowCarrier.KERNEL
                    && TestNamespaces.in(ours, "tc", "filter", "show", "dev", "vpn", "ingress")
                        .contains("meshd"));
  }

  @AfterEach
  void remove() {
    tunnels.forEach(Process::destroy);
    node.close();
    namespaces.close();
  }

  private void transferInBothFamilies() throws Exception {
    Transfer.check(task, kernel, KernelVtep.IP, 3_000_000);
    Transfer.check(kernel, task, "10.0.1.3", 3_000_000);
    Transfer.check(task, kernel, KernelVtep.IPV6, 3_000_000);
    Transfer.check(kernel, task, "fd00:1::3", 3_000_000);
  }

  private long switchedFrames() {
    return TestNamespaces.in(ours, "sh", "-c", "cat /sys/class/net/mfct*/statistics/?x_packets")
        .lines()
        .mapToLong(Long::parseLong)
        .sum();
  }

  @Test
  void kernelForwardsBothDirectionsAndTheSwitchStillGetsItsDatagrams() throws Exception {
    await().until(node::kernelHasPort);
    transferInBothFamilies();
    assertTrue(switchedFrames() < 100, "only neighbour discovery and probes pass the switch");
    try (var _ = node.dataplane().watch(new FrameFilter(Set.of(), Set.of(), 0, 0))) {
      transferInBothFamilies();
    }
    assertTrue(switchedFrames() > 100);
  }

  @Test
  void leavesATunDeviceWithOffloadsToUserspace() throws Exception {
    String at = namespaces.add("nW");
    TestNamespaces.ip(
        at,
        List.of(
            "tuntap add u0 mode tun vnet_hdr", "addr add 10.97.0.1/24 dev u0", "link set u0 up"));
    TestNamespaces.in(
        at,
        "/usr/bin/python3",
        "-c",
        """
    import fcntl, struct
    tun = open("/dev/net/tun", "rb")
    fcntl.ioctl(tun, 0x400454ca, struct.pack("16sH22x", b"u0", 0x5001))  # TUNSETIFF
    fcntl.ioctl(tun, 0x400454d0, 7)  # TUNSETOFFLOAD: checksums and TSO
    """);
    try (TestNode other =
        new TestNode(namespaces, at, "10.97.0.1", IMPATIENT, Duration.ofMinutes(5))) {
      other.task("cW", "10.0.1.7");
      assertEquals(
          "u0 is a TUN device with offloads, over which userspace forwarding is faster",
          other.dataplane().fastPath().unavailable());
    }
  }

  @Test
  void followsARuleForTheNodesAddress() {
    TestNamespaces.ip(
        ours,
        List.of("route add default via 10.98.0.2 table 7", "rule add from 10.99.0.1 lookup 7"));
    await()
        .atMost(Duration.ofMinutes(1))
        .until(
            () ->
                node.dataplane().carrier("cA", Ipv4Address.parse(KernelVtep.IP))
                    != FlowCarrier.KERNEL);
  }

  @Test
  void framesAvoidTheDefaultRouteWhileTheTunnelIsAwayAndUseTheNextOne() throws Exception {
    TestNamespaces.ip(ours, List.of("route add default via 10.98.0.2"));
    TestNamespaces.in(
        kernel,
        "nft",
        "table netdev leak { chain in { type filter hook ingress device u0 priority 0; udp dport 4789 udp checksum 0 counter; }; }");
    for (String change : List.of("link set vpn down", "link del vpn")) {
      TestNamespaces.ip(ours, List.of(change));
      TestNamespaces.in(task, "sh", "-c", "ping -c20 -i0.01 -W0.1 " + KernelVtep.IP + " || true");
    }
    assertTrue(TestNamespaces.in(kernel, "nft", "list ruleset").contains("packets 0 "));

    assertEquals(
        "no interface has the address 10.99.0.1", node.dataplane().fastPath().unavailable());

    tunnels.getLast().destroyForcibly().waitFor();
    startTunnel(ours, 1);
    awaitFastPath();
    long before = switchedFrames();
    transferInBothFamilies();
    assertTrue(switchedFrames() - before < 100);
  }

  @Test
  void taskThatStartsWhileTheAddressIsAwayUsesTheFastPathAfterwards() throws Exception {
    TestNamespaces.ip(ours, List.of("addr del 10.99.0.1/24 dev vpn"));
    String late = node.task("cB", "10.0.1.4");
    node.apply();
    Transfer.check(late, task, "10.0.1.3", 100_000);
    TestNamespaces.ip(ours, List.of("addr add 10.99.0.1/24 dev vpn"));
    assertNull(node.dataplane().fastPath().unavailable());
    await()
        .atMost(Duration.ofMinutes(1))
        .until(
            () ->
                node.dataplane().carrier("cB", Ipv4Address.parse(KernelVtep.IP))
                    == FlowCarrier.KERNEL);
  }

  @Test
  void refusalOfTheFirstPortEndsWhenTheAddressReturns() throws Exception {
    String at = namespaces.add("nW");
    List<String> add = List.of("addr add 10.97.0.1/24 dev u0");
    TestNamespaces.ip(at, List.of("tuntap add u0 mode tun", "link set u0 up"));
    TestNamespaces.ip(at, add);
    try (TestNode other =
        new TestNode(namespaces, at, "10.97.0.1", IMPATIENT, Duration.ofMinutes(5))) {
      TestNamespaces.ip(at, List.of("addr flush dev u0"));
      other.task("cV", "10.0.1.6");
      TestNamespaces.ip(at, add);
      String next = other.task("cW", "10.0.1.7");
      assertTrue(TestNamespaces.in(next, "ip", "link", "show", "type", "veth").contains("eth0"));
      assertNull(other.dataplane().fastPath().unavailable());
    }
  }
}
