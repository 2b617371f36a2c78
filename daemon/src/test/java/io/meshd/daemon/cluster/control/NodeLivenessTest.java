package io.meshd.daemon.cluster.control;

import static java.util.Objects.requireNonNull;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.meshd.daemon.cluster.control.NodeLiveness.GossipStatus;
import io.meshd.daemon.host.disk.DiskProbe;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.state.NodeRecord.NodeState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The node's status on the leader, from real calls; {@link LivenessRuleTest} has the rule. */
@Timeout(300)
@Tag("slow")
final class NodeLivenessTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  @TempDir Path folder;
  private TestManager manager;
  private ClusterClient client;
  private NodeIdentity node;
  private RemoteReports remote;
  private volatile GossipStatus gossip = GossipStatus.UNKNOWN;

  @SuppressWarnings("NullAway.Init") // set before each test
  NodeLivenessTest() {}

  @BeforeEach
  void start() throws Exception {
    manager = TestManager.create(folder);
    manager.liveness.useGossip(id -> gossip);
    node = manager.join("w1");
    client = PatientClients.ofManagers(new NodeCredentials(node));
    remote =
        PatientClients.reports(
            new ManagerAddresses(List.of(manager.identity.controlAddress()), list -> {}), client);
  }

  @AfterEach
  void stop() throws Exception {
    client.close();
    manager.close();
  }

  private NodeState state() {
    return requireNonNull(manager.state().nodes().get(node.nodeId())).status();
  }

  private void awaitStatus(NodeState state) {
    await().atMost(LIMIT).until(() -> state() == state);
  }

  /** Waits until the node has had this status, which may be over when the test looks. */
  private void awaitPassing(NodeState state) {
    await().atMost(LIMIT).until(() -> manager.hasBeen(node.nodeId(), state));
  }

  private void assertKeepsStatus(NodeState state) {
    await().during(TestManager.GRACE.multipliedBy(2)).atMost(LIMIT).until(() -> state() == state);
  }

  @Test
  void nodeThatGossipsWithoutCallsIsDown() throws Exception {
    gossip = GossipStatus.ALIVE;
    remote.send(List.of());
    awaitPassing(NodeState.READY);
    awaitStatus(NodeState.DOWN);
  }

  @Test
  void followerKeepsHeartbeatOfWorkerForTheLeader() {
    manager.stepDown();
    assertThrows(IOException.class, () -> remote.send(List.of()));
    assertEquals(List.of(node.nodeId()), manager.liveness.takeRelayed().workers());
    assertEquals(List.of(), manager.liveness.takeRelayed().workers());
  }

  @Test
  void followerKeepsHeartbeatOfManagerAsImpairment() {
    manager.stepDown();
    try (ClusterClient own = PatientClients.ofManagers(manager.credentials)) {
      RemoteReports reports =
          PatientClients.reports(
              new ManagerAddresses(List.of(manager.identity.controlAddress()), _ -> {}), own);
      assertThrows(IOException.class, () -> reports.heartbeat("", NodeLiveness.Relayed.NONE));
    }
    String reason = "the manager cannot reach the leader's control port (TCP 2377)";
    assertEquals(
        new NodeLiveness.Relayed(List.of(), Map.of(manager.identity.nodeId(), reason)),
        manager.liveness.takeRelayed());
  }

  @Test
  void relayedHeartbeatsKeepWorkerReady() throws Exception {
    remote.send(List.of());
    awaitStatus(NodeState.DOWN);
    try (ClusterClient own = PatientClients.ofManagers(manager.credentials);
        Heartbeat follower =
            new Heartbeat(
                PatientClients.reports(
                    new ManagerAddresses(List.of(manager.identity.controlAddress()), _ -> {}), own),
                () -> "",
                () -> false,
                () -> new NodeLiveness.Relayed(List.of(node.nodeId()), Map.of()))) {
      follower.start();
      assertKeepsStatus(NodeState.READY);
    }
  }

  @Test
  void workerCannotRelayHeartbeats() throws Exception {
    remote.send(List.of());
    awaitStatus(NodeState.DOWN);
    String silent = node.nodeId();
    try (ClusterClient other = PatientClients.ofManagers(new NodeCredentials(manager.join("w2")))) {
      PatientClients.reports(
              new ManagerAddresses(List.of(manager.identity.controlAddress()), _ -> {}), other)
          .heartbeat("", new NodeLiveness.Relayed(List.of(silent), Map.of(silent, "disk full")));
    }
    assertKeepsStatus(NodeState.DOWN);
  }

  @Test
  void successorsHeartbeatEndsPause() throws Exception {
    gossip = GossipStatus.ALIVE;
    // Both again where a busy machine needs longer for them.
    long paused;
    do {
      paused = System.nanoTime();
      remote.pause(true);
      remote.send(List.of()); // a late call of the stopping daemon
    } while (System.nanoTime() - paused >= LivenessRule.MIN_PAUSE.toNanos());
    awaitStatus(NodeState.DISCONNECTED);
    assertKeepsStatus(NodeState.DISCONNECTED);
    try (Heartbeat heartbeat = new Heartbeat(remote, () -> "")) {
      heartbeat.start();
      awaitStatus(NodeState.READY);
    }
  }

  @Test
  void nodeIsImpairedWhileItCannotWrite() throws Exception {
    gossip = GossipStatus.ALIVE;
    Path missing = folder.resolve("missing");
    try (Heartbeat heartbeat = new Heartbeat(remote, () -> DiskProbe.tryWrite(missing))) {
      heartbeat.start();
      await()
          .atMost(LIMIT)
          .until(() -> requireNonNull(manager.state().nodes().get(node.nodeId())).impaired());
      Files.createDirectory(missing);
      awaitStatus(NodeState.READY);
    }
  }
}
