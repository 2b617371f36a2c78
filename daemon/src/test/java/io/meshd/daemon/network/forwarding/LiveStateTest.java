package io.meshd.daemon.network.forwarding;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Json;
import io.meshd.api.Networks;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.network.ingress.IngressPort;
import io.meshd.daemon.network.peers.PeerFacts;
import io.meshd.daemon.network.peers.PeerFacts.Announcer;
import io.meshd.daemon.network.peers.PeerFacts.Life;
import io.meshd.daemon.network.peers.Presence;
import io.meshd.daemon.network.peers.Presence.Answers;
import io.meshd.daemon.network.peers.WholeLiveState;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeCondition;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.tasks.reconcile.LeaderState;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The cluster's state, corrected by what the nodes announce, as n1 sees it. */
class LiveStateTest {
  private static final String MAC = "02:42:0a:00:01:04";
  private final LeaderState cluster = new LeaderState();
  private String net;
  private String task;

  @BeforeEach
  void aTaskOnAnotherNode() {
    cluster.node("n1", "10.99.0.1");
    cluster.node("n2", "10.99.0.2");
    net = cluster.network(1, Map.of());
    cluster.service("web");
    task = cluster.task("n2", "web", List.of(LeaderState.attachment(net, "10.0.1.4")));
    cluster.status(task, TaskState.RUNNING);
  }

  private PeerFacts facts(Map<String, Presence> announced) {
    return new PeerFacts(
        Map.of("n2", Life.ALIVE), Map.of(new Announcer("n2", net).key(), announced));
  }

  private ClusterState live(Map<String, Presence> announced) {
    return WholeLiveState.of(cluster.state(), facts(announced), "n1");
  }

  private static TaskRecord task(ClusterState state, String id) {
    return requireNonNull(state.tasks().get(id));
  }

  @Test
  void stateIsUnchangedBeforeAnyAnnouncement() {
    assertTrue(
        cluster.state().hasSameRecords(WholeLiveState.of(cluster.state(), PeerFacts.NONE, "n1")));
    ClusterState live =
        WholeLiveState.of(cluster.state(), new PeerFacts(Map.of("n2", Life.ALIVE), Map.of()), "n1");
    assertSame(cluster.state().tasks(), live.tasks());
    assertSame(cluster.state().nodes(), live.nodes());
  }

  @Test
  void trafficAvoidsSilentNodeUnlessGossipHearsIt() {
    TestCluster nodes = TestCluster.of(2);
    nodes.done(
        new Command.SetNodeStatus(
            TestCluster.AT, "n2", NodeRecord.NodeState.UNKNOWN, NodeCondition.SILENT.text()));
    for (Life life : Life.values()) {
      ClusterState live =
          WholeLiveState.of(nodes.state(), new PeerFacts(Map.of("n2", life), Map.of()), "n1");
      assertEquals(
          life == Life.ALIVE ? NodeRecord.NodeState.READY : NodeRecord.NodeState.DOWN,
          requireNonNull(live.nodes().get("n2")).status());
    }
  }

  @Test
  void nodeWhoseGossipIsBlockedFollowsTheLeader() {
    PeerFacts dead = new PeerFacts(Map.of("n2", Life.GONE), facts(Map.of()).announced());
    assertFalse(task(WholeLiveState.of(cluster.state(), dead, "n1"), task).serving());
    assertEquals(cluster.state(), WholeLiveState.withLeader(cluster.state(), dead, "n1"));

    cluster.nodeStatus("n2", NodeRecord.NodeState.DOWN);
    assertFalse(task(WholeLiveState.withLeader(cluster.state(), dead, "n1"), task).serving());
  }

  @Test
  void endpointOfNodeWithoutGossipMaySend() {
    cluster.endpoint(
        "e", "n2", Path.of("/run/netns/e"), "eth0", LeaderState.attachment(net, "10.0.1.9"));
    cluster.nodeStatus("n2", NodeRecord.NodeState.DOWN);
    PeerFacts dead = new PeerFacts(Map.of("n2", Life.GONE), facts(Map.of()).announced());
    assertEquals(
        cluster.state().endpoints(), WholeLiveState.of(cluster.state(), dead, "n1").endpoints());
  }

