package io.meshd.daemon.observe.overview;

import static java.util.Objects.requireNonNull;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import io.meshd.api.Json;
import io.meshd.api.Overviews.BackendReading;
import io.meshd.api.Overviews.BackendSummary;
import io.meshd.api.Overviews.Edge;
import io.meshd.api.Overviews.Event;
import io.meshd.api.Overviews.Link;
import io.meshd.api.Overviews.Load;
import io.meshd.api.Overviews.Member;
import io.meshd.api.Overviews.Overview;
import io.meshd.api.Overviews.Path;
import io.meshd.api.Overviews.Reading;
import io.meshd.api.Overviews.Service;
import io.meshd.api.TaskState;
import io.meshd.daemon.cluster.control.NodeReader;
import io.meshd.daemon.observe.findings.ClusterFindings;
import io.meshd.daemon.observe.findings.Incidents;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeCondition;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClusterSummaryTest {
  private final TestCluster cluster = TestCluster.of(3);

  private static Reading reading(List<Member> members, List<Path> paths, List<BackendReading> of) {
    return new Reading(
        members, paths, List.of(), of, Map.of("dropped.spoofed_ip", 2L), null, null, null, null);
  }

  private static LastReading<Reading> fresh(Reading reading) {
    return new LastReading<>(reading, 0, null);
  }

  private Overview overview(Map<String, LastReading<Reading>> heard) {
    return overview(heard, null);
  }

  private Overview overview(Map<String, LastReading<Reading>> heard, @Nullable Long staleMillis) {
    ClusterState state = cluster.state();
    ClusterFindings list =
        new ClusterFindings(
            "host1", state, Map.of(), Map.of(), Instant.parse(TestCluster.AT).plusSeconds(60));
    List<Finding> findings =
        staleMillis == null
            ? list.withLeader(Map.of(), new Incidents())
            : list.withoutLeader(state);
    ClusterView view = new ClusterView(state, state, heard, findings, staleMillis);
    return new ClusterSummary(view, new Protections()).of("n1", "192.0.2.1:2377", List.of(), 0);
  }

  private void runOnSecondNode() {
    cluster.done(TestCluster.createNetwork("net", "front"));
    cluster.done(TestCluster.createService("svc", TestCluster.spec("web", 1, "front")));
    cluster.tasks("svc", "n2", "t1");
    cluster.report(TaskState.RUNNING, "t1");
  }

  @ParameterizedTest
  @CsvSource({
    "SILENT, unknown, 0",
    "FAILED, unknown, 0",
    "STOPPED, unknown, 0",
    "LOCKED, running, 1",
    ", running, 1" // meshd restarts
  })
  void taskIsUnknownOnlyIfTrafficAvoidsItsNode(
      @Nullable NodeCondition condition, String shown, int running) {
    runOnSecondNode();
    cluster.done(
        condition == null
            ? new Command.SetNodeStatus(TestCluster.AT, "n2", NodeState.DISCONNECTED, null)
            : new Command.SetNodeStatus(TestCluster.AT, "n2", condition.state(), condition.text()));
    Overview overview = overview(Map.of());
    Service web = overview.services().getFirst();
    assertEquals(shown, web.backends().getFirst().state());
    assertEquals(running, web.running());
    assertEquals(running, overview.nodes().get(1).tasks());
    assertEquals(Result.ERROR, overview.nodes().get(1).result());
  }

  @Test
  void nothingIsOkWithoutLeader() {
    runOnSecondNode();
    var heard =
        Map.of("n2", fresh(reading(List.of(new Member("n1", "alive", 1L)), List.of(), List.of())));
    String ok = "\"Result\":\"ok\"";
    assertEquals(
        4, Json.text(overview(heard)).split(ok, -1).length - 1, "node, link, service, task");
    Overview stale = overview(heard, 5000L);
    assertFalse(Json.text(stale).contains(ok));
    assertEquals("no_leader", requireNonNull(stale.findings()).getFirst().code());
  }

  /** As after a power cut, when this manager's gossip has never seen the others. */
  @Test
  void withoutLeaderTaskIsUnknownUnlessItsNodeIsHeard() {
    runOnSecondNode();
    assertEquals(0, overview(Map.of(), 5000L).services().getFirst().running());
    Reading own = reading(List.of(new Member("n2", "alive", 1L)), List.of(), List.of());
    assertEquals(1, overview(Map.of("n1", fresh(own)), 5000L).services().getFirst().running());
  }

  @Test
  void completedTaskIsNoProblem() {
    runOnSecondNode();
    cluster.report(TaskState.COMPLETE, "t1");
    Overview overview = overview(Map.of());
    assertEquals(List.of(), overview.findings());
    assertNull(overview.services().getFirst().result());
  }

  @Test
  void linkShowsItsWorseDirection() {
    Reading one =
        reading(
            List.of(new Member("n2", "alive", 900L), new Member("n3", "suspect", null)),
            List.of(new Path("192.0.2.2", 1500, 400L, 0.0)),
            List.of());
    Reading two =
        reading(
            List.of(new Member("n1", "alive", 300L)),
            List.of(new Path("192.0.2.1", 1400, 600L, 0.25)),
            List.of());
    assertEquals(
        List.of(
            new Edge("n1", "n2", "alive", 600L, 0.25, 1400, Result.OK),
            new Edge("n1", "n3", "suspect", null, null, null, null)),
        overview(Map.of("n1", fresh(one), "n2", fresh(two))).edges());
  }

  /** The old records stay down until {@code node rm}. */
  @Test
  void pathLeadsToNewRecordOfNodeThatJoinedAgain() {
    NodeRecord node = requireNonNull(cluster.state().nodes().get("n2"));
    for (String old : List.of("a", "old")) {
      cluster.done(
          new Command.UpsertNode(
              TestCluster.AT,
              old,
              node.spec(),
              node.description(),
              node.vtep(),
              node.controlAddress()));
      cluster.done(new Command.SetNodeStatus(TestCluster.AT, old, NodeState.DOWN, null));
    }
    Reading one =
        reading(
            List.of(new Member("n2", "alive", 900L)),
            List.of(new Path("192.0.2.2", 1500, 400L, 0.0)),
            List.of());
    assertEquals(
        List.of(new Edge("n1", "n2", "alive", 400L, 0.0, 1500, Result.OK)),
        overview(Map.of("n1", fresh(one))).edges());
  }

  @Test
  void mapAddsUpNodesAndHasNoFiguresIfOneIsTooOld() {
    LastReading<Reading> one = with(new Link("a", "b", "allowed", List.of("443/tcp"), 1L, 0.5));
    LastReading<Reading> two = with(new Link("a", "b", "allowed", List.of("80/tcp"), 2L, 1.0));
    Link old = new Link("a", "b", "allowed", null, null, null);
    assertEquals(
        List.of(new Link("a", "b", "allowed", List.of("80/tcp", "443/tcp"), 3L, 1.5)),
        requireNonNull(overview(Map.of("n1", one, "n2", two)).map()).links());
    assertEquals(
        List.of(old), requireNonNull(overview(Map.of("n1", one, "n2", with(old))).map()).links());
  }

  private static LastReading<Reading> with(Link link) {
    return fresh(
        new Reading(
            List.of(), List.of(), List.of(), List.of(), Map.of(), null, null, List.of(link), null));
  }

  @Test
  void silentNodeKeepsCountersButLosesLinks() {
    Reading old = reading(List.of(new Member("n1", "alive", 1L)), List.of(), List.of());
    Overview overview = overview(Map.of("n2", new LastReading<>(old, 7000, "connection refused")));
    assertTrue(overview.edges().isEmpty());
    assertEquals("connection refused", overview.nodes().get(1).silent());
    assertEquals(7000L, overview.nodes().get(1).heardMillis());
    assertEquals(Map.of("dropped.spoofed_ip", 2L), overview.nodes().get(1).counters());
    assertNull(overview.nodes().get(2).heardMillis());
    assertTrue(overview.nodes().getFirst().leader());
  }

  @Test
  void sumsBackendLoadOverAllNodes() {
    cluster.done(TestCluster.createNetwork("net", "front"));
    cluster.done(TestCluster.createService("svc", TestCluster.spec("web", 2, "front")));
    cluster.tasks("svc", "n2", "t1", "t2");
    cluster.report(TaskState.RUNNING, "t1");
    Load load = new Load(1, 10, 2, 100, 1000);
    Reading reading = reading(List.of(), List.of(), List.of(new BackendReading("t1", load, true)));
    Overview overview = overview(Map.of("n1", fresh(reading), "n3", fresh(reading)));
    Service web = overview.services().getFirst();
    assertEquals(List.of("front"), web.networks());
    assertEquals(1, web.running());
    BackendSummary first = web.backends().getFirst();
    assertEquals("web.1", first.name());
    assertEquals(new Load(2, 20, 4, 200, 2000), first.load());
    assertEquals(2, first.ejectedBy());
    assertTrue(first.ready());
    assertEquals(Load.NONE, web.backends().get(1).load());
  }

  /** The manager keeps the node's last reading, and the state its task, until it is back. */
  @Test
  void deadNodeHasNoConnectionsAndNoReplacedTasks() {
    cluster.done(TestCluster.createNetwork("net", "front"));
    cluster.done(TestCluster.createService("svc", TestCluster.spec("web", 1, "front")));
    cluster.tasks("svc", "n3", "lost");
    cluster.tasks("svc", "n2", "successor");
    cluster.report(TaskState.RUNNING, "lost", "successor");
    cluster.done(new Command.SetDesiredState(TestCluster.AT, List.of("lost"), TaskState.SHUTDOWN));
    Load load = new Load(1, 10, 2, 100, 1000);
    Reading reading =
        reading(List.of(), List.of(), List.of(new BackendReading("successor", load, true)));
    Map<String, LastReading<Reading>> heard = Map.of("n3", fresh(reading));
    assertEquals(2, overview(heard).services().getFirst().backends().size(), "one is draining");
    cluster.status(3, NodeState.DOWN);
    Overview overview = overview(heard);
    BackendSummary only = overview.services().getFirst().backends().getFirst();
    assertEquals(1, overview.services().getFirst().backends().size());
    assertEquals("successor", only.id());
    assertEquals(new Load(0, 10, 2, 100, 1000), only.load());
    assertEquals(0, only.ejectedBy());
    assertEquals(0, overview.nodes().get(2).tasks());
  }

  @Test
  void showsTaskThatFailedForGood() {
    cluster.done(TestCluster.createNetwork("net", "front"));
    cluster.done(TestCluster.createService("svc", TestCluster.spec("web", 1, "front")));
    cluster.tasks("svc", "n2", "t1");
    cluster.report(TaskState.FAILED, "t1");
    cluster.done(new Command.SetDesiredState(TestCluster.AT, List.of("t1"), TaskState.SHUTDOWN));
    Service web = overview(Map.of()).services().getFirst();
    assertEquals(0, web.running());
    assertEquals("failed", web.backends().getFirst().state());
  }

  @Test
  void mergesTaskAndRecordEventsByTime() {
    cluster.done(TestCluster.createNetwork("net", "front"));
    cluster.done(TestCluster.createService("svc", TestCluster.spec("web", 2, "front")));
    cluster.tasks("svc", "n2", "t1");
    cluster.report("2026-01-02T03:05:00Z", TaskState.FAILED, "t1");
    List<Event> records =
        List.of(
            new Event("2026-01-02T03:04:06Z", "service", "create", "svc", "web", null, ""),
            new Event("2026-01-02T03:06:00Z", "node", "update", "n3", "host3", null, "state"));
    assertEquals(
        List.of("node host3 update", "task web.1 failed", "service web create"),
        RecentEvents.of(records, cluster.state()).stream()
            .map(event -> event.type() + " " + event.name() + " " + event.action())
            .toList());
  }

  @Test
  void silentNodeIsNotAskedAgainBeforeItAnswers() throws Exception {
    ClusterState state = cluster.state();
    CountDownLatch never = new CountDownLatch(1);
    AtomicInteger asked = new AtomicInteger();
    NodePoller<Reading> readings =
        new NodePoller<>(
            node -> {
              if (node.id().equals("n2")) {
                throw new IOException("connection refused");
              }
              if (node.id().equals("n3")) {
                asked.incrementAndGet();
                never.await();
              }
              return reading(List.of(), List.of(), List.of());
            });
    NodeReader fastLinks = (_, _, _) -> InputStream.nullInputStream();
    readings.ask(state, fastLinks);
    // Each round would take this long if it waited for the silent node.
    await()
        .until(
            () -> {
              long begun = System.nanoTime();
              readings.ask(state, fastLinks);
              return System.nanoTime() - begun < 2_000_000_000L;
            });
    // A busy machine's nodes may answer only in a later round.
    await()
        .untilAsserted(
            () -> {
              Map<String, LastReading<Reading>> heard = readings.ask(state, fastLinks);
              assertNull(requireNonNull(heard.get("n1")).silent());
              assertEquals("connection refused", requireNonNull(heard.get("n2")).silent());
              assertEquals("not responding", requireNonNull(heard.get("n3")).silent());
              assertEquals(1, asked.get());
              assertTrue(readings.failures().containsKey("n2"));
            });
    never.countDown();
  }
}
