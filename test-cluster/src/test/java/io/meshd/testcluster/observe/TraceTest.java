package io.meshd.testcluster.observe;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.PortClient;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import io.meshd.testcluster.harness.Task;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Checks {@code meshctl trace} against tasks, ports and faults that are really there. */
@SharesCluster
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class TraceTest {
  private static final ObjectMapper JSON = new ObjectMapper();

  private final Cluster cluster = Cluster.shared(TraceTest.class);
  private final ServiceCommands services = new ServiceCommands(cluster);
  private Task asker;

  @BeforeAll
  void createServices() {
    cluster.createNetwork("traced");
    cluster.createNetwork("other", "--opt", "encrypted");
    services.startPageServer(
        "web",
        "--network",
        "traced",
        "--network",
        "other",
        "--constraint",
        "node.hostname!=n1",
        "--replicas",
        "2",
        "-p",
        "8080:80");
    services.startPageServer(
        "kept", "--network", "traced", "-p", "published=8090,target=80,client-address=preserve");
    services.startIdle("empty", "--network", "traced", "--replicas", "0");
    services.startIdle("asker", "--network", "traced", "--constraint", "node.hostname==n1");
    services.awaitConverged("web", "kept", "asker");
    services.awaitRunning("web", 2);
    asker = services.running("asker").getFirst();
    // The node that is traced knows both tasks.
    new PortClient(cluster, 8080).awaitPages(List.of("n1"), 10, 2);
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  /** The kernel may carry frames on n3 only, so the other nodes do not mention it. */
  @Test
  void traceSaysWhoCarriesLaterFrames() {
    Task there = Task.on("n3", services.running("web"));
    awaitTrace(there, services.address(asker, "eth0"), "forwarded by the eBPF fast path\n");
    awaitTrace(asker, services.address(there, "eth0"), "forwarded by the eBPF fast path\n");
    String sealed = services.address(Task.on("n2", services.running("web")), "eth1");
    awaitTrace(there, sealed, "forwarded by meshd, because the network is encrypted\n");
    CommandWait.await("a trace of a preserved address on the fast path")
        .until(
            () -> cluster.meshctl("n1", "trace", "198.51.100.7", "n3:8090").out(),
            text ->
                text.contains("forwarded by the eBPF fast path\n") && !text.contains("by meshd"));
  }

  /** Waits, because the end of somebody's {@code trace --live} takes a moment to reach n3. */
  private void awaitTrace(Task from, String to, String part) {
    CommandWait.await("a trace with" + part)
        .until(
            () -> cluster.meshctl("n1", "trace", from.id(), to).out(), text -> text.contains(part));
  }

  @Test
  void traceFollowsTaskPacketToOneBackend() throws IOException {
    JsonNode trace = arrives("asker.1", "web:80");
    assertEquals(
        List.of("name", "neighbour", "virtual-ip", "switch", "vxlan", "deliver", "answer"),
        steps(trace));
    JsonNode backends = trace.path("Hops").path(2).path("Backends");
    assertEquals(2, backends.size());
    long chosen = 0;
    for (JsonNode backend : backends) {
      chosen += backend.path("Chosen").asBoolean() ? 1 : 0;
      assertTrue(backend.path("Name").asText().startsWith("web."), backend.toString());
    }
    assertEquals(1, chosen);
    String text = cluster.meshctl("n1", "trace", asker.id(), "web:80").orFail();
    assertTrue(text.endsWith("\n\narrives"), text);
    arrives("asker.1", "web");
  }

  @Test
  void traceShowsSealingOnEncryptedNetwork() throws IOException {
    List<Task> tasks = services.running("web");
    String other =
        cluster
            .meshctl(
                tasks.get(1).node(), "exec", tasks.get(1).id(), "ip", "-4", "-o", "addr", "show")
            .orFail()
            .lines()
            .map(line -> line.replaceFirst("^.* inet ([0-9.]+)/.*$", "$1"))
            .filter(address -> address.startsWith("10.0."))
            .toList()
            .getLast();
    JsonNode trace = arrives(tasks.get(0).id(), other + ":80");
    assertTrue(text(trace, "vxlan").contains(", encrypted with AES-256-GCM"), trace.toString());
  }

  @Test
  void traceFollowsClientThroughPublishedPort() throws IOException {
    assertEquals(
        List.of("listener", "backend", "neighbour", "switch", "vxlan", "deliver", "answer"),
        steps(arrives("client", "n1:8080")));
    JsonNode kept = arrives("198.51.100.7", "n2:8090");
    assertTrue(text(kept, "backend").endsWith("the task sees the client's address"));
    JsonNode own = arrives("10.99.0.2", "n2:8090");
    assertTrue(text(own, "backend").endsWith("fallback.node_client)"), own.toString());
    assertEquals("way-out", steps(arrives("asker.1", "10.99.0.2:8080")).getFirst());
  }

  @Test
  void failedTraceNamesReasonAsCountersDo() {
    awaitEnd("dns.answers.nxdomain", "asker.1", "250.1.0.10.in-addr.arpa:80");
    awaitEnd("virtual.rsts", "asker.1", "empty:80");
    awaitEnd("virtual.unreachables", "asker.1", "empty:80/udp");
    awaitEnd("not_listening", "asker.1", "web:80/udp");
    awaitEnd("dropped.unknown_arp_target", "asker.1", "10.0.1.250:80", "traced");
    awaitEnd("port_not_published", "client", "n1:8081");
    String virtualIps = services.inspect("web", "{{range .Endpoint.VirtualIPs}}{{.Addr}} {{end}}");
    String elsewhere = virtualIps.strip().replaceFirst("^.* ([0-9.]+)/.*$", "$1");
    awaitEnd("not_attached", "asker.1", elsewhere + ":80");
    services.scale("web", 0);
    awaitEnd("ingress.failed.no_backend", "client", "n1:8080");
    services.scale("web", 2);
  }

  @Test
  void traceExplainsServerOnLoopback() throws IOException {
    services.start(
        "inside",
        List.of("--network", "traced"),
        "python3",
        "-m",
        "http.server",
        "--bind",
        "127.0.0.1",
        "80");
    services.awaitConverged("inside");
    await()
        .untilAsserted(
            () ->
                assertTrue(
                    cluster
                        .meshctl("n1", "trace", "asker.1", "inside:80")
                        .out()
                        .endsWith(
                            "ends: not_listening (nothing is listening on :80 in this task, only on"
                                + " 127.0.0.1: its server must listen on 0.0.0.0)")));
    services.remove("inside");
  }

  /** Another filter has taken the place of meshd's, so that meshd cannot repair it yet. */
  @Test
  void traceFindsMissingFilterOfFastPath() throws IOException {
    String there = services.address(Task.on("n3", services.running("web")), "eth0");
    String each =
        "cd /sys/class/net; for veth in mfcv*; do printf '%s' $veth $veth; done | tc -batch -";
    String remove = "filter del dev %s ingress\\n";
    cluster.sh(
        "n3",
        each.formatted(
            remove + "filter add dev %s ingress pref 4789 protocol ip u32 match u32 0 0\\n"));
    try {
      awaitEnd("fast_path_broken", "asker.1", there + ":80");
    } finally {
      cluster.sh("n3", each.formatted(remove));
    }
    arrives("asker.1", there + ":80");
    await().until(() -> services.exec(asker, "curl", "-fsm", "1", there).ok());
  }

  /** Each trace starts a search for a larger MTU, which is still running at the next one. */
  @Test
  void smallMtuAndLostSourcePortAreNotTakenForABlockedPort() {
    String there = services.address(Task.on("n2", services.running("web")), "eth0");
    cluster.sh(
        "n2",
        "nft 'table inet narrow { chain input { type filter hook input priority 0;"
            + " ip saddr %s udp dport 4789 jump vxlan; };".formatted(Cluster.address("n1"))
            + " chain vxlan { ip length > 1400 drop; udp sport 65400 drop; }; }'");
    try {
      awaitTrace(asker, there, "path MTU 1400");
      for (int i = 0; i < 3; i++) {
        String text = cluster.meshctl("n1", "trace", asker.id(), there).orFail();
        assertTrue(text.contains("the path to n2 loses the UDP source ports 65400,"), text);
        assertTrue(text.endsWith("\n\narrives"), text);
      }
      String doctor = cluster.meshctl("n1", "doctor", "--local").out();
      assertTrue(doctor.contains("the path MTU is 1400"), doctor);
      assertTrue(doctor.contains("UDP source ports tested (65400)"), doctor);
    } finally {
      cluster.sh("n2", "nft delete table inet narrow");
    }
    CommandWait.await("the repaired path")
        .until(
            () -> cluster.meshctl("n1", "trace", asker.id(), there).out(),
            text -> text.contains("path MTU 1500") && !text.contains("source ports"));
  }

  @Test
  void traceFindsBlockedUnderlay() throws IOException {
    arrives("asker.1", "web:80");
    for (String node : List.of("n2", "n3")) {
      cluster.sh(
          node,
          "nft 'table inet blocked { chain input { type filter hook input priority 0;"
              + " udp dport 4789 drop; }; }'");
    }
    try {
      awaitEnd("path_silent", "asker.1", "web:80");
      // The monitor shows only the worst path; both are equally bad.
      await()
          .until(
              () ->
                  cluster
                      .meshctl("n1", "monitor", "--once")
                      .orFail()
                      .matches("(?s).* % to n[23].*"));
    } finally {
      for (String node : List.of("n2", "n3")) {
        cluster.sh(node, "nft delete table inet blocked");
      }
    }
    arrives("asker.1", "web:80");
  }

  @Test
  void traceChangesNoCounter() throws IOException {
    String before = connectionCounters();
    for (int i = 0; i < 5; i++) {
      arrives("asker.1", "web:80");
      arrives("client", "n1:8080");
    }
    assertEquals(before, connectionCounters());
  }

  /** Returns the counters that a real connection raises on the node that chooses its backend. */
  private String connectionCounters() {
    String names =
        "(flows\\.opened|ingress\\.accepted|ingress\\.connected|dropped\\.spoofed|virtual\\.rsts).*";
    return cluster
        .meshctl(List.of("counters", "--format", "{{.Name}} {{.Value}}"))
        .lines()
        .filter(line -> line.matches(names))
        .collect(Collectors.joining("\n"));
  }

  private JsonNode arrives(String from, String to) throws IOException {
    List<JsonNode> last = new ArrayList<>();
    // A server opens its port a moment after its task runs.
    await()
        .untilAsserted(
            () -> {
              CommandResult result = cluster.meshctl("n1", "trace", "--format", "json", from, to);
              assertTrue(result.ok(), result.out() + result.err());
              last.add(JSON.readTree(result.out()));
            });
    JsonNode trace = last.getLast();
    assertEquals("arrives", trace.path("Outcome").asText(), trace.toString());
    return trace;
  }

  /** Waits for a trace that ends with this reason: a busy node may not answer the first one. */
  private void awaitEnd(String reason, String from, String... to) {
    await().untilAsserted(() -> assertEquals(reason, endReason(from, to)));
  }

  /**
   * Returns the reason with which a trace ends.
   *
   * @param to the target, and perhaps a network: then the target is a free address on it
   */
  private String endReason(String from, String... to) throws IOException {
    String target = to[0];
    if (to.length > 1) {
      String subnet =
          cluster.meshctl(
              List.of(
                  "network", "inspect", "--format", "{{(index .IPAM.Config 0).Subnet}}", to[1]));
      target = subnet.replaceFirst("[0-9]+/.*", "250") + target.substring(target.indexOf(':'));
    }
    CommandResult result = cluster.meshctl("n1", "trace", "--format", "json", from, target);
    assertEquals(1, result.exitCode(), result.out() + result.err());
    return JSON.readTree(result.out()).path("Reason").asText();
  }

  private static List<String> steps(JsonNode trace) {
    List<String> steps = new ArrayList<>();
    trace.path("Hops").forEach(hop -> steps.add(hop.path("Step").asText()));
    return steps;
  }

  private static String text(JsonNode trace, String step) {
    for (JsonNode hop : trace.path("Hops")) {
      if (hop.path("Step").asText().equals(step)) {
        return hop.path("Text").asText();
      }
    }
    throw new AssertionError("no step " + step + " in " + trace);
  }
}