  @Test
  void silentNodeStillUsesItsOwnTasks() {
    TestCluster nodes = TestCluster.of(2);
    nodes.done(
        new Command.SetNodeStatus(
            TestCluster.AT, "n2", NodeRecord.NodeState.UNKNOWN, NodeCondition.SILENT.text()));
    ClusterState live = WholeLiveState.of(nodes.state(), PeerFacts.NONE, "n2");
    assertEquals(NodeRecord.NodeState.UNKNOWN, requireNonNull(live.nodes().get("n2")).status());
  }

  @Test
  void matchingAnnouncementChangesNothing() {
    ClusterState live = live(Map.of(task, new Presence("10.0.1.4", MAC, Answers.NEW_FLOWS, 1)));
    assertSame(cluster.state().tasks(), live.tasks());
  }

  @Test
  void unannouncedEndpointIsNotForwardedTo() {
    TaskRecord gone = task(live(Map.of()), task);
    assertEquals(List.of(), gone.attachments());
    assertFalse(gone.serving());
  }

  @Test
  void startingTaskCountsBeforeItsAnnouncement() {
    cluster.status(task, TaskState.STARTING);
    ClusterState live = live(Map.of());
    assertEquals(1, task(live, task).attachments().size());
    assertFalse(task(live, task).serving());
  }

  @Test
  void taskKeepsItsAddressWhenItsStateOvertakesItsAnnouncement() {
    WholeLiveState node = new WholeLiveState("n1");
    cluster.status(task, TaskState.STARTING);
    var _ = node.next(cluster.state(), facts(Map.of()));

    cluster.status(task, TaskState.RUNNING);
    TaskRecord awaited = task(node.next(cluster.state(), facts(Map.of())), task);
    assertEquals(1, awaited.attachments().size());
    assertTrue(awaited.serving());

    Presence presence = new Presence("10.0.1.4", MAC, Answers.NEW_FLOWS, 1);
    assertTrue(task(node.next(cluster.state(), facts(Map.of(task, presence))), task).serving());

    TaskRecord withdrawn = task(node.next(cluster.state(), facts(Map.of())), task);
    assertEquals(List.of(), withdrawn.attachments());
  }

  /** The same state may end the task's predecessor, which would leave the service without any. */
  @Test
  void taskServesWhenItsStateOvertakesTheAnnouncementOfItsReadiness() {
    PeerFacts unready = facts(Map.of(task, new Presence("10.0.1.4", MAC, Answers.NOTHING, 0)));
    PeerFacts ready = facts(Map.of(task, new Presence("10.0.1.4", MAC, Answers.NEW_FLOWS, 1)));
    WholeLiveState node = new WholeLiveState("n1");
    cluster.status(task, TaskState.STARTING);
    assertFalse(task(node.next(cluster.state(), unready), task).serving());

    cluster.status(task, TaskState.RUNNING);
    assertTrue(task(node.next(cluster.state(), unready), task).serving());
    assertTrue(task(node.next(cluster.state(), ready), task).serving());
    assertFalse(task(node.next(cluster.state(), unready), task).serving(), "no longer ready");
  }

  @Test
  void taskThatWasNeverAnnouncedAsReadyCanBeWithdrawn() {
    PeerFacts unready = facts(Map.of(task, new Presence("10.0.1.4", MAC, Answers.NOTHING, 0)));
    WholeLiveState node = new WholeLiveState("n1");
    cluster.status(task, TaskState.STARTING);
    var _ = node.next(cluster.state(), unready);

    cluster.status(task, TaskState.RUNNING);
    TaskRecord withdrawn = task(node.next(cluster.state(), facts(Map.of())), task);
    assertFalse(withdrawn.serving());
    assertEquals(List.of(), withdrawn.attachments());
  }

