package io.meshd.daemon.tasks.reconcile;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.host.link.BridgePort;
import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.host.linux.ScratchNamespaces;
import io.meshd.daemon.network.forwarding.OverlayNetwork;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.tasks.runtime.TaskLogs;
import io.meshd.daemon.tasks.runtime.TaskStatus;
import io.meshd.dataplane.sys.Netns;
import java.io.RandomAccessFile;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Two nodes with real parts; only the leader is simulated. */
@Timeout(300)
@Tag("root")
class ReconcilerTest {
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
    problems.attempt(n1::close);
    problems.attempt(n2::close);
    problems.attempt(scratch::close);
    problems.throwIfAny();
  }

  @Test
  void firstPacketReachesTaskOnAnotherNode() {
    running(task("n2", "10.0.1.3", "sleep", "1000"));
    String ping = task("n1", "10.0.1.4", "ping", "-c", "1", "-W", "60", "10.0.1.3");
    awaitState(ping, TaskState.COMPLETE);
    String gateway = task("n1", "10.0.1.5", "ping", "-c", "1", "-W", "60", "10.0.1.1");
    awaitState(gateway, TaskState.COMPLETE);
  }

  @Test
  void taskHasSameInterfacesAsInSwarm() throws Exception {
    String task = task("n1", "10.0.1.3", "sleep", "1000");
    running(task);
    String view = ip(n1.tasks().netns(task), "address");
    assertTrue(view.contains("inet 10.0.1.3/24 brd 10.0.1.255 scope global eth0"), view);
    assertTrue(view.contains("02:42:0a:00:01:03"), view);
    assertTrue(view.contains("inet 172.18.0.2/16 brd 172.18.255.255 scope global eth1"), view);
    assertTrue(view.contains("mtu 1450") && view.contains("mtu 1500"), view);
    String node = ip(n1.nodeNetns(), "address");
    assertTrue(node.contains("inet 10.0.1.1/24"), node);
    assertTrue(node.contains("02:42:0a:00:01:01"), node);
  }

  @Test
  void everyNodeAnswersPublishedPort() throws Exception {
    Path pages = Files.createDirectories(scratch.folder().resolve("pages"));
    Files.writeString(pages.resolve("index.html"), "it works\n");
    cluster.nodeAddress("n1", net, "10.0.1.2");
    cluster.nodeAddress("n2", net, "10.0.1.3");
    cluster.service("web", LeaderState.port("tcp", 80, 8080, "ingress"));
    String web =
        task("n2", "10.0.1.4", "busybox", "httpd", "-f", "-p", "80", "-h", pages.toString());
    running(web);
    for (Path host : List.of(n1.host, n2.host)) {
      await().atMost(Duration.ofSeconds(60)).until(() -> "it works\n".equals(get(host, 8080)));
    }
    String node = ip(n1.nodeNetns(), "address");
    assertTrue(node.contains("inet 10.0.1.2/32"), node);
  }

  @Test
  void portsAndAllowListsFollowWhileWriteToDiskHangs() throws Exception {
    Path pages = Files.createDirectories(scratch.folder().resolve("pages"));
    Files.writeString(pages.resolve("index.html"), "it works");
    running(cluster.task("n1", "first", List.of(), "sleep", "1000"));
    await().until(() -> n1.reconciler().status().version() == cluster.state().version());
    // Opening a FIFO for writing blocks until it has a reader.
    Path fifo = scratch.folder().resolve("n1-data/seen-version.new");
    assertEquals(0, ScratchNamespaces.in(n1.host, "/usr/bin/mkfifo", fifo.toString()).exit());
    String waiting = cluster.task("n1", "second", List.of(), "sleep", "1000");
    try {
      cluster.nodeAddress("n1", net, "10.0.1.2");
      cluster.service("web", LeaderState.port("tcp", 80, 8080, "ingress"));
      running(task("n2", "10.0.1.4", "busybox", "httpd", "-f", "-h", pages.toString()));
      await().until(() -> get(n1.host, 8080).equals("it works"));

      cluster.service(
          "web",
          new Services.PortConfig(
              null, "tcp", 80, 8080, "ingress", null, null, List.of("192.0.2.1"), null));
      String url = "http://10.99.0.1:8080/";
      await()
          .until(
              () ->
                  ScratchNamespaces.in(
                              n2.host, "/usr/bin/curl", "-s", "--noproxy", "*", "-m", "1", url)
                          .exit()
                      != 0);
      assertNull(n1.tasks().status(waiting));
    } finally {
      // The writer opens the file twice, so the reader must stay until the file is renamed.
      try (var _ = new RandomAccessFile(fifo.toFile(), "rw")) {
        await().atMost(Duration.ofSeconds(60)).until(() -> Files.notExists(fifo));
      }
    }
    running(waiting);
  }

  @Test
  void endedTaskIsReportedAndItsDevicesAreRemoved() {
    String task = task("n1", "10.0.1.3", "sh", "-c", "exit 3");
    TaskRecord record = awaitState(task, TaskState.FAILED);
    assertEquals("task: non-zero exit (3)", record.status().err());
    assertEquals(3, record.status().exitCode());
    awaitGone(n1, task);
    assertNotNull(n1.tasks().status(task));
    cluster.removeTask(task);
    await().atMost(Duration.ofSeconds(60)).until(() -> n1.tasks().status(task) == null);
    // A node leaves a network with its last task there.
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> !ip(n1.nodeNetns(), "link").contains(OverlayNetwork.NODE_DEVICE_PREFIX));
  }

  @Test
  void taskRestartsInPlaceWithoutLeader() throws Exception {
    String task = task("n1", "10.0.1.3", "sh", "-c", "echo run; sleep 1000");
    int first = Objects.requireNonNull(running(task).status().pid());
    await().until(() -> output(task).equals(List.of("run")));
    cluster.leader(false);
    kill(first);
    int second = awaitOther(task, first);
    String ping = task("n2", "10.0.1.4", "ping", "-c", "1", "-W", "60", "10.0.1.3");
    await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(
            () -> {
              TaskStatus status = n2.tasks().status(ping);
              assertEquals(0, status == null ? null : status.exitCode());
            });
    await().until(() -> output(task).equals(List.of("run", "run")));

    // A restarted daemon does the same with a task that it finds ended.
    n1.stop();
    kill(second);
    n1.start();
    int third = awaitOther(task, second);
    assertEquals(first, Objects.requireNonNull(cluster.taskRecord(task)).status().pid());

    // The new leader never learns of these ends, but of the next one.
    cluster.leader(true);
    await()
        .atMost(Duration.ofSeconds(60))
        .until(
            () -> Objects.requireNonNull(cluster.taskRecord(task)).status().pid(),
            pid -> Objects.equals(pid, third));
    kill(third);
    awaitState(task, TaskState.FAILED);
    awaitGone(n1, task);
  }

  private int awaitOther(String task, int pid) {
    return Objects.requireNonNull(
        await()
            .atMost(Duration.ofSeconds(60))
            .pollInterval(Duration.ofMillis(50))
            .until(
                () -> {
                  TaskStatus status = n1.tasks().status(task);
                  return status == null ? null : status.pid();
                },
                now -> now != null && now != pid));
  }

  private List<String> output(String task) throws Exception {
    List<String> lines = new ArrayList<>();
    n1.tasks()
        .logs(
            task,
            TaskLogs.Selection.ALL,
            line -> lines.add(new String(line.text(), StandardCharsets.UTF_8)));
    return lines;
  }

  private static void kill(int pid) {
    ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly);
  }

  @Test
  void shutsDownTaskThatIsNoLongerDesired() {
    String task = task("n1", "10.0.1.3", "sleep", "1000");
    running(task);
    cluster.desire(task, TaskState.SHUTDOWN);
    awaitState(task, TaskState.SHUTDOWN);
    awaitGone(n1, task);
  }

  @Test
  void readyTaskWaitsForDesiredStateRunning() {
    String task =
        cluster.task(
            "n1",
            "web",
            TaskState.READY,
            LeaderState.spec("process", "sleep", "1000"),
            List.of(LeaderState.attachment(net, "10.0.1.3")));
    awaitState(task, TaskState.PREPARING);
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> ip(n1.tasks().netns(task), "address").contains("10.0.1.3/24"));
    cluster.desire(task, TaskState.RUNNING);
    running(task);
  }

  @Test
  void rejectsTaskWithoutRuntime() {
    String task =
        cluster.task(
            "n1", "web", TaskState.RUNNING, LeaderState.spec("unknown", "true"), List.of());
    assertEquals(
        "this node does not support the task runtime \"unknown\"",
        awaitState(task, TaskState.REJECTED).status().err());
  }

  @Test
  void connectionsSurviveDaemonRestart() throws Exception {
    String a = task("n1", "10.0.1.3", "sleep", "1000");
    String b = task("n2", "10.0.1.4", "sleep", "1000");
    int pid = Objects.requireNonNull(running(a).status().pid());
    running(b);
    try (ServerSocket server = Netns.call(n1.tasks().netns(a), () -> new ServerSocket(80));
        Socket client =
            Netns.call(
                n2.tasks().netns(b),
                () -> {
                  Socket socket = new Socket();
                  socket.connect(new InetSocketAddress("10.0.1.3", 80), 60_000);
                  return socket;
                });
        Socket accepted = server.accept()) {
      client.setSoTimeout(60_000);
      echo(client, accepted, "before");
      n1.stop();
      client.getOutputStream().write("while away\n".getBytes(StandardCharsets.UTF_8));
      n1.start();
      accepted.setSoTimeout(60_000);
      assertEquals("while away", read(accepted));
      echo(accepted, client, "after");
      String view = ip(n1.tasks().netns(a), "address");
      assertTrue(view.contains("10.0.1.3/24") && view.contains("172.18.0.2/16"), view);
      assertEquals(pid, Objects.requireNonNull(n1.tasks().status(a)).pid());
    }
  }

  @Test
  void taskReplacedDuringDowntimeIsCutOffAndStopped() throws Exception {
    String old = task("n1", "10.0.1.3", "sh", "-c", "trap '' TERM; while :; do sleep 1; done");
    int pid = Objects.requireNonNull(running(old).status().pid());
    String peer = task("n2", "10.0.1.4", "sleep", "1000");
    running(peer);
    n1.stop();
    cluster.desire(old, TaskState.SHUTDOWN);
    running(task("n2", "10.0.1.5", "sleep", "1000"));
    assertTrue(ProcessHandle.of(pid).isPresent());
    n1.start();
    // The task ignores its stop signal for the whole grace period, but has no network from the
    // start.
    assertEquals(
        1,
        ScratchNamespaces.in(n1.tasks().netns(old), "/bin/ping", "-c", "1", "-W", "1", "10.0.1.4")
            .exit());
    awaitState(old, TaskState.SHUTDOWN);
    assertFalse(ProcessHandle.of(pid).isPresent());
    awaitGone(n1, old);
  }

  @Test
  void taskRemovedDuringDowntimeIsReportedShutDown() throws Exception {
    n1.stop();
    String task = task("n1", "10.0.1.3", "sleep", "1000");
    cluster.desire(task, TaskState.REMOVE);
    n1.start();
    awaitState(task, TaskState.SHUTDOWN);
  }

  @Test
  void staleStateNeitherStartsNorStopsTasks() {
    ClusterState before = cluster.state();
    String ended = task("n1", "10.0.1.3", "true");
    ClusterState then = cluster.state();
    awaitState(ended, TaskState.COMPLETE);
    cluster.removeTask(ended);
    await().atMost(Duration.ofSeconds(60)).until(() -> n1.tasks().status(ended) == null);
    String young = task("n1", "10.0.1.4", "sleep", "1000");
    running(young);
    for (ClusterState old : List.of(before, then)) {
      n1.onState(old);
      // The forwarding devices are those of the old state, so the pass is complete.
      await()
          .atMost(Duration.ofSeconds(60))
          .until(
              () ->
                  old.version() == before.version()
                      ? !ip(n1.nodeNetns(), "link").contains(OverlayNetwork.NODE_DEVICE_PREFIX)
                      : ip(n1.nodeNetns(), "link").contains(OverlayNetwork.NODE_DEVICE_PREFIX));
    }
    assertNull(n1.tasks().status(ended));
    assertEquals(
        TaskState.RUNNING, Objects.requireNonNull(cluster.taskRecord(young)).status().state());
    n1.onState(cluster.state());
    // The node takes this state a moment later.
    String ping =
        task("n2", "10.0.1.5", "sh", "-c", "until ping -c 1 -W 1 10.0.1.4; do sleep 0.1; done");
    awaitState(ping, TaskState.COMPLETE);
  }

  @Test
  void attachesAndDetachesEndpointInForeignNamespace() throws Exception {
    Path theirs = scratch.make("theirs");
    running(task("n2", "10.0.1.3", "sleep", "1000"));
    cluster.endpoint("e1", "n1", theirs, "mesh0", LeaderState.attachment(net, "10.0.1.9"));
    awaitAnswer(theirs, "10.0.1.3");
    // A new device gets the addresses too.
    ScratchNamespaces.ip(theirs, "link delete mesh0");
    awaitAnswer(theirs, "10.0.1.3");
    String view = ip(theirs, "address");
    assertTrue(view.contains("inet 10.0.1.9/24 brd 10.0.1.255 scope global mesh0"), view);
    n1.stop();
    cluster.removeEndpoint("e1");
    assertTrue(ip(theirs, "link").contains("mesh0"));
    n1.start();
    await().atMost(Duration.ofSeconds(60)).until(() -> !ip(theirs, "link").contains("mesh0"));
  }

  @Test
  void endpointLeavesInterfaceOfItsNamespaceAlone() throws Exception {
    Path theirs = scratch.make("theirs");
    ScratchNamespaces.ip(theirs, "link add name eth0 type bridge");
    running(task("n2", "10.0.1.3", "sleep", "1000"));
    cluster.endpoint("e1", "n1", theirs, "eth0", LeaderState.attachment(net, "10.0.1.9"));
    awaitAnswer(theirs, "10.0.1.3");
    String view = ip(theirs, "address");
    assertTrue(view.contains("inet 10.0.1.9/24 brd 10.0.1.255 scope global eth1"), view);
    // Somebody takes that name too, and tries again where the node has made its interface first.
    await()
        .ignoreExceptions()
        .until(
            () -> {
              ScratchNamespaces.ip(theirs, "link delete eth1", "link add name eth1 type bridge");
              return true;
            });
    awaitAnswer(theirs, "10.0.1.3");
    assertTrue(ip(theirs, "address").contains("scope global eth2"));
    cluster.removeEndpoint("e1");
    await().atMost(Duration.ofSeconds(60)).until(() -> !ip(theirs, "link").contains("eth2"));
    String left = ip(theirs, "link");
    assertTrue(left.contains("eth0") && left.contains("eth1"), left);
  }

  @Test
  void deletedDevicesComeBackWithTheirAddresses() throws Exception {
    running(task("n2", "10.0.1.4", "sleep", "1000"));
    String task = task("n1", "10.0.1.3", "sleep", "1000");
    running(task);
    Path netns = n1.tasks().netns(task);
    ScratchNamespaces.ip(netns, "link delete eth0");
    ScratchNamespaces.ip(n1.nodeNetns(), "link delete " + OverlayNetwork.nodeDevice(net));
    awaitAnswer(netns, "10.0.1.4");
    awaitAnswer(netns, "10.0.1.1"); // the gateway, which is this node
    String node = ip(n1.nodeNetns(), "address");
    assertTrue(node.contains("inet 10.0.1.1/24"), node);
  }

  /** As systemd-networkd does with devices that one of its files matches. */
  @Test
  void vethsThatAnotherProgramChangedAreConnectedAgain() throws Exception {
    String detached = task("n1", "10.0.1.3", "sleep", "1000");
    String deleted = cluster.task("n1", "alone", List.of(), "sleep", "1000");
    running(detached);
    running(deleted);
    ScratchNamespaces.ip(
        n1.host,
        "link set dev " + BridgePort.hostDevice(detached) + " nomaster",
        "link delete " + BridgePort.hostDevice(deleted));
    awaitAnswer(n1.tasks().netns(detached), "172.18.0.1");
    awaitAnswer(n1.tasks().netns(deleted), "172.17.0.1");
  }

  @Test
  void leavingNodeRemovesEverything() throws Exception {
    String task = task("n1", "10.0.1.3", "sleep", "1000");
    int pid = Objects.requireNonNull(running(task).status().pid());
    running(cluster.task("n1", "alone", List.of(), "sleep", "1000"));
    n1.leave();
    assertFalse(ProcessHandle.of(pid).isPresent());
    assertEquals(List.of(), n1.namespaces().list());
    String links = ip(n1.host, "link");
    assertFalse(links.contains("mesh_") || links.contains("mv"), links);
    String rules = ScratchNamespaces.in(n1.host, "/usr/sbin/nft", "list", "ruleset").out();
    assertFalse(rules.matches("(?is).*mesh.*"), rules);
    n1.start(); // and can begin again
    running(task("n1", "10.0.1.7", "sleep", "1000"));
  }

  private String task(String node, String address, String... command) {
    return cluster.task(node, "web", List.of(LeaderState.attachment(net, address)), command);
  }

  private TaskRecord running(String task) {
    return awaitState(task, TaskState.RUNNING);
  }

  private TaskRecord awaitState(String task, TaskState state) {
    return Objects.requireNonNull(
        await()
            .atMost(Duration.ofSeconds(60))
            .pollInterval(Duration.ofMillis(20))
            .until(() -> cluster.taskRecord(task), t -> t != null && t.status().state() == state));
  }

  private static void awaitAnswer(Path netns, String address) {
    await()
        .atMost(Duration.ofSeconds(60))
        .until(
            () ->
                ScratchNamespaces.in(netns, "/bin/ping", "-c", "1", "-W", "1", address).exit()
                    == 0);
  }

  private static void awaitGone(ReconcileNode node, String task) {
    await()
        .atMost(Duration.ofSeconds(60))
        .until(
            () ->
                !Files.exists(node.netnsBase.resolve(task))
                    && !ip(node.host, "link").contains("mv" + task.substring(0, 12)));
  }

  private static void echo(Socket from, Socket to, String text) throws Exception {
    from.getOutputStream().write((text + "\n").getBytes(StandardCharsets.UTF_8));
    assertEquals(text, read(to));
  }

  private static String read(Socket socket) throws Exception {
    StringBuilder line = new StringBuilder();
    for (int c = socket.getInputStream().read(); c != '\n'; c = socket.getInputStream().read()) {
      line.append((char) c);
    }
    return line.toString();
  }

  private static String get(Path netns, int port) throws Exception {
    String url = "http://127.0.0.1:" + port + "/index.html";
    return ScratchNamespaces.in(netns, "/usr/bin/curl", "-s", "--noproxy", "*", "-m", "20", url)
        .out();
  }

  private static String ip(Path netns, String what) throws Exception {
    return ScratchNamespaces.in(netns, "/usr/sbin/ip", what, "show").out();
  }
}
