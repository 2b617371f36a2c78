package io.meshd.testcluster.swarm;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.Task;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Two managers that reach each other only by addresses that no interface has: their router
 * translates 198.51.100.N to 10.99.0.N and back (1:1 NAT), and sends none of them its own packets.
 * n2 has its managers' port elsewhere, and both the port of the data path.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class TranslatedAddressTest {
  private static final String RULES =
      """
      table ip translated {
        chain returned {
          type filter hook prerouting priority raw;
          ip saddr 10.99.0.1 ip daddr 198.51.100.1 drop
          ip saddr 10.99.0.2 ip daddr 198.51.100.2 drop
        }
        chain destination {
          type nat hook prerouting priority dstnat;
          dnat to ip daddr map { 198.51.100.1 : 10.99.0.1, 198.51.100.2 : 10.99.0.2 }
        }
        chain source {
          type nat hook postrouting priority srcnat;
          snat to ip saddr map { 10.99.0.1 : 198.51.100.1, 10.99.0.2 : 198.51.100.2 }
        }
      }
      """;

  private static final String DATA_PATH_PORT = "7789";

  /**
   * What {@code flow-cache: kernel} has on a node: devices, programs at any device, and what meshd
   * holds of BPF.
   */
  private static final String FLOW_CACHE =
      "cd /sys/class/net; for d in *; do case $d in mfc*) echo $d;; esac;"
          + " tc filter show dev $d ingress | grep -o 'meshd_[a-z]* direct'; done;"
          + " ls -l /proc/[0-9]*/fd 2>/dev/null | grep -o 'bpf-.*' | sort -u; true";

  /** The doctor warns of a slow disk, so the nodes have their data in memory. */
  private final Cluster cluster =
      Cluster.up(
          TranslatedAddressTest.class,
          "--nodes",
          "2",
          "--bare",
          "--flow-cache",
          "all",
          "--disk",
          "1024");

  private final ServiceCommands services = new ServiceCommands(cluster);

  private String listening() {
    return cluster.sh("n2", "ss -Hlun");
  }

  @BeforeAll
  void join() {
    cluster.sh(
        "client",
        "sysctl -qw net.ipv4.ip_forward=1 net.ipv4.conf.eth0.send_redirects=0; nft '"
            + RULES
            + "'");
    cluster.sh("n1", "ip route add blackhole " + Cluster.address("n2"));
    cluster.sh("n2", "ip route add blackhole " + Cluster.address("n1"));
    cluster.start("n1");
    cluster.start("n2");
    cluster.meshctl(
        List.of(
            "swarm",
            "init",
            "--advertise-addr",
            "198.51.100.1",
            "--data-path-port",
            DATA_PATH_PORT));
    CommandResult refused =
        cluster.meshctl("n2", "swarm", "init", "--advertise-addr", Cluster.address("n3"));
    assertTrue(refused.err().contains("10.99.0.3 is neither"), refused.err());
    String token = cluster.meshctl(List.of("swarm", "join-token", "-q", "manager"));
    cluster
        .meshctl(
            "n2",
            "swarm",
            "join",
            "--listen-addr",
            "0.0.0.0:2399",
            "--advertise-addr",
            "198.51.100.2",
            "--token",
            token,
            "198.51.100.1:2377")
        .orFail();
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  @Test
  void managersAndTasksReachEachOther() {
    cluster.createNetwork("net");
    cluster.createNetwork("sealed", "--opt", "encrypted");
    services.startPageServer(
        "web",
        "--network",
        "net",
        "--network",
        "sealed",
        "--mode",
        "global",
        "-p",
        "8080:80",
        "--publish-network",
        "net");
    List<Task> tasks = services.awaitRunning("web", 2);
    for (String device : List.of("eth0", "eth1")) {
      String there = services.address(Task.on("n2", tasks), device);
      Task here = Task.on("n1", tasks);
      await().until(() -> services.exec(here, "ping", "-c", "1", "-W", "1", there).ok());
    }
    // The kernel takes the port over from meshd's socket, and for a moment nobody has it.
    await().until(() -> listening().contains(":" + DATA_PATH_PORT + " "));
    assertFalse(listening().contains(":4789 "));
    cluster.stop("n2");
    cluster.start("n2");
    await()
        .untilAsserted(
            () -> {
              CommandResult checked = cluster.meshctl("n2", "doctor");
              assertTrue(
                  checked.out().matches("(?s).*has two managers.*ok: 2 nodes examined, 1 note"),
                  checked.toString());
            });
    // A task that was replaced meanwhile may have no interface yet.
    await().until(() -> cluster.sh("n2", FLOW_CACHE).contains("meshd_underlay"));
    cluster.meshctl("n2", "swarm", "leave", "--force").orFail();
    assertEquals("", cluster.sh("n2", FLOW_CACHE), "what is left after leaving");
  }
}
