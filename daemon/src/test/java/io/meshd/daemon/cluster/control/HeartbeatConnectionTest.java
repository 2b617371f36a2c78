package io.meshd.daemon.cluster.control;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.cluster.control.NodeLiveness.GossipStatus;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.PatientLimits;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.security.TlsContexts;
import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A node's beats on a connection of their own, and what ends it. */
@Tag("slow")
final class HeartbeatConnectionTest extends ManagerAndNodes {
  private NodeIdentity node;
  private HeartbeatConnection line;

  @SuppressWarnings("NullAway.Init") // set before each test
  HeartbeatConnectionTest() {}

  @BeforeEach
  void open() throws Exception {
    manager.liveness.useGossip(_ -> GossipStatus.SUSPECT);
    node = manager.join("w1");
    line = closing(Objects.requireNonNull(reports(managers()).openBeatLine()));
  }

  private RemoteReports reports(ManagerAddresses managers) {
    return PatientClients.reports(managers, client(node));
  }

  @Test
  void suspectedNodeIsReadyWhileItBeats() {
    await().atMost(LIMIT).until(() -> isLost(node.nodeId()));
    long end = System.nanoTime() + TestManager.GRACE.multipliedBy(2).toNanos();
    await()
        .atMost(LIMIT)
        .until(
            () -> {
              line.beat();
              return System.nanoTime() > end && statusOf(node.nodeId()) == NodeState.READY;
            });
    await().atMost(LIMIT).until(() -> statusOf(node.nodeId()) == NodeState.DOWN);
  }

  @Test
  void answerPutsLeaderBeforeOtherManagers() throws Exception {
    String leader = manager.identity.controlAddress();
    ManagerAddresses managers = new ManagerAddresses(List.of(leader, "127.0.0.1:1"), _ -> {});
    HeartbeatConnection own = closing(Objects.requireNonNull(reports(managers).openBeatLine()));
    own.beat();
    managers.prefer("127.0.0.1:1");
    own.beat();
    assertEquals(leader, managers.list().getFirst());
  }

  @Test
  void managerThatFallsSilentEndsItAndIsTriedLast() throws Exception {
    FaultyRelay relay = closing(new FaultyRelay(manager.identity.controlAddress()));
    ManagerAddresses managers =
        new ManagerAddresses(List.of(relay.address(), "127.0.0.1:1"), _ -> {});
    RemoteReports ordinary = new RemoteReports(managers, client(node));
    // Opened again where a busy machine exceeds the limit before the manager falls silent.
    line =
        await()
            .atMost(LIMIT)
            .ignoreExceptionsInstanceOf(IOException.class)
            .until(
                () -> {
                  managers.prefer(relay.address());
                  return answeredLine(ordinary);
                },
                Objects::nonNull);
    relay.freeze();
    assertEnds();
    assertEquals(List.of("127.0.0.1:1", relay.address()), managers.list());
  }

  private HeartbeatConnection answeredLine(RemoteReports reports) throws IOException {
    HeartbeatConnection opened = closing(Objects.requireNonNull(reports.openBeatLine()));
    opened.beat();
    opened.beat();
    return opened;
  }

  @Test
  void managerThatLeadsNoMoreEndsIt() throws Exception {
    line.beat();
    line.beat();
    manager.stepDown();
    assertEnds();
  }

  @Test
  void removedNodeIsNotHeard() throws Exception {
    line.beat();
    manager.must(new Command.RemoveNode("2026-01-01T00:00:00Z", node.nodeId(), true));
    assertEnds();
  }

  /** The beat on its way may still be answered; the one after it is not. */
  private void assertEnds() {
    assertThrows(
        IOException.class,
        () -> {
          for (int i = 0; i < 3; i++) {
            line.beat();
          }
        });
  }

  /** The node's end of the connection closes only with the manager's, which waits for a request. */
  @Test
  void serverWithoutTheProtocolGivesNone() throws Exception {
    try (ApiServer older =
        new ApiServer(new ApiServer.Settings(Map.of(), "1.24", "1.47", Duration.ofSeconds(10)))) {
      InetSocketAddress address =
          older.openTls(
              new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
              TlsContexts.server(manager.credentials, List.of("meshd-raft/1")),
              new NodeAuthorizer(manager::state, () -> true),
              Map.of(),
              PatientLimits.VALUES);
      String known = "127.0.0.1:" + address.getPort();
      assertNull(reports(new ManagerAddresses(List.of(known), _ -> {})).openBeatLine());
    }
  }

  @Test
  void heartbeatMovesToRestartedManager() throws Exception {
    closing(new Heartbeat(reports(managers()), () -> "")).start();
    // Gossip keeps the node READY until the restart, also when a beat is late.
    manager.liveness.useGossip(_ -> GossipStatus.ALIVE);
    await().atMost(LIMIT).until(() -> statusOf(node.nodeId()) == NodeState.READY);
    restartManager();
    manager.liveness.useGossip(_ -> GossipStatus.SUSPECT);
    assertTrue(manager.hasBeen(node.nodeId(), NodeState.READY));
    Duration past = TestManager.GRACE.multipliedBy(4);
    await().during(past).atMost(LIMIT).until(() -> statusOf(node.nodeId()) == NodeState.READY);
  }
}