  @Test
  void taskKeepsItsSecondAddressWhileOnlyTheFirstIsAnnounced() {
    String other = cluster.network(2, Map.of());
    String both =
        cluster.task(
            "n2",
            "web",
            List.of(
                LeaderState.attachment(net, "10.0.1.5"),
                LeaderState.attachment(other, "10.0.2.5")));
    Presence first = new Presence("10.0.1.5", "02:42:0a:00:01:05", Answers.NOTHING, 0);
    PeerFacts facts =
        new PeerFacts(
            Map.of("n2", Life.ALIVE),
            Map.of(
                new Announcer("n2", net).key(), Map.of(both, first),
                new Announcer("n2", other).key(), Map.of()));
    WholeLiveState node = new WholeLiveState("n1");
    cluster.status(both, TaskState.STARTING);
    var _ = node.next(cluster.state(), facts);

    cluster.status(both, TaskState.RUNNING);
    TaskRecord running = task(node.next(cluster.state(), facts), both);
    assertEquals(2, running.attachments().size());
    assertTrue(running.serving());
  }

  @Test
  void suspectedNodeKeepsLeadersVerdict() {
    PeerFacts suspected = new PeerFacts(Map.of("n2", Life.SUSPECTED), Map.of());
    for (NodeState said : List.of(NodeState.READY, NodeState.DOWN)) {
      cluster.nodeStatus("n2", said);
      ClusterState live = WholeLiveState.of(cluster.state(), suspected, "n1");
      assertEquals(said, requireNonNull(live.nodes().get("n2")).status());
    }
  }

  @Test
  void restartingNodeStaysDisconnectedWhateverGossipSays() {
    cluster.nodeStatus("n2", NodeState.DISCONNECTED);
    for (Life life : Life.values()) {
      ClusterState live =
          WholeLiveState.of(cluster.state(), new PeerFacts(Map.of("n2", life), Map.of()), "n1");
      assertEquals(
          NodeState.DISCONNECTED, requireNonNull(live.nodes().get("n2")).status(), life.toString());
    }
  }

  private NodeState statusOfN2(PeerFacts facts, String self) {
    return requireNonNull(WholeLiveState.of(cluster.state(), facts, self).nodes().get("n2"))
        .status();
  }

  @Test
  void overdueNodeIsJudgedByGossipWithoutLeader() {
    cluster.nodeStatus("n2", NodeState.DISCONNECTED);
    Set<String> n2 = Set.of("n2");
    PeerFacts dead = new PeerFacts(Map.of("n2", Life.GONE), facts(Map.of()).announced());
    for (PeerFacts absent : List.of(dead, PeerFacts.NONE)) {
      ClusterState live = WholeLiveState.of(cluster.state(), absent.with(n2, Set.of()), "n1");
      assertEquals(Set.of(task), IngressCompiler.lost(live));
    }
    PeerFacts rebooted = facts(Map.of()).with(n2, Set.of());
    assertEquals(NodeState.READY, statusOfN2(rebooted, "n1"));
    assertFalse(task(WholeLiveState.of(cluster.state(), rebooted, "n1"), task).serving());
    assertEquals(NodeState.READY, statusOfN2(PeerFacts.NONE.with(n2, Set.of()), "n2"), "itself");
  }

  @Test
  void stoppedManagerIsGivenUpAsSoonAsACrashedOne() {
    TestCluster nodes = TestCluster.of(2);
    nodes.done(
        new Command.SetNodeStatus(
            TestCluster.AT, "n2", NodeState.DISCONNECTED, NodeCondition.STOPPED.text()));
    for (Life life : Life.values()) {
      PeerFacts facts = new PeerFacts(Map.of("n2", life), Map.of(), Set.of(), Set.of("n2"));
      NodeRecord n2 =
          requireNonNull(WholeLiveState.of(nodes.state(), facts, "n1").nodes().get("n2"));
      assertEquals(life == Life.GONE, n2.stalled(), life.toString());
      assertFalse(n2.up());
    }
  }

  @Test
  void stateDoesNotReviveDeadNodeThatIsUnreachableToo() {
    PeerFacts dead = new PeerFacts(Map.of("n2", Life.GONE), Map.of()).with(Set.of(), Set.of("n2"));
    assertEquals(
        Set.of(task), IngressCompiler.lost(WholeLiveState.withLeader(cluster.state(), dead, "n1")));
  }

