package io.meshd.daemon.tasks.reconcile;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.host.linux.ScratchNamespaces;
import io.meshd.daemon.network.forwarding.OverlayNetwork;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.PayloadStore;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.dataplane.sys.Netns;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two nodes with a connection between them by a virtual IP; only the leader is simulated. */
@Timeout(300)
@Tag("root")
class RemovedServicesTest {
  /** Echoes two lines, ignores signals, and closes. */
  private static final String SERVER =
      "trap '' TERM; exec busybox nc -l -p 80 -e sh -c 'read a; echo $a; read b; echo $b'";

  /** Longer than the nodes take to learn of the removal, and the test to use its connection. */
  private static final Duration GRACE = Duration.ofMinutes(4);

  private final LeaderState cluster = new LeaderState();
  private ScratchNamespaces scratch;
  private ReconcileNode n1;
  private ReconcileNode n2;
  private String net;

  @BeforeEach
  void setUp() throws Exception {
    scratch = new ScratchNamespaces();
    Path h1 = scratch.make("h1");
    Path h2 = scratch.make("h2");
    ReconcileNode.join(h1, "10.99.0.1", h2, "10.99.0.2");
    cluster.node("n1", "10.99.0.1");
    cluster.node("n2", "10.99.0.2");
    net = cluster.network(1, Map.of());
    n1 = new ReconcileNode(cluster, scratch.folder(), h1, "n1", "10.99.0.1");
    n2 = new ReconcileNode(cluster, scratch.folder(), h2, "n2", "10.99.0.2");
    n1.start();
    n2.start();
  }

  @AfterEach
  void tearDown() throws Exception {
    ErrorList problems = new ErrorList();
    problems.attempt(() -> Files.createFile(end()));
    problems.attempt(n1::close);
    problems.attempt(n2::close);
    problems.attempt(scratch::close);
    problems.throwIfAny();
  }

  private Path end() {
    return scratch.folder().resolve("end");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void connectionSurvivesServiceRemovalUntilTaskClosesIt(boolean withNetwork) throws Exception {
    cluster.service("web", null, List.of(new Services.VirtualIp(net, "10.0.1.2/24")));
    String server = task("n1", "web", "10.0.1.3", "sh", "-c", SERVER);
    // Ignores signals, and ends when there is a file.
    String untilEnd = "trap '' TERM; until [ -e %s ]; do sleep 0.1; done".formatted(end());
    String client = task("n2", "other", "10.0.1.4", "sh", "-c", untilEnd);
    try (Socket session = Netns.call(n2.tasks().netns(client), RemovedServicesTest::connect)) {
      BufferedReader answers =
          new BufferedReader(
              new InputStreamReader(session.getInputStream(), StandardCharsets.UTF_8));
      say(session, "before");
      assertEquals("before", answers.readLine());
      cluster.change(state -> removed(state, server, withNetwork));
      long version = cluster.state().version();
      for (ReconcileNode node : List.of(n1, n2)) {
        await()
            .atMost(Duration.ofSeconds(60))
            .until(() -> node.reconciler().status().version() >= version);
      }
      say(session, "after");
      assertEquals("after", answers.readLine());
      assertEquals(null, answers.readLine());
    }
    // Everything that was kept for the task is removed with it.
    await()
        .atMost(Duration.ofSeconds(60))
        .until(
            () -> Objects.requireNonNull(cluster.taskRecord(server)).status().state().terminal());
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> !ip(n1).contains(OverlayNetwork.NODE_DEVICE_PREFIX));
  }

  /** The leader's state after {@code service rm}, or {@code stack rm}. */
  private ClusterState removed(ClusterState state, String task, boolean withNetwork) {
    TaskRecord record = Objects.requireNonNull(state.tasks().get(task));
    TaskRecord ending = record.with(TaskState.REMOVE, record.status());
    var tasks = state.tasks().plus(task, withNetwork ? ending.withAttachments(List.of()) : ending);
    if (withNetwork) {
      for (TaskRecord other : state.tasks().values()) {
        if (!other.id().equals(task)) {
          tasks =
              tasks.plus(
                  other.id(),
                  other.with(TaskState.REMOVE, other.status()).withAttachments(List.of()));
        }
      }
    }
    return new ClusterState(
        state.version(),
        state.cluster(),
        state.nodes(),
        withNetwork ? state.networks().minus(net) : state.networks(),
        state.services().minus("web"),
        tasks,
        state.endpoints(),
        withNetwork
            ? state.nodeAddresses().minus(NodeAddress.key(net, "n1"))
            : state.nodeAddresses(),
        state.allocation(),
        PayloadStore.EMPTY);
  }

  private String task(String node, String service, String address, String... command) {
    Services.TaskSpec spec = LeaderState.spec("process", command);
    Services.ContainerSpec container = spec.containerSpec().withStopGracePeriod(GRACE.toNanos());
    String id =
        cluster.task(
            node,
            service,
            TaskState.RUNNING,
            new Services.TaskSpec(container, null, null, null, null, null, null, spec.runtime()),
            List.of(LeaderState.attachment(net, address)));
    await()
        .atMost(Duration.ofSeconds(60))
        .until(
            () ->
                Objects.requireNonNull(cluster.taskRecord(id)).status().state()
                    == TaskState.RUNNING);
    return id;
  }

  /** Connects as soon as the server listens. */
  private static Socket connect() {
    return await()
        .atMost(Duration.ofSeconds(60))
        .ignoreExceptions()
        .until(
            () -> {
              Socket socket = new Socket();
              socket.setSoTimeout(60_000);
              socket.connect(new InetSocketAddress("10.0.1.2", 80), 30_000);
              return socket;
            },
            Socket::isConnected);
  }

  private static void say(Socket session, String line) throws Exception {
    session.getOutputStream().write((line + "\n").getBytes(StandardCharsets.UTF_8));
  }

  private static String ip(ReconcileNode node) throws Exception {
    return ScratchNamespaces.in(node.nodeNetns(), "/usr/sbin/ip", "link", "show").out();
  }
}
