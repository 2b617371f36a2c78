package io.meshd.testcluster.swarm;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.BulkTransfer;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import io.meshd.testcluster.harness.Task;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Traffic between tasks on different nodes, over VXLAN. The kernel carries frames on n3, and meshd
 * on the others.
 */
@SharesCluster
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class OverlayTrafficTest {
  /** 128 MiB; with {@code -Dmeshd.long=true} 1 GiB. */
  private static final long BYTES = Boolean.getBoolean("meshd.long") ? 1L << 30 : 1L << 27;

  private static final List<String> TRAFFIC =
      List.of(
          "tap.rx_frames",
          "tap.rx_bytes",
          "tap.tx_frames",
          "tap.tx_bytes",
          "vxlan.rx_datagrams",
          "vxlan.tx_datagrams");

  private final Cluster cluster = Cluster.shared(OverlayTrafficTest.class);
  private final ServiceCommands services = new ServiceCommands(cluster);
  private List<Task> tasks = List.of();

  @BeforeAll
  void createTasks() {
    cluster.createNetwork("net");
    services.create("peer", List.of("--network", "net", "--replicas", "3"), "sleep", "1000000");
    tasks =
        services.awaitRunning("peer", 3).stream().sorted(Comparator.comparing(Task::node)).toList();
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  @Test
  void replicasRunOnDifferentNodes() {
    assertEquals(List.of("n1", "n2", "n3"), tasks.stream().map(Task::node).toList());
  }

  @Test
  void tasksPingEachOtherWithFullFrames() {
    for (int i = 0; i < 3; i++) {
      String other = services.address(tasks.get((i + 1) % 3), "eth0");
      // 1450 less the IP and ICMP headers, without fragments.
      services.ping(tasks.get(i), 3, "-M do -s 1422 " + other);
    }
  }

  @Test
  void countersAreTheSameWhoeverCarriesTheFrames() {
    Map<String, Map<String, Long>> before = Map.of("n2", traffic("n2"), "n3", traffic("n3"));
    String other = services.address(tasks.get(2), "eth0");
    services.sh(tasks.get(1), "ping -q -c 300 -i 0.002 -s 1000 " + other);
    before.forEach(this::assertPingsCounted);
  }

  /** Waits for the counters: ping may end before its last answers have passed. */
  private void assertPingsCounted(String node, Map<String, Long> before) {
    Map<String, Long> grown =
        await(node + " has counted all pings")
            .until(
                () -> growth(node, before),
                now -> TRAFFIC.stream().allMatch(c -> now.getOrDefault(c, 0L) >= least(c)));
    for (String counter : TRAFFIC) {
      assertTrue(grown.getOrDefault(counter, 0L) < 1.1 * least(counter), node + ": " + grown);
    }
  }

  private static long least(String counter) {
    return counter.endsWith("bytes") ? 300 * 1042 : 300;
  }

  private Map<String, Long> growth(String node, Map<String, Long> before) {
    Map<String, Long> grown = traffic(node);
    before.forEach((counter, was) -> grown.merge(counter, -was, Long::sum));
    return grown;
  }

  private Map<String, Long> traffic(String node) {
    Map<String, Long> all = new HashMap<>();
    cluster
        .meshctl(node, "counters", "--format", "{{.Name}} {{.Value}}")
        .orFail()
        .lines()
        .map(line -> line.split(" "))
        .filter(line -> TRAFFIC.contains(line[0]))
        .forEach(line -> all.put(line[0], Long.parseLong(line[1])));
    return all;
  }

  @Test
  void countersShowPathMtu() {
    String node = tasks.get(0).node();
    await()
        .untilAsserted(
            () -> {
              String counters =
                  cluster.meshctl(node, "counters", "--format", "{{.Name}} {{.Value}}").orFail();
              assertTrue(counters.matches("(?s).*path\\.mtu\\.[0-9.]+ 1500\n.*"), counters);
            });
  }

  @Test
  void bulkDataArrivesIntact() throws IOException {
    BulkTransfer.assertArrives(cluster, tasks.get(0), tasks.get(1), BYTES);
  }

  @Test
  void unusedAddressDoesNotAnswer() {
    CommandResult ping = services.exec(tasks.get(0), "ping", "-c", "2", "-W", "1", "10.0.1.200");
    assertTrue(ping.out().contains("100% packet loss"), ping.out());
  }
}