  @Test
  void portsAndVirtualIpsUseUnreachableNodeOnlyAsLastResort() {
    TestCluster three = TestCluster.of(3);
    three.done(TestCluster.createNetwork("net", "net"));
    Services.ServiceSpec web = TestCluster.spec("web", 2, "net");
    three.done(
        TestCluster.createService("s", TestCluster.with(web, null, TestCluster.port(80, 80))));
    three.tasks("s", "n2", "on2");
    three.tasks("s", "n3", "on3");
    three.report(TaskState.RUNNING, "on2", "on3");
    Map.of(Set.of("n2"), List.of("on3"), Set.of("n2", "n3"), List.of("on2", "on3"))
        .forEach(
            (unreachable, used) -> {
              PeerFacts facts = PeerFacts.NONE.with(Set.of(), unreachable);
              ClusterState live = WholeLiveState.of(three.state(), facts, "n1");
              var port = IngressCompiler.compile(live, "n1", List.of()).getFirst();
              assertEquals(used, port.backends().stream().map(each -> each.taskId()).toList());
              var vip = new VirtualServiceCompiler(live, "n1").on("net").getFirst();
              assertEquals(
                  used,
                  vip.backends().stream()
                      .filter(each -> !each.draining() || !each.silent())
                      .map(each -> each.id())
                      .toList());
              assertEquals(Set.of(), IngressCompiler.lost(live));
            });
  }

  @Test
  void restartingNodeKeepsItsStateUntilItAnnounces() {
    cluster.nodeStatus("n2", NodeState.DISCONNECTED);
    assertTrue(task(live(Map.of()), task).serving());
    Presence begun = new Presence("10.0.1.4", MAC, Answers.NOTHING, 0);
    assertTrue(task(live(Map.of(task, begun)), task).serving());
    Presence draining = new Presence("10.0.1.4", MAC, Answers.OLD_FLOWS, 1);
    assertFalse(task(live(Map.of(task, draining)), task).serving());
  }

  @Test
  void ignoresAddressesThatTheStateDidNotAssign() {
    for (Presence other :
        List.of(
            new Presence("10.0.1.9", MAC, Answers.NEW_FLOWS, 1),
            new Presence("10.0.1.4", "02:42:0a:00:01:09", Answers.NEW_FLOWS, 1))) {
      assertEquals(List.of(), task(live(Map.of(task, other)), task).attachments());
    }
    // The same holds while the task counts without an announcement.
    cluster.status(task, TaskState.STARTING);
    TaskRecord starting =
        task(live(Map.of(task, new Presence("10.0.1.9", MAC, Answers.NEW_FLOWS, 1))), task);
    assertEquals("10.0.1.4", starting.attachments().getFirst().address());
    assertFalse(starting.serving());
    cluster.status(task, TaskState.RUNNING);
    // An announced endpoint that the state does not know is ignored.
    ClusterState live =
        live(
            Map.of(
                task,
                new Presence("10.0.1.4", MAC, Answers.NEW_FLOWS, 1),
                "x",
                new Presence("10.0.1.5", MAC, Answers.NEW_FLOWS, 1)));
    assertSame(cluster.state().tasks(), live.tasks());
  }

  @Test
  void announcementDecidesWhetherTaskServes() {
    Presence silent = new Presence("10.0.1.4", MAC, Answers.NOTHING, 0);
    assertFalse(task(live(Map.of(task, silent)), task).serving());
    assertEquals(1, task(live(Map.of(task, silent)), task).attachments().size());

    cluster.status(task, TaskState.STARTING);
    long since = Instant.parse("2026-01-02T03:04:05Z").toEpochMilli();
    TaskRecord ready =
        task(live(Map.of(task, new Presence("10.0.1.4", MAC, Answers.NEW_FLOWS, since))), task);
    assertTrue(ready.serving());
    assertEquals("2026-01-02T03:04:05Z", ready.status().timestamp());

    TaskRecord draining =
        task(live(Map.of(task, new Presence("10.0.1.4", MAC, Answers.OLD_FLOWS, since))), task);
    assertFalse(draining.serving());
    assertTrue(draining.draining());
  }

  @Test
  void taskDrainsWhenStateWantsItToEnd() {
    cluster.desire(task, TaskState.SHUTDOWN);
    TaskRecord ending =
        task(live(Map.of(task, new Presence("10.0.1.4", MAC, Answers.NEW_FLOWS, 1))), task);
    assertTrue(ending.draining());
  }

