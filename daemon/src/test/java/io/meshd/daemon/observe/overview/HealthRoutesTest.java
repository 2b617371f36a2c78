package io.meshd.daemon.observe.overview;

import static io.meshd.daemon.state.TestCluster.createService;
import static io.meshd.daemon.state.TestCluster.hostPort;
import static io.meshd.daemon.state.TestCluster.port;
import static io.meshd.daemon.state.TestCluster.spec;
import static io.meshd.daemon.state.TestCluster.with;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Nodes;
import io.meshd.api.TaskHealth;
import io.meshd.api.TaskState;
import io.meshd.daemon.host.linux.Sysctls;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.network.forwarding.CutOffTasks;
import io.meshd.daemon.network.forwarding.TestForwarding;
import io.meshd.daemon.network.ingress.Ingress;
import io.meshd.daemon.network.ingress.TwoNamespaces;
import io.meshd.daemon.rest.RestApi;
import io.meshd.daemon.rest.system.HostFacts;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeCondition;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.dataplane.IpAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.channels.ServerSocketChannel;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a load balancer learns from n1, one of three nodes. */
@Tag("root")
class HealthRoutesTest {
  private final TestCluster cluster = TestCluster.of(3);
  private final ApiServer server =
      new ApiServer(RestApi.serverSettings(HostFacts.read("0.1.0", Sysctls.hostname())));
  private final HttpClient client = HttpClient.newHttpClient();
  private int port;
  private volatile Set<IpAddress> silent = Set.of();
  private boolean started = true;
  private TwoNamespaces namespaces;
  private Ingress ingress;

