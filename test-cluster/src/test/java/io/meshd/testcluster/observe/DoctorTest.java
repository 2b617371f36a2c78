package io.meshd.testcluster.observe;

import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.meshd.packaging.DocPages;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Runs {@code meshctl doctor} on a healthy cluster, and on one with real faults. */
@SharesCluster
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DoctorTest {
  private static final ObjectMapper JSON = new ObjectMapper();

  private final Cluster cluster = Cluster.shared(DoctorTest.class);
  private final ServiceCommands services = new ServiceCommands(cluster);

  @BeforeAll
  void createPublishedService() {
    cluster.createNetwork("net");
    services.createPageServer("web", "--network", "net", "--mode", "global", "-p", "8080:80");
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  /**
   * Result of {@code meshctl doctor}.
   *
   * @param faults {@code NODE CHECK RESULT} of each warning and error, but not the warning of a
   *     slow disk, as the machine's may be slow, nor that of the outages that earlier tests caused
   */
  private record Checkup(JsonNode json, List<String> faults) {
    /** Returns the texts of a check's findings on a node. */
    String text(String node, String check) {
      List<String> texts = new ArrayList<>();
      for (JsonNode one : json.path("Findings")) {
        if (one.path("Node").asText().equals(node) && one.path("Check").asText().equals(check)) {
          texts.add(one.path("Text").asText());
        }
      }
      return String.join("\n", texts);
    }
  }

  private Checkup doctor() throws IOException {
    CommandResult result = cluster.meshctl("n1", "doctor", "--format", "json");
    assertTrue(result.out().startsWith("{"), result.out() + result.err());
    JsonNode checkup = JSON.readTree(result.out());
    TreeSet<String> faults = new TreeSet<>();
    int exitCode = 0;
    for (JsonNode one : checkup.path("Findings")) {
      String level = one.path("Result").asText();
      if (level.equals("warning") || level.equals("error")) {
        exitCode = 1;
        String fault = one.path("Check").asText() + " " + level;
        if (!fault.equals("disk warning") && !fault.equals("outages warning")) {
          faults.add(one.path("Node").asText() + " " + fault);
        }
        assertTrue(one.path("Mend").asText().length() > 10, one.toString());
      }
    }
    assertEquals(exitCode, result.exitCode(), checkup.toString());
    return new Checkup(checkup, List.copyOf(faults));
  }

  private void awaitHealthy() {
    await()
        .untilAsserted(
            () -> {
              Checkup checkup = doctor();
              assertEquals(List.of(), checkup.faults(), checkup.json().toString());
              assertEquals(3, checkup.json().path("Nodes").size());
              assertTrue(checkup.text("n2", "vxlan").contains("path MTU is 1500 to n1, n3"));
              assertEquals(
                  "all published TCP ports of n2 are reachable (1)",
                  checkup.text("n1", "firewall"));
              assertReports(checkup, "n1", "egress", "tasks reach n2 through");
              assertReports(checkup, "n3", "dns", "tasks on overlays (1)");
              assertReports(checkup, "n3", "limits", "IPv4 neighbour entries are in use");
            });
  }

  @Test
  void reportsEachFaultWithItsFixAndNothingElse() throws IOException {
    awaitHealthy();
    await()
        .untilAsserted(
            () -> {
              String said = cluster.meshctl("n1", "doctor").out();
              // The warnings are those of a slow disk, and of earlier outages.
              String end = "(ok: |0 errors, \\d warnings?; )3 nodes examined.*";
              assertTrue(said.matches("(?s)(.*\n)?" + end), said);
            });
    CommandResult worker = cluster.meshctl("n2", "doctor");
    assertTrue(worker.err().contains("meshctl doctor --local"), worker.err());
    await().until(() -> cluster.meshctl("n2", "doctor", "--local", "--all").ok());

    String route = subnetOf("net").replaceFirst("0/24$", "128/25");
    String holder =
        cluster.sh(
            "n1",
            "python3 -c 'import socket,time; s=socket.socket(); s.bind((\"\",8097));"
                + " print(1,flush=True); time.sleep(1000)' >/tmp/doctor.held 2>&1 & echo $!;"
                + " while ! [ -s /tmp/doctor.held ]; do sleep 0.05; done; rm /tmp/doctor.held");
    try {
      // On n3 its port would soon reach no task, which is a further error.
      services.startPageServer(
          "taken", "--network", "net", "-p", "8097:80", "--constraint", "node.hostname!=n3");
      cluster.sh("n1", "ip route add " + route + " dev eth0");
      cluster.sh("n2", drops("tcp dport 8080 drop", "udp dport 7946 drop"));
      cluster.sh("n3", drops("udp dport 4789 drop", "tcp dport 2377 reject with tcp reset"));
      cluster.sh("underlay", "ip link set n2 mtu 1400");
      services.awaitConverged("taken");
      List<String> faults =
          List.of(
              "n1 control error",
              "n1 gossip error",
              "n1 ports error",
              "n1 subnets warning",
              "n1 vxlan error",
              "n1 vxlan warning",
              "n2 control error",
              "n2 firewall error",
              "n2 gossip error",
              "n2 vxlan error",
              "n2 vxlan warning",
              "n3 nodes error");
      // On a busy machine nodes may at first be late with other answers too.
      List<Checkup> complete = new ArrayList<>();
      await()
          .untilAsserted(
              () -> {
                Checkup found = doctor();
                // Findings on bulk data vary: joined segments may pass a smaller MTU.
                assertEquals(
                    faults,
                    found.faults().stream().filter(fault -> !fault.contains(" bulk ")).toList(),
                    found.json().toString());
                complete.add(found);
              });
      Checkup checkup = complete.getLast();
      assertReports(checkup, "n1", "control", "TCP 10.99.0.3:2377 of n3 does not respond");
      assertReports(
          checkup, "n1", "gossip", "n2 (10.99.0.2) does not respond on UDP 7946, but does on the");
      assertReports(checkup, "n1", "ports", "8097/tcp");
      assertReports(
          checkup, "n1", "subnets", "network net overlaps with the route " + route + " dev eth0");
      assertReports(checkup, "n1", "vxlan", "packets of 1500 bytes do not reach n2");
      assertReports(checkup, "n1", "vxlan", "n3 does not respond on UDP 4789");
      assertReports(checkup, "n2", "firewall", "port 8080/tcp is not reachable from n1");
      for (String words :
          DocPages.quotes("docs/reference/TROUBLESHOOTING.md", "`meshctl doctor` says")) {
        assertTrue(
            checkup.json().path("Findings").findValuesAsText("Text").stream()
                .anyMatch(text -> text.contains(words)),
            () -> "nothing says: " + words);
      }
    } finally {
      cluster.sh("underlay", "ip link set n2 mtu 1500");
      cluster.sh("n1", "kill " + holder.strip() + "; ip route del " + route);
      cluster.sh("n2", "nft delete table inet doctored");
      cluster.sh("n3", "nft delete table inet doctored");
      services.remove("taken");
    }
    awaitHealthy();
  }

  @Test
  void serversSeeNothingOfTheChecksOfTheirPorts() {
    awaitHealthy();
    List<String> before = acceptedConnections();
    awaitHealthy();
    assertEquals(before, acceptedConnections());
  }

  private List<String> acceptedConnections() {
    return services.running("web").stream()
        .map(task -> services.sh(task, "awk '/^Tcp: [0-9]/ {print $7}' /proc/net/snmp"))
        .toList();
  }

  @Test
  void reportsServiceWithoutTasksOnManagerAndWorker() {
    try {
      services.startPageServer(
          "nowhere", "--network", "net", "-p", "8098:80", "--constraint", "node.hostname==none");
      await().untilAsserted(() -> assertEquals(List.of("n1 services error"), doctor().faults()));
      String said = cluster.meshctl("n2", "doctor", "--local").out();
      assertTrue(said.contains("service nowhere has 0 of 1 tasks ready"), said);
      String metrics =
          cluster.sh("n1", "curl -s --unix-socket /run/meshd/meshd.sock http://localhost/metrics");
      assertTrue(metrics.contains("meshd_cluster_service_down{service=\"nowhere\"} 1"), metrics);
    } finally {
      services.remove("nowhere");
    }
  }

  /** n3 has {@code flow-cache: kernel}. */
  @Test
  void namesWhatCutsTasksOff() {
    String inTask = "nsenter --net=$(ls -d /run/meshd/netns/* | grep -E '/[a-z0-9]{25}$') ";
    String removeFilters =
        "for v in $(ls /sys/class/net | grep ^mfcv); do tc qdisc del dev $v clsact || true; done";
    try {
      cluster.sh("n3", inTask + drops("udp sport 53 drop"));
      cluster.sh("n3", drops("tcp dport 8080 drop"));
      cluster.sh("n3", drops("reject").replace("input", "forward"));
      await()
          .untilAsserted(
              () -> {
                // Over the socket, which is quicker than meshd's repair of the filters.
                JsonNode json =
                    JSON.readTree(
                        cluster.sh(
                            "n3",
                            removeFilters
                                + "; curl -s --unix-socket /run/meshd/meshd.sock"
                                + " http://localhost/mesh/v1/local/doctor"));
                Checkup found = new Checkup(json, List.of());
                assertReports(found, "n3", "fastpath", "loses its frames");
                assertReports(found, "n3", "fastpath", "`tc qdisc add dev eth0 ingress` fails");
                assertReports(found, "n3", "dns", "on network net (no response)");
                assertReports(found, "n3", "egress", "chain inet doctored forward denies it");
                assertReports(found, "n3", "firewall", "`tcp dport 8080 drop` in the nftables");
              });
      assertEquals("", cluster.sh("n3", "ls /sys/class/net | grep mesh_probe || true"));
    } finally {
      cluster.sh("n3", "nft delete table inet doctored");
      cluster.sh("n3", inTask + "nft delete table inet doctored");
    }
    awaitHealthy();
  }

  private static void assertReports(Checkup checkup, String node, String check, String words) {
    assertTrue(checkup.text(node, check).contains(words), checkup.json().toString());
  }

  private static String drops(String... rules) {
    return "nft 'table inet doctored { chain input { type filter hook input priority 0; "
        + String.join("; ", rules)
        + "; }; }'";
  }

  private String subnetOf(String network) {
    return cluster
        .meshctl(
            List.of("network", "inspect", "--format", "{{(index .IPAM.Config 0).Subnet}}", network))
        .strip();
  }
}