  @Test
  void endedTaskStaysEnded() {
    cluster.status(task, TaskState.ORPHANED);
    ClusterState live = live(Map.of(task, new Presence("10.0.1.4", MAC, Answers.NEW_FLOWS, 1)));
    assertSame(cluster.state().tasks(), live.tasks());
  }

  @Test
  void nodeStatusFollowsGossip() {
    PeerFacts gone = new PeerFacts(Map.of("n1", Life.GONE, "n2", Life.GONE), Map.of());
    ClusterState live = WholeLiveState.of(cluster.state(), gone, "n1");
    assertEquals(NodeState.DOWN, requireNonNull(live.nodes().get("n2")).status());
    assertEquals(
        NodeState.READY, requireNonNull(live.nodes().get("n1")).status(), "not of ourselves");
    cluster.nodeStatus("n2", NodeState.DOWN);
    live =
        WholeLiveState.of(cluster.state(), new PeerFacts(Map.of("n2", Life.ALIVE), Map.of()), "n1");
    assertEquals(NodeState.READY, requireNonNull(live.nodes().get("n2")).status());
  }

  @Test
  void unattendedNodeKeepsItsEndpointsAndNothingElse() {
    String hidden = new Announcer("n2", net).key();
    for (Life life : List.of(Life.SUSPECTED, Life.GONE)) {
      cluster.nodeStatus("n2", life == Life.GONE ? NodeState.READY : NodeState.DOWN);
      PeerFacts facts =
          new PeerFacts(Map.of("n2", life), Map.of(hidden, Map.of()), Set.of("n2"), Set.of());
      ClusterState live = WholeLiveState.of(cluster.state(), facts, "n1");
      assertTrue(requireNonNull(live.nodes().get("n2")).unattended());
      assertEquals(1, task(live, task).attachments().size());
      assertFalse(requireNonNull(live.nodes().get("n2")).up());
    }
  }

  @Test
  void taskIsGoneForTheProxyWhenItEndsButNotWhileItDrains() {
    cluster.desire(task, TaskState.SHUTDOWN);
    assertFalse(isGone(PeerFacts.NONE));
    assertTrue(isGone(facts(Map.of())), "withdrawn, which needs no manager");
    cluster.status(task, TaskState.FAILED);
    assertTrue(isGone(PeerFacts.NONE));
    cluster.removeTask(task);
    assertTrue(isGone(PeerFacts.NONE));
  }

  @Test
  void taskIsNotGoneWhileItsNodePausesOrRestarts() {
    Map<String, Life> dead = Map.of("n2", Life.GONE);
    Map<String, Map<String, Presence>> hidden = facts(Map.of()).announced();
    assertFalse(isGone(new PeerFacts(dead, hidden, Set.of(), Set.of("n2"))), "stalled");
    assertFalse(isGone(new PeerFacts(dead, hidden, Set.of("n2"), Set.of())), "unattended");
    assertFalse(isGone(PeerFacts.NONE.with(Set.of(), Set.of("n2"))), "unreachable");
    assertTrue(isGone(new PeerFacts(dead, hidden)), "given up");
    cluster.nodeStatus("n2", NodeState.DISCONNECTED);
    assertFalse(isGone(facts(Map.of())), "restarting");
  }

  private boolean isGone(PeerFacts facts) {
    return IngressCompiler.gone(WholeLiveState.of(cluster.state(), facts, "n1"), Map.of())
        .test(task);
  }

  @Test
  void stalledNodeKeepsConnectionsUntilItIsGivenUp() {
    Map<String, Life> dead = Map.of("n2", Life.GONE);
    Map<String, Map<String, Presence>> hidden = facts(Map.of()).announced();
    PeerFacts recent = new PeerFacts(dead, hidden, Set.of(), Set.of("n2"));
    ClusterState live = WholeLiveState.of(cluster.state(), recent, "n1");
    assertEquals(Set.of(), IngressCompiler.lost(live));
    assertEquals(1, task(live, task).attachments().size());

    live = WholeLiveState.of(cluster.state(), new PeerFacts(dead, hidden), "n1");
    assertEquals(Set.of(task), IngressCompiler.lost(live));
    cluster.nodeStatus("n2", NodeState.DOWN);
    assertEquals(
        Set.of(task), IngressCompiler.lost(WholeLiveState.of(cluster.state(), recent, "n1")));
  }

