package io.meshd.daemon.cluster.control;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.cluster.certs.KeyRotator;
import io.meshd.daemon.cluster.control.NodeLiveness.GossipStatus;
import io.meshd.daemon.cluster.watch.StateCache;
import io.meshd.daemon.cluster.watch.StateWatch;
import io.meshd.daemon.cluster.watch.WatchLine;
import io.meshd.daemon.cluster.watch.WatchTargets;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.History;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.daemon.state.format.Command;
import java.io.BufferedInputStream;
import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketException;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
final class ControlTest extends ManagerAndNodes {
  @Test
  void distinguishesStoppedManagerFromSilentOne() throws Exception {
    NodeIdentity node = manager.join("w1");
    try (ServerSocket silent = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      // With the ordinary limit, at which the silent one counts as failed.
      ClusterClient client = closing(ClusterClient.ofManagers(new NodeCredentials(node)));
      String address = "127.0.0.1:" + silent.getLocalPort();
      StateWatch watchOfSilent = watchAt(address, client, cache("silent", node));
      StateWatch watchOfStopped = watchAt("127.0.0.1:1", client, cache("nobody", node));
      await().atMost(LIMIT).until(() -> watchOfStopped.failedRounds() >= 2);
      assertTrue(watchOfStopped.connectionsRefused());
      await().atMost(LIMIT).until(() -> watchOfSilent.failedRounds() >= 1);
      assertFalse(watchOfSilent.connectionsRefused());
    }
  }

  private StateWatch watchAt(String manager, ClusterClient client, StateCache cache) {
    ManagerAddresses managers = new ManagerAddresses(List.of(manager), list -> {});
    StateWatch watch = closing(new StateWatch(managers, client, cache));
    watch.start();
    return watch;
  }

  @Test
  void watchLeavesManagerThatFallsSilent() throws Exception {
    NodeIdentity node = manager.join("w1");
    FaultyRelay relay = closing(new FaultyRelay(manager.identity.controlAddress()));
    StateWatch watch = watchAt(relay.address(), client(node), cache("frozen", node));
    await().atMost(LIMIT).until(watch::connected);
    relay.freeze();
    addNetwork(manager, "net1");
    // It comes by a new connection, to the address that the watch has learned from the state.
    await().atMost(LIMIT).until(() -> hasNetwork(watch.state(), "net1"));
  }

  @Test
  void watchDeliversChangesInOrderAcrossManagerRestart() throws Exception {
    NodeIdentity node = manager.join("w1");
    StateWatch watch = watch(node, "cache");
    List<Long> versions = Collections.synchronizedList(new ArrayList<>());
    watch.subscribe(state -> versions.add(state.version()));
    watch.start();
    await().atMost(LIMIT).until(watch::connected);
    addNetwork(manager, "net1");
    await().atMost(LIMIT).until(() -> hasNetwork(watch.state(), "net1"));

    restartManager();
    addNetwork(manager, "net2");
    await().atMost(LIMIT).until(() -> hasNetwork(watch.state(), "net2"));
    for (int i = 0; i < 50; i++) {
      addNetwork(manager, "burst" + i);
    }
    await().atMost(LIMIT).until(() -> hasNetwork(watch.state(), "burst49"));
    await()
        .atMost(LIMIT)
        .untilAsserted(
            () -> assertEquals(manager.state().redacted().networks(), watch.state().networks()));
    synchronized (versions) {
      assertEquals(versions.stream().sorted().distinct().toList(), versions);
    }
    assertEquals("", cluster(watch.state()));
  }

  private static String cluster(ClusterState state) {
    return state.cluster() == null ? "none" : state.cluster().workerToken();
  }

