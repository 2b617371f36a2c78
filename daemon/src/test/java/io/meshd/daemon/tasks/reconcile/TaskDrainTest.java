package io.meshd.daemon.tasks.reconcile;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.api.settings.DrainTimeout;
import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.host.linux.ScratchNamespaces;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.tasks.runtime.TaskStatus.Phase;
import io.meshd.dataplane.sys.Netns;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** How a replaced task treats its open connections; only the leader is simulated. */
@Timeout(300)
@Tag("root")
class TaskDrainTest {
  private static final Duration GRACE = Duration.ofHours(1);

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
    cluster.service("web");
    cluster.label("web", Map.of(DrainTimeout.KEY, "1h"));
    n1 = new ReconcileNode(cluster, scratch.folder(), h1, "n1", "10.99.0.1");
    n2 = new ReconcileNode(cluster, scratch.folder(), h2, "n2", "10.99.0.2");
    n1.start();
    n2.start();
  }

  @AfterEach
  void tearDown() throws Exception {
    ErrorList problems = new ErrorList();
    problems.attempt(() -> Files.createFile(scratch.folder().resolve("end")));
    problems.attempt(n1::close);
    problems.attempt(n2::close);
    problems.attempt(scratch::close);
    problems.throwIfAny();
  }

  @Test
  void onlyTaskIsSignalledImmediatelyAndKeepsConnectionsAcrossRestart() throws Exception {
    String only = slowTask();
    String client = task("n2", "client", "10.0.1.4");
    try (ServerSocket server = Netns.call(n1.tasks().netns(only), () -> new ServerSocket(80));
        Socket open = connect(client);
        Socket accepted = server.accept()) {
      cluster.desire(only, TaskState.SHUTDOWN);
      awaitFile("signalled");
      n1.stop();
      n1.start();

      assertForwarded(open, accepted);
    }
  }

  @Test
  void shorterTimeoutSignalsDrainingTaskThoughItHasConnection() throws Exception {
    String old = slowTask();
    String next = task("n2", "web", "10.0.1.4");
    try (ServerSocket server = Netns.call(n1.tasks().netns(old), () -> new ServerSocket(80));
        Socket open = connect(next);
        Socket accepted = server.accept()) {
      cluster.desire(old, TaskState.SHUTDOWN);
      await().atMost(Duration.ofMinutes(1)).until(() -> n1.tasks().isDraining(old));
      assertFalse(Files.exists(scratch.folder().resolve("signalled")));
      cluster.label("web", Map.of(DrainTimeout.KEY, "100ms"));
      awaitFile("signalled");

      assertForwarded(open, accepted);
    }
  }

  @Test
  void replacedTaskKeepsConnectionsEvenIfSuccessorEnds() throws Exception {
    String old = task("n1", "web", "10.0.1.3");
    String next = task("n2", "web", "10.0.1.4");
    String client = task("n2", "client", "10.0.1.5");
    try (ServerSocket server = Netns.call(n1.tasks().netns(old), () -> new ServerSocket(80));
        Socket open = connect(client);
        Socket accepted = server.accept()) {
      cluster.desire(old, TaskState.SHUTDOWN);
      await().atMost(Duration.ofMinutes(1)).until(() -> n1.tasks().isDraining(old));
      cluster.desire(next, TaskState.SHUTDOWN);
      n1.stop();
      n1.start();
      assertForwarded(open, accepted);
      assertEquals(Phase.RUNNING, Objects.requireNonNull(n1.tasks().status(old)).phase());
    }
    awaitState(old, TaskState.SHUTDOWN);
  }

  private Socket connect(String from) throws Exception {
    return Netns.call(
        n2.tasks().netns(from),
        () -> {
          Socket socket = new Socket();
          socket.connect(new InetSocketAddress("10.0.1.3", 80), 60_000);
          return socket;
        });
  }

  private static void assertForwarded(Socket client, Socket server) throws Exception {
    server.setSoTimeout(60_000);
    client.getOutputStream().write('?');
    assertEquals('?', server.getInputStream().read());
  }

  /** A task of web on n1 that notes its stop signal, and exits only at the end of the test. */
  private String slowTask() {
    String script =
        "cd %s; trap ': >signalled' TERM; : >up; until [ -e end ]; do sleep 0.1; done"
            .formatted(scratch.folder());
    String id = task("n1", "web", "10.0.1.3", LeaderState.spec("process", "sh", "-c", script));
    awaitFile("up");
    return id;
  }

  private void awaitFile(String name) {
    await().atMost(Duration.ofMinutes(1)).until(() -> Files.exists(scratch.folder().resolve(name)));
  }

  private String task(String node, String service, String address) {
    return task(node, service, address, LeaderState.spec("process", "sleep", "1000"));
  }

  /** A running task with a grace period of one hour. */
  private String task(String node, String service, String address, Services.TaskSpec spec) {
    Services.ContainerSpec container = spec.containerSpec().withStopGracePeriod(GRACE.toNanos());
    String id =
        cluster.task(
            node,
            service,
            TaskState.RUNNING,
            new Services.TaskSpec(container, null, null, null, null, null, null, spec.runtime()),
            List.of(LeaderState.attachment(net, address)));
    awaitState(id, TaskState.RUNNING);
    return id;
  }

  private void awaitState(String task, TaskState state) {
    await()
        .atMost(Duration.ofMinutes(1))
        .until(
            () -> {
              TaskRecord record = cluster.taskRecord(task);
              return record != null && record.status().state() == state;
            });
  }
}
