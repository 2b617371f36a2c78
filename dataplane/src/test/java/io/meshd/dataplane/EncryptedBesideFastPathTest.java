package io.meshd.dataplane;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** VXLAN's port goes to the owner that coalesces a node's traffic, on a wire of single frames. */
@Tag("root")
class EncryptedBesideFastPathTest {
  private static final Duration LEASE = Duration.ofMinutes(5);

  private record Tasks(String plain, String encrypted) {}

  /** Both networks have the address 10.0.1.1N on the node 10.99.0.N. */
  private static Tasks addTasks(TestNamespaces namespaces, TestNode node, int host)
      throws Exception {
    TestNamespaces.in(
        node.namespace,
        "sh",
        "-c",
        "ethtool -K u0 tx-udp_tnl-segmentation off tx-udp-segmentation off tso off gro on");
    String ip = "10.0.1.1" + host;
    Tasks tasks = new Tasks(node.task("p" + host, ip), namespaces.add("e" + host));
    node.dataplane()
        .attachEndpoint(
            new TapAttachment("e", TestNamespaces.path(tasks.encrypted), "eth0"),
            host == 2); // the sender keeps a veth, as from 0.6
    TestNode.configure(tasks.encrypted, ip);
    TestNamespaces.ip(tasks.encrypted, List.of("link set eth0 mtu 1424"));
    node.remote("10.0.1.1" + (3 - host), "10.99.0." + (3 - host), false);
    node.applyBeside(
        new ForwardingSpec.Network(
            "n2",
            "encrypted",
            TestNode.VNI + 1,
            TestNode.GATEWAY,
            null,
            List.of(new ForwardingSpec.LocalPort("e", TestNode.addressOf(ip))),
            node.network().remotes(),
            node.network().vteps(),
            false,
            List.of(),
            ForwardingSpec.Preserved.NONE,
            true));
    return tasks;
  }

  @Test
  void portFollowsTheLoadAndTransfersStayIntact() throws Exception {
    try (TestNamespaces namespaces = new TestNamespaces()) {
      String first = namespaces.add("nA");
      String second = namespaces.add("nB");
      TestNode.join(first, "10.99.0.1", second, "10.99.0.2");
      try (TestNode sender =
              new TestNode(namespaces, first, "10.99.0.1", PathTiming.DEFAULT, LEASE);
          TestNode receiver =
              new TestNode(namespaces, second, "10.99.0.2", PathTiming.DEFAULT, LEASE)) {
        Tasks from = addTasks(namespaces, sender, 1);
        Tasks to = addTasks(namespaces, receiver, 2);
        sender.awaitProbes(receiver);
        await().until(receiver::kernelHasPort);
        await()
            .until(
                () -> {
                  Transfer.check(from.encrypted, to.encrypted, "10.0.1.12", 20_000_000);
                  return !receiver.kernelHasPort();
                });
        long before = switched(receiver);
        await()
            .until(
                () -> {
                  Transfer.check(from.plain, to.plain, "10.0.1.12", 20_000_000);
                  return receiver.kernelHasPort();
                });
        assertTrue(switched(receiver) - before < 1000, "plaintext stays on the fast path");
      }
    }
  }

  private static long switched(TestNode node) {
    return TestNamespaces.in(
            node.namespace, "sh", "-c", "cat /sys/class/net/mfct*/statistics/rx_packets")
        .lines()
        .mapToLong(Long::parseLong)
        .sum();
  }
}