  @Test
  void restartedNodeLoadsStateWithoutManager() throws Exception {
    NodeIdentity node = manager.join("w1");
    StateWatch first = watch(node, "cache");
    first.start();
    addNetwork(manager, "net1");
    await().atMost(LIMIT).until(() -> hasNetwork(first.state(), "net1"));
    first.close();
    manager.close();

    StateWatch second = watch(node, "cache");
    List<ClusterState> seen = new ArrayList<>();
    second.subscribe(seen::add);
    assertTrue(hasNetwork(seen.getFirst(), "net1"));
    second.start();
    assertFalse(second.connected());

    manager = TestManager.reopen(folder.resolve("manager"));
    addNetwork(manager, "net2");
    await().atMost(LIMIT).until(() -> hasNetwork(second.state(), "net2"));
  }

  /** This happens when the manager's virtual machine returns to a snapshot. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void nodeFollowsManagerThatWasSetBack(boolean nodeRestarts) throws Exception {
    NodeIdentity node = manager.join("w1");
    manager.close();
    Path snapshot = folder.resolve("snapshot");
    copy(folder.resolve("manager"), snapshot);
    manager = TestManager.reopen(folder.resolve("manager"));
    StateWatch before = watch(node, "cache");
    before.start();
    for (int i = 0; i < 20; i++) {
      addNetwork(manager, "lost" + i);
    }
    await().atMost(LIMIT).until(() -> hasNetwork(before.state(), "lost19"));
    long seen = before.state().version();
    if (nodeRestarts) {
      before.close();
    }
    manager.close();

    manager = TestManager.reopen(snapshot);
    StateWatch after = nodeRestarts ? watch(node, "cache") : before;
    if (nodeRestarts) {
      after.start();
    }
    await().atMost(LIMIT).until(() -> after.state().version() > seen);
    assertFalse(hasNetwork(after.state(), "lost19"));
  }

  @Test
  void nodeFollowsManagerThatReturnsToSameSnapshotTwice() throws Exception {
    NodeIdentity node = manager.join("w1");
    manager.close();
    Path snapshot = folder.resolve("snapshot");
    copy(folder.resolve("manager"), snapshot);
    manager = TestManager.reopen(folder.resolve("manager"));
    StateWatch watch = watch(node, "cache");
    watch.start();
    for (String time : List.of("first", "second")) {
      for (int i = 0; i < 20; i++) {
        addNetwork(manager, time + i);
      }
      await().atMost(LIMIT).until(() -> hasNetwork(watch.state(), time + "19"));
      long seen = watch.state().version();
      manager.close();
      copy(snapshot, folder.resolve(time));
      manager = TestManager.reopen(folder.resolve(time));
      await().atMost(LIMIT).until(() -> watch.state().version() > seen);
    }
  }

  @Test
  void nodeGetsNoDeltaFromManagerThatHasReusedItsVersion() throws Exception {
    NodeIdentity node = manager.join("w1");
    ClusterState base = manager.state();
    addNetwork(manager, "later");

    String target = AgentMessages.WATCH + "?since=" + base.version() + "&check=0";
    try (var lines = new BufferedInputStream(call(client(node), "GET", target).body())) {
      assertInstanceOf(WatchLine.Full.class, WatchLine.read(lines));
    }
  }

  @Test
  void claimedVersionsCauseOneBoundedSkipAndNoneIfImplausible() throws Exception {
    ClusterClient client = client(manager.join("w1"));

    for (long implausible : List.of(Long.MAX_VALUE, Long.MIN_VALUE, 100 * History.GAP)) {
      call(client, "GET", AgentMessages.WATCH + "?since=" + implausible).body().close();
    }
    assertTrue(manager.state().version() < History.GAP);

    for (long claim : List.of(History.GAP, 5 * History.GAP, 9 * History.GAP)) {
      call(client, "GET", AgentMessages.WATCH + "?since=" + claim).body().close();
    }
    assertEquals(2, manager.state().version() / History.GAP);
    assertEquals(1, History.of(manager.state()).terms().size());
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> all = Files.walk(from)) {
      for (Path each : all.toList()) {
        Files.copy(each, to.resolve(from.relativize(each)));
      }
    }
  }

  @Test
  void silentNodeIsDownUntilItCallsAgain() throws Exception {
    NodeIdentity node = manager.join("w1");
    Heartbeat heartbeat = closing(new Heartbeat(reports(node), () -> ""));
    heartbeat.start();
    await().atMost(LIMIT).until(() -> statusOf(node.nodeId()) == NodeState.READY);
    await().atMost(LIMIT).until(() -> statusOf(manager.identity.nodeId()) == NodeState.READY);
    await()
        .during(TestManager.GRACE.multipliedBy(2))
        .atMost(LIMIT)
        .until(() -> statusOf(node.nodeId()) == NodeState.READY);
    heartbeat.close();
    await()
        .atMost(LIMIT)
        .untilAsserted(
            () -> {
              NodeRecord down = manager.state().nodes().get(node.nodeId());
              assertNotNull(down);
              assertEquals(NodeState.DOWN, down.status());
              assertEquals("heartbeat failure", down.statusMessage());
            });
    assertEquals(NodeState.READY, statusOf(manager.identity.nodeId()));
    closing(new Heartbeat(reports(node), () -> "")).start();
    await().atMost(LIMIT).until(() -> statusOf(node.nodeId()) == NodeState.READY);
  }

  @Test
  void firstLineOfWatchHasNewestState() throws Exception {
    NodeIdentity node = manager.join("w1");
    ClusterState base = manager.state().redacted();
    addNetwork(manager, "later");
    long newest = manager.state().version();
    HttpResponse<InputStream> answer = call(client(node), "GET", WatchTargets.after(base));
    try (BufferedInputStream lines = new BufferedInputStream(answer.body())) {
      WatchLine.Delta first = assertInstanceOf(WatchLine.Delta.class, WatchLine.read(lines));
      assertTrue(first.delta().applyTo(base).version() >= newest);
    }
  }

  @Test
  void leavingNodeIsDownAtOnce() throws Exception {
    NodeIdentity node = manager.join("w1");
    RemoteReports reports = reports(node);
    closing(new Heartbeat(reports, () -> "")).start(); // so that silence does not take it down
    await().atMost(LIMIT).until(() -> statusOf(node.nodeId()) == NodeState.READY);
    reports.leave();
    await().atMost(LIMIT).until(() -> statusOf(node.nodeId()) == NodeState.DOWN);
  }

  @Test
  void leavingNodeWaitsForNewLeader() throws Exception {
    NodeIdentity node = manager.join("w1");
    RemoteReports reports = reports(node);
    reports.send(List.of());
    manager.stepDown();
    CompletableFuture.delayedExecutor(200, TimeUnit.MILLISECONDS).execute(manager::leadAgain);
    reports.leave();
    await().atMost(LIMIT).until(() -> statusOf(node.nodeId()) == NodeState.DOWN);
  }

  @Test
  void stoppedDaemonIsDisconnectedThenDownUntilItWatchesAgain() throws Exception {
    NodeIdentity node = manager.join("w1");
    RemoteReports reports = reports(node);
    reports.send(List.of());
    await().atMost(LIMIT).until(() -> statusOf(node.nodeId()) == NodeState.READY);
    // Announced again where a busy leader has not looked at the node within the grace period.
    await()
        .atMost(LIMIT)
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(
            () -> {
              reports.pause(false);
              return manager.hasBeen(node.nodeId(), NodeState.DISCONNECTED);
            });
    reports.send(List.of()); // a late report does not end the pause
    await().atMost(LIMIT).until(() -> statusOf(node.nodeId()) == NodeState.DOWN);
    watch(node, "cache").start();
    await().atMost(LIMIT).until(() -> statusOf(node.nodeId()) == NodeState.READY);
  }

  @Test
  void restartedManagerKeepsNodeStatusDuringGrace() throws Exception {
    // A node that has yet to start stays READY in gossip until the manager is restarted.
    manager.liveness.useGossip(_ -> GossipStatus.ALIVE);
    NodeIdentity node = manager.join("w1");
    await().atMost(LIMIT).until(() -> statusOf(node.nodeId()) == NodeState.READY);
    manager.close();
    long begin = System.nanoTime();
    manager = TestManager.reopen(folder.resolve("manager"));
    assertTrue(manager.hasBeen(node.nodeId(), NodeState.READY));
    await().atMost(LIMIT).until(() -> isLost(node.nodeId()));
    assertTrue(System.nanoTime() - begin >= TestManager.GRACE.toNanos());
  }

  @Test
  void removedNodeDoesNotGetNewKeys() throws Exception {
    NodeIdentity node = manager.join("w1");
    try (InputStream body = call(client(node), "GET", AgentMessages.WATCH).body()) {
      BufferedReader lines =
          new BufferedReader(new InputStreamReader(body, StandardCharsets.UTF_8));
      assertTrue(String.valueOf(lines.readLine()).contains("gossipKeys"));
      // The stream pauses after each change, so that it sends the next two in one delta.
      manager.must(new Command.RequestKeyRotation("2026-01-01T00:00:00Z"));
      assertNotNull(lines.readLine());
      manager.must(new Command.RemoveNode("2026-01-01T00:00:00Z", node.nodeId(), true));
      String key = KeyRotator.newKey();
      long version = Objects.requireNonNull(manager.state().cluster()).keysVersion();
      manager.must(new Command.AdvanceKeyRotation("2026-01-01T00:00:00Z", version, key, key));
      String rest = readUntilClosed(lines);
      assertFalse(rest.contains(key), rest);
      assertEquals(403, call(client(node), "GET", AgentMessages.WATCH).statusCode());
      // The search works: a member gets the key in this form.
      try (InputStream member =
          call(client(manager.join("w2")), "GET", AgentMessages.WATCH).body()) {
        String state =
            new BufferedReader(new InputStreamReader(member, StandardCharsets.UTF_8)).readLine();
        assertTrue(String.valueOf(state).contains(key), state);
      }
    }
  }

  /** Returns all that arrives, an incomplete last line too, until the manager closes the stream. */
  private static String readUntilClosed(BufferedReader stream) throws IOException {
    StringBuilder text = new StringBuilder();
    try {
      for (int next = stream.read(); next >= 0; next = stream.read()) {
        text.append((char) next);
      }
    } catch (IOException e) {
      Throwable cause = e;
      while (cause.getCause() != null) {
        cause = cause.getCause();
      }
      // The manager may close or reset the connection before the response's last chunk.
      if (!(cause instanceof EOFException || cause instanceof SocketException)) {
        throw e;
      }
    }
    return text.toString();
  }

  @Test
  void nodeClientReadsStreamAndChecksNodeId() throws Exception {
    manager
        .server
        .routes()
        .add(
            Routes.Access.NODES,
            "GET",
            "/logs",
            exchange -> {
              try (var out = exchange.stream(200, "text/plain")) {
                out.write("line\n".getBytes(StandardCharsets.UTF_8));
              }
            });
    NodeIdentity node = manager.join("w1");
    NodeClient client = new NodeClient(closing(PatientClients.ofNodes(new NodeCredentials(node))));
    String address = manager.identity.controlAddress();
    try (InputStream body = client.open(manager.identity.nodeId(), "m1", address, "/logs", LIMIT)) {
      assertEquals("line\n", new String(body.readAllBytes(), StandardCharsets.UTF_8));
    }
    IOException wrong =
        assertThrows(
            IOException.class, () -> client.open(node.nodeId(), "w1", address, "/logs", LIMIT));
    assertEquals(
        "expected node w1 (%s) at %s, but found node %s"
            .formatted(node.nodeId(), address, manager.identity.nodeId()),
        wrong.getMessage());
  }
}
