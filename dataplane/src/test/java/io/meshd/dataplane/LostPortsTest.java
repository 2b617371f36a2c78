package io.meshd.dataplane;

import static java.util.Objects.requireNonNull;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Two nodes with a bridge between them, which loses or counts some of their datagrams. */
@Timeout(300)
@Tag("root")
@SuppressWarnings("NullAway.Init") // each test creates its nodes first
class LostPortsTest {
  private static final String TASK_A = "10.0.1.3";
  private static final String TASK_B = "10.0.1.4";

  private static final PathTiming QUICK =
      new PathTiming(
          PathTiming.DEFAULT.answerWithin(),
          Duration.ofMillis(300),
          PathTiming.DEFAULT.raiseEvery());

  private final TestNamespaces namespaces = new TestNamespaces();
  private final String wire = namespaces.add("wire");
  private TestNode a;
  private TestNode b;
  private String taskA;
  private String taskB;

  /** {@code kind}: tap, kernel, encrypted or ipv6. */
  private void start(String kind) throws Exception {
    TestNamespaces.ip(wire, List.of("link add br0 up type bridge"));
    a = node("a", kind, 1);
    b = node("b", kind, 2);
    taskA = a.task("cA", TASK_A);
    taskB = b.task("cB", TASK_B);
    a.remote(TASK_B, b.vtep.toString(), false);
    b.remote(TASK_A, a.vtep.toString(), false);
    a.apply();
    b.apply();
    if (kind.equals("kernel")) {
      a.awaitProbes(b);
    }
  }

  private TestNode node(String port, String kind, int number) throws Exception {
    String namespace = namespaces.add("n" + port);
    boolean ipv6 = kind.equals("ipv6");
    String vtep = (ipv6 ? "fd00:99::" : "10.99.0.") + number;
    TestNamespaces.ip(
        wire,
        List.of(
            "link add name to_%s type veth peer u0 netns %s".formatted(port, namespace),
            "link set dev to_%s master br0 up".formatted(port)));
    TestNamespaces.ip(
        namespace,
        List.of("addr add dev u0 " + vtep + (ipv6 ? "/64 nodad" : "/24"), "link set u0 up"));
    Duration lease = kind.equals("kernel") ? DataplaneConfig.FLOW_CACHE_LEASE : Duration.ZERO;
    TestNode node = new TestNode(namespaces, namespace, vtep, QUICK, lease);
    if (kind.equals("encrypted")) {
      node.encrypt(TestNode.key(1));
    }
    return node;
  }

  @AfterEach
  void remove() {
    a.close();
    b.close();
    namespaces.close();
  }

  /** Port 65400 has the remainder 0, and the prober's 65535 has 3. */
  @ParameterizedTest
  @CsvSource({"tap, 0", "encrypted, 1", "ipv6, 3", "kernel, 2"})
  void trafficAvoidsAQuarterOfThePortsInBothDirections(String kind, int remainder)
      throws Exception {
    start(kind);
    try (TcpPair open = TcpPair.connect(taskA, taskB, TASK_B, TASK_B)) {
      open.exchange();
      rules("udp sport & 3 == %d drop".formatted(remainder));
      open.client().getOutputStream().write(7);
      awaitWithTraffic(Duration.ofSeconds(10), () -> !lost(a).isEmpty() && !lost(b).isEmpty());
      assertEquals(7, open.server().getInputStream().read());
      open.exchange();
    }
    assertTrue(lost(a).stream().allMatch(port -> port % 4 == remainder), lost(a)::toString);
    if (kind.equals("kernel")) {
      await().until(() -> carrier(a, "cA", TASK_B), FlowCarrier.LOSES_PORTS::equals);
      await().until(() -> carrier(b, "cB", TASK_A), FlowCarrier.LOSES_PORTS::equals);
    }

    // Only probes may still use the lost ports.
    rules("udp sport & 3 == %d jump lost".formatted(remainder));
    for (int i = 0; i < 40; i++) {
      try (TcpPair fresh = TcpPair.connect(taskA, taskB, TASK_B, TASK_B)) {
        fresh.exchange();
      }
    }
    for (int i = 0; i < 4; i++) {
      Transfer.check(taskA, taskB, TASK_B, 500_000);
      Transfer.check(taskB, taskA, TASK_A, 500_000);
    }
    assertEquals(0, counted());
    assertEquals(0, b.counter("dropped.replayed"));

    rules("");
    awaitWithTraffic(Duration.ofSeconds(30), () -> lost(a).isEmpty() && lost(b).isEmpty());
    if (kind.equals("kernel")) {
      await().until(() -> carrier(a, "cA", TASK_B), FlowCarrier.KERNEL::equals);
    }
  }