  @Test
  void ownTasksAreNotCorrected() {
    ClusterState live =
        WholeLiveState.of(
            cluster.state(),
            new PeerFacts(Map.of(), Map.of(new Announcer("n2", net).key(), Map.of())),
            "n2");
    assertSame(cluster.state().tasks(), live.tasks());
  }

  @Test
  void portNeverFallsBackToPlaintextNetworkIfIngressIsEncrypted() {
    TestCluster two = TestCluster.of(2);
    two.done(new Command.RemoveIngress(TestCluster.AT, "ingress"));
    Map<String, Object> request =
        Map.of("Name", "in", "Ingress", true, "Options", Map.of("encrypted", ""));
    two.done(
        TestCluster.createNetwork(
            "in", Json.MAPPER.convertValue(request, Networks.CreateRequest.class)));
    two.done(TestCluster.createNetwork("plain", "plain"));
    Services.ServiceSpec web = TestCluster.spec("web", 1, "plain");
    two.done(TestCluster.createService("s", web));
    two.tasks("s", "n2", "old");
    two.done(two.update("web", TestCluster.with(web, null, TestCluster.port(80, 80))));
    ClusterState before = two.state();
    two.tasks("s", "n2", "new");
    two.report(TaskState.RUNNING, "old", "new");
    assertEquals(
        1, IngressCompiler.compile(two.state(), "n1", List.of()).getFirst().backends().size());

    Attachment own = two.task("new").interfaces(two.state()).getFirst();
    assertEquals("plain", own.networkId());
    PeerFacts onlyPlain =
        new PeerFacts(
            Map.of("n2", Life.ALIVE),
            Map.of(
                new Announcer("n2", "in").key(),
                Map.of(),
                new Announcer("n2", "plain").key(),
                Map.of("new", new Presence(own.address(), own.mac(), Answers.NEW_FLOWS, 1))));
    assertFalse(task(WholeLiveState.of(two.state(), onlyPlain, "n1"), "new").serving());

    // A new task counts before its announcement, but not at an address that another one still has.
    WholeLiveState node = new WholeLiveState("n1");
    var _ = node.next(before, PeerFacts.NONE);
    Attachment ingress = two.task("new").attachments().getFirst();
    PeerFacts taken =
        new PeerFacts(
            Map.of("n2", Life.ALIVE),
            Map.of(
                new Announcer("n2", "in").key(),
                Map.of("other", new Presence(ingress.address(), ingress.mac(), Answers.NOTHING, 0)),
                new Announcer("n2", "plain").key(),
                Map.of("new", new Presence(own.address(), own.mac(), Answers.NEW_FLOWS, 1))));
    ClusterState live = node.next(two.state(), taken);
    assertEquals(List.of(own), task(live, "new").attachments());
    assertEquals(List.of(), IngressCompiler.compile(live, "n1", List.of()).getFirst().backends());
  }

  @Test
  void portUsesNoEndpointOfPlaintextNetworkIfIngressIsEncrypted() {
    TestCluster two = TestCluster.of(2);
    Map<String, String> encrypted = Map.of("encrypted", "");
    two.done(new Command.RemoveIngress(TestCluster.AT, "ingress"));
    Map<String, Object> request = Map.of("Name", "in", "Ingress", true, "Options", encrypted);
    two.done(
        TestCluster.createNetwork(
            "in", Json.MAPPER.convertValue(request, Networks.CreateRequest.class)));
    for (String name : List.of("plain", "safe")) {
      Map<String, String> options = name.equals("safe") ? encrypted : Map.of();
      two.done(
          TestCluster.createNetwork(
              name, TestCluster.request(name, null, null, null, true, options)));
      Services.ServiceSpec spec = TestCluster.spec(name, 0, name);
      two.done(
          TestCluster.createService(name, TestCluster.with(spec, null, TestCluster.port(0, 80))));
      two.done(
          new Command.AttachEndpoint(TestCluster.AT, name, "n2", name, name, name, "/ns", null));
    }

    assertEquals(
        List.of("safe"),
        IngressCompiler.compile(two.state(), "n1", List.of()).stream()
            .flatMap(port -> port.backends().stream())
            .map(IngressPort.Backend::taskId)
            .toList());
  }
}