  @BeforeEach
  void open() throws Exception {
    namespaces = new TwoNamespaces();
    ingress = namespaces.open();
    ingress.judgePathsBy(() -> CutOffTasks.in(cluster.state(), silent));
    new HealthRoutes(this::served).addTo(server.routes());
    port = server.openPlain(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0)).getPort();
    cluster.done(createService("web", with(spec("web", 2), null, port(8080, 80))));
  }

  @AfterEach
  void close() throws IOException {
    client.close();
    server.close();
    ingress.close();
    namespaces.close();
  }

  private Optional<HealthRoutes.Served> served() {
    ClusterState state = cluster.state();
    ingress.apply(TestForwarding.ports(state, "n1"));
    return Optional.of(new HealthRoutes.Served(state, state, "n1", ingress)).filter(_ -> started);
  }

  @Test
  void ingressPortIsHealthyWithATaskOnAnyNode() throws Exception {
    assertEquals(
        "503 {\"service\":\"web\",\"localTasks\":0,\"readyTasks\":0,"
            + "\"problems\":[\"port 8080/tcp has no ready task\"]}",
        get("/healthz/web"));
    cluster.tasks("web", "n2", "t1");
    assertEquals(503, status("/healthz/web"));
    cluster.report(TaskState.RUNNING, "t1");
    assertEquals(
        "200 {\"service\":\"web\",\"localTasks\":0,\"readyTasks\":1}", get("/healthz/web"));
    assertEquals(503, status("/healthz/web?local=1"));
    cluster.tasks("web", "n1", "t2");
    cluster.report(TaskState.RUNNING, "t2");
    assertEquals(200, status("/healthz/web?local=1"));
    assertEquals(404, status("/healthz/other"));
  }

  @Test
  void taskWhoseHealthCheckOnlyReportsCountsWhileItIsHealthy() throws Exception {
    cluster.engines();
    cluster.tasks("web", "n2", "t1");
    for (TaskHealth health :
        List.of(TaskHealth.STARTING, TaskHealth.HEALTHY, TaskHealth.UNHEALTHY)) {
      TaskRecord.Status running =
          new TaskRecord.Status(TaskState.RUNNING, TestCluster.AT, "started", null, 17, null);
      cluster.done(
          new Command.ReportTasks(
              TestCluster.AT,
              List.of(new Command.Report("t1", running.withHealth(health.word())))));
      assertEquals(health == TaskHealth.HEALTHY ? 200 : 503, status("/healthz/web"), health.word());
    }
  }

  /** A node is disconnected while it restarts meshd; its tasks go on. */
  @Test
  void taskCountsUntilItsNodeIsSilent() throws Exception {
    cluster.tasks("web", "n2", "t1");
    cluster.report(TaskState.RUNNING, "t1");
    cluster.status(2, NodeState.DISCONNECTED);
    assertEquals(200, status("/healthz/web"));
    cluster.done(
        new Command.SetNodeStatus(
            TestCluster.AT, "n2", NodeState.UNKNOWN, NodeCondition.SILENT.text()));
    assertEquals(503, status("/healthz/web"));
    cluster.status(2, NodeState.DOWN);
    assertEquals(503, status("/healthz/web"));
  }

  @Test
  void taskBehindBlockedDataPathDoesNotCount() throws Exception {
    cluster.tasks("web", "n2", "t1");
    cluster.report(TaskState.RUNNING, "t1");
    silent = Set.of(IpAddress.parse("192.0.2.3"));
    assertEquals(200, status("/healthz/web"));
    silent = Set.of(IpAddress.parse("192.0.2.2"));
    assertEquals(503, status("/healthz/web"));
  }

  @Test
  void hostModePortNeedsATaskOnThisNode() throws Exception {
    cluster.done(createService("dns", with(spec("dns", 2), null, hostPort(53, 53))));
    cluster.tasks("dns", "n2", "t1");
    cluster.report(TaskState.RUNNING, "t1");
    assertEquals(503, status("/healthz/dns"));
    cluster.tasks("dns", "n1", "t2");
    cluster.report(TaskState.RUNNING, "t2");
    assertEquals(200, status("/healthz/dns"));
  }

  @Test
  void drainedNodeIsUnhealthy() throws Exception {
    cluster.tasks("web", "n2", "t1");
    cluster.report(TaskState.RUNNING, "t1");
    assertEquals("200 {\"ready\":true,\"unanswered\":{}}", get("/healthz"));
    availability("pause");
    assertEquals(200, status("/healthz/web"));
    availability("drain");
    assertEquals(503, status("/healthz/web"));
    assertTrue(get("/healthz/web").contains("\"problems\":[\"this node is drained\"]"));
    assertEquals(503, status("/healthz"));
  }

  @Test
  void reportsPortThatNodeCannotBind() throws Exception {
    cluster.tasks("web", "n2", "t1");
    cluster.report(TaskState.RUNNING, "t1");
    InetSocketAddress taken = new InetSocketAddress(8080);
    try (ServerSocketChannel _ = namespaces.inHost(() -> ServerSocketChannel.open().bind(taken))) {
      assertEquals(503, status("/healthz/web"));
      String bare = get("/healthz");
      assertTrue(
          bare.startsWith(
              "200 {\"ready\":true,\"unanswered\":{\"web\":[\"port 8080/tcp is already in use"),
          bare);
    }
  }

  @Test
  void serviceIsHealthyWhileOneOfItsPortsReachesTask() throws Exception {
    cluster.done(createService("two", with(spec("two", 1), null, port(81, 81), port(82, 82))));
    cluster.tasks("two", "n2", "t1");
    cluster.done(
        new Command.ReportTasks(
            TestCluster.AT,
            List.of(
                new Command.Report(
                    "t1",
                    new TaskRecord.Status(
                        TaskState.STARTING,
                        TestCluster.AT,
                        "",
                        null,
                        null,
                        null,
                        null,
                        null,
                        null,
                        List.of("81/tcp"))))));

    // Port 82 has that task too, which may open it on demand.
    assertEquals(
        "200 {\"service\":\"two\",\"localTasks\":0,\"readyTasks\":1}", get("/healthz/two"));
  }

  @Test
  void nodeIsUnhealthyBeforeItsFirstPass() throws Exception {
    started = false;
    assertEquals(503, status("/healthz"));
    assertEquals(503, status("/healthz/web"));
  }

  private void availability(String availability) {
    NodeRecord node = cluster.state().nodes().get("n1");
    if (node == null) {
      throw new AssertionError("no node n1");
    }
    Nodes.NodeSpec old = node.spec();
    cluster.done(
        new Command.UpdateNodeSpec(
            TestCluster.AT,
            "n1",
            node.version(),
            new Nodes.NodeSpec(old.name(), old.labels(), old.role(), availability)));
  }

  private int status(String path) throws Exception {
    return Integer.parseInt(get(path).substring(0, 3));
  }

  private String get(String path) throws Exception {
    HttpResponse<String> answer =
        client.send(
            HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path)).build(),
            HttpResponse.BodyHandlers.ofString());
    return answer.statusCode() + " " + answer.body().strip();
  }
}