  /** Node a sees silence too, but has to learn that its own ports are not the cause. */
  @Test
  void idlePathStaysReachableWhenOneDirectionLosesThePortOfTheProbes() throws Exception {
    start("tap");
    await().until(() -> a.dataplane().paths().getFirst().mtu() == 1500);
    rules("iifname to_b udp sport 65535 drop");
    await()
        .until(
            () -> {
              assertEquals(Set.of(), a.dataplane().watchPaths(5));
              assertEquals(Set.of(), b.dataplane().silentPaths(5));
              Duration confirmed = requireNonNull(a.dataplane().paths().getFirst().confirmed());
              return !lost(b).isEmpty() && confirmed.toMillis() < 500;
            });
    assertEquals(List.of(65_535), lost(b));
    assertEquals(List.of(), lost(a));
    assertEquals(1500, a.dataplane().paths().getFirst().mtu());
  }

  @ParameterizedTest
  @ValueSource(strings = {"tap", "kernel"})
  void batchesAndPortsAreProbedOnlyWithTraffic(String kind) throws Exception {
    start(kind);
    for (String probe : List.of("@th,64,32 0x08000001", "@th,64,16 1 udp length 26")) {
      // Ten confirmations of the MTU without such a probe, which take longer than its interval.
      await()
          .until(
              () -> {
                rules(probe + " counter name seen");
                long before = a.counter("path.probes");
                await().until(() -> a.counter("path.probes") >= before + 10);
                return counted() == 0;
              });
      try (TcpPair pair = TcpPair.connect(taskA, taskB, TASK_B, TASK_B)) {
        pair.exchange();
      }
      await().atMost(Duration.ofSeconds(5)).until(() -> counted() > 0);
    }
  }

  private void awaitWithTraffic(Duration limit, Callable<Boolean> done) {
    await()
        .atMost(limit)
        .until(
            () -> {
              TestNode.sendDatagram(taskA, TASK_B);
              return done.call();
            });
  }

  private static FlowCarrier carrier(TestNode node, String port, String to) {
    return requireNonNull(node.dataplane().carrier(port, Ipv4Address.parse(to)));
  }

  private List<Integer> lost(TestNode node) {
    IpAddress peer = node.equals(a) ? b.vtep : a.vtep;
    return requireNonNull(node.dataplane().pathProbes(peer)).lostPorts();
  }

  /** Replaces the bridge's rule. The chain {@code lost} drops all, and counts the tasks' frames. */
  private void rules(String rule) {
    TestNamespaces.in(
        wire,
        "nft",
        """
        flush ruleset; table bridge t { counter seen { };
          chain lost { @th,64,8 != 0 @th,96,24 %d counter name seen; drop; };
          chain pass { type filter hook forward priority 0; udp dport 4789 %s; }; }
        """
            .formatted(TestNode.VNI, rule));
  }

  private long counted() {
    Matcher packets =
        Pattern.compile("packets (\\d+)")
            .matcher(TestNamespaces.in(wire, "nft", "list counter bridge t seen"));
    assertTrue(packets.find());
    return Long.parseLong(packets.group(1));
  }
}
