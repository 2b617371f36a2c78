package io.meshd.testcluster.swarm;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.BulkTransfer;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.Task;
import io.meshd.testcluster.peer.Datagrams;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** A cluster of two managers that have only IPv6 addresses on the underlay. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public class Ipv6NodesTest {
  private static final long BYTES = Boolean.getBoolean("meshd.long") ? 50_000_000 : 5_000_000;

  private static final List<String> NODES = List.of("n1", "n2");

  /** The doctor warns of a slow disk, so the nodes have their data in memory. */
  private final Cluster cluster =
      Cluster.up(
          Ipv6NodesTest.class, "--ipv6", "--nodes", "2", "--managers", "2", "--disk", "1024");

  private final ServiceCommands services = new ServiceCommands(cluster);

  @BeforeAll
  void createServices() {
    cluster.createNetwork("net", "--ipv6");
    cluster.createNetwork("sealed", "--opt", "encrypted");
    for (String network : List.of("net", "sealed")) {
      services.start(
          "peer-" + network,
          List.of("--network", network, "--mode", "global"),
          ServiceCommands.program(Datagrams.class, "echo", "53"));
    }
    services.startPageServer(
        "web", "--network", "net", "--publish", "8080:80", "--constraint", "node.hostname==n1");
    services.awaitConverged("peer-net", "peer-sealed", "web");
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  private static String address(String node) {
    return "fd00:99::" + node.substring(1);
  }

  /** Asks a node's port 8080 from outside. Empty without an answer. */
  private String page(String node) {
    CommandResult result =
        cluster.run("client", "curl", "-gfs", "-m", "60", "http://[" + address(node) + "]:8080/");
    return result.ok() ? result.out() : "";
  }

  /**
   * Sends full frames, a fragmented datagram and bulk data between the tasks of two nodes.
   *
   * @param mtu of the service's network
   */
  private void assertCarries(String service, int mtu) throws IOException {
    Task from = Task.on("n1", services.awaitRunning(service, 2));
    Task to = Task.on("n2", services.awaitRunning(service, 2));
    String there = services.address(to, "eth0");
    services.ping(from, 3, "-M do -s " + (mtu - 28) + " " + there);
    String[] ask = ServiceCommands.program(Datagrams.class, "ask", there, "53", "20000");
    String answer = services.address(from, "eth0") + " 20000";
    // The task runs, but its server may not listen yet.
    await()
        .untilAsserted(
            () -> {
              String asked = services.exec(from, ask).out();
              assertTrue(asked.startsWith(answer), asked);
            });
    BulkTransfer.assertArrives(cluster, from, to, BYTES);
  }

  @Test
  void nodesAreShownWithIpv6Addresses() {
    assertEquals("", cluster.sh("n2", "ip -4 addr show dev eth0"));
    String format = "{{.Status.Addr}}";
    assertEquals(
        "fd00:99::2",
        cluster.meshctl(List.of("node", "inspect", "--format", format, "n2")).strip());
    String manager = "{{.ManagerStatus.Addr}}";
    assertEquals(
        "[fd00:99::1]:2377",
        cluster.meshctl(List.of("node", "inspect", "--format", manager, "n1")).strip());
    await()
        .untilAsserted(
            () -> {
              String metrics =
                  cluster.sh("client", "curl -gfs -m 30 http://[fd00:99::1]:9323/metrics");
              assertTrue(metrics.contains("meshd_path_mtu_bytes{vtep=\"fd00:99::2\"} "), metrics);
            });
  }

  @Test
  void tasksOfTwoNodesExchangeDatagramsAndStreams() throws IOException {
    assertCarries("peer-net", 1430);
  }

  @Test
  void encryptedNetworkCarriesDatagramsAndStreams() throws IOException {
    assertCarries("peer-sealed", 1404);
    String sealed = "counters --format '{{.Name}} {{.Value}}' | grep -c '^vxlan.sealed [1-9]'";
    assertEquals("1", cluster.sh("n2", "meshctl " + sealed).strip());
  }

  @Test
  void namesVirtualIpsAndPublishedPortsAnswerOnEveryNode() {
    for (String node : NODES) {
      Task asking = Task.on(node, services.awaitRunning("peer-net", 2));
      for (String family : List.of("-4", "-6")) {
        String curl = "curl -s -m 5 " + family + " http://web/ || true";
        await(node + " " + family).until(() -> services.sh(asking, curl).contains("task "));
      }
      await().until(() -> page(node).contains("task "));
    }
  }

  @Test
  void doctorFindsNoFault() {
    await()
        .untilAsserted(
            () -> {
              CommandResult result = cluster.meshctl("n1", "doctor");
              String out = result.out();
              if (Boolean.getBoolean("meshd.flowCache")) {
                // The fast path needs an IPv4 underlay, so each node warns of that.
                long warnings = out.lines().filter(l -> l.contains("path is unavailable")).count();
                assertEquals(2, warnings, result.toString());
                assertTrue(out.contains("0 errors, 2 warnings; 2 nodes"), result.toString());
              } else {
                assertTrue(result.ok() && out.contains("ok: 2 nodes"), result.toString());
              }
            });
  }

  @Test
  void killedNodeComesBack() {
    await().until(() -> page("n1").contains("task "));
    cluster.kill("n2");
    assertTrue(page("n1").contains("task "));
    cluster.start("n2");
    await().until(() -> page("n2").contains("task "));
    await("a leader").until(() -> cluster.meshctl("n1", "service", "ls").ok());
    services.awaitConverged("peer-net", "peer-sealed", "web");
  }
}
