package io.meshd.daemon.cluster.control;

import static io.meshd.daemon.state.TestCluster.AT;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.FixedText;
import io.meshd.api.Nodes;
import io.meshd.daemon.cluster.control.NodeLiveness.GossipStatus;
import io.meshd.daemon.cluster.control.NodeLiveness.Port;
import io.meshd.daemon.state.NodeCondition;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.SwarmSettings;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.dataplane.RoundTrip;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The leader n1 judges n2, n3 and n4, in simulated time. */
final class LivenessRuleTest {
  private static final long SECOND = Duration.ofSeconds(1).toNanos();
  private static final List<String> OTHERS = List.of("n2", "n3", "n4");

  private final TestCluster cluster = TestCluster.of(4);
  private final Map<String, GossipStatus> gossip = new HashMap<>();
  private final Set<String> calling = new HashSet<>();

  /** Nodes that the leader's probes do not reach. */
  private final Set<String> unreachable = new HashSet<>();

  private LivenessRule rule = new LivenessRule("n1", Duration.ofSeconds(3));
  private long now = -50 * SECOND; // System.nanoTime may be negative

  @BeforeEach
  void allAreReady() {
    rule.begin(now);
    OTHERS.forEach(id -> set(id, GossipStatus.ALIVE, true));
    assertEquals(List.of(), pass(5));
  }

  private void set(String id, GossipStatus status, boolean calls) {
    gossip.put(id, status);
    var _ = calls ? calling.add(id) : calling.remove(id);
  }

  /** Lets time pass; returns the changes as "SECOND NODE STATUS". */
  private List<String> pass(int seconds) {
    List<String> changes = new ArrayList<>();
    for (int second = 1; second <= seconds; second++) {
      now += SECOND;
      calling.forEach(id -> rule.returned(id, now));
      check(second, changes);
      for (LivenessRule.Probe probe : rule.probes(now)) {
        if (!unreachable.contains(probe.nodeId())) {
          rule.answered(probe, now);
          check(second, changes);
        }
      }
    }
    return changes.stream().sorted().map(change -> change.replaceFirst("^0+", "")).toList();
  }

  private void check(int second, List<String> changes) {
    for (var verdict :
        rule.check(cluster.state(), id -> gossip.getOrDefault(id, GossipStatus.UNKNOWN), now)) {
      cluster.done(
          new Command.SetNodeStatus(AT, verdict.nodeId(), verdict.status(), verdict.message()));
      NodeRecord node = node(verdict.nodeId());
      changes.add(
          "%03d %s %s".formatted(second, node.id(), node.silent() ? "silent" : node.status()));
    }
  }

  @Test
  void onlyTheNodeBehindASlowLinkHasMoreTime() {
    rule.useRoundTrips(id -> new RoundTrip(Duration.ofMillis(id.equals("n2") ? 2000 : 1), false));
    set("n2", GossipStatus.ALIVE, false);
    set("n3", GossipStatus.ALIVE, false);
    assertEquals(List.of("16 n3 DOWN", "25 n2 DOWN"), pass(30));
  }

  private NodeRecord node(String id) {
    return requireNonNull(cluster.state().nodes().get(id));
  }

  private void heartbeat(long nanos) {
    cluster.done(
        new Command.UpdateCluster(
            AT,
            requireNonNull(cluster.state().cluster()).version(),
            5,
            null,
            new SwarmSettings(Map.of(), Map.of(), 0, nanos, null, null, null, null)));
  }

  private void promoteN2() {
    Nodes.NodeSpec manager = new Nodes.NodeSpec(null, Map.of(), "manager", "active");
    cluster.done(new Command.UpdateNodeSpec(AT, "n2", node("n2").version(), manager));
  }

  private void autolockWithManagerN2() {
    promoteN2();
    cluster.done(new Command.SetUnlockKey(AT, "key"));
  }

  @Test
  void trafficLeavesAfterThreeSecondsAndTasksAfterThreePeriods() {
    set("n2", GossipStatus.SUSPECT, false);
    assertEquals(List.of("4 n2 silent", "16 n2 DOWN"), pass(60));
    assertEquals("heartbeat failure", node("n2").statusMessage());
    set("n2", GossipStatus.ALIVE, true);
    assertEquals(List.of("1 n2 READY"), pass(5));
  }

  @Test
  void shortOutageTakesNoNodeDown() {
    set("n2", GossipStatus.DEAD, false);
    assertEquals(List.of("1 n2 silent"), pass(12));
    set("n2", GossipStatus.ALIVE, true);
    assertEquals(List.of("1 n2 READY"), pass(60));
  }

  @Test
  void heartbeatPeriodIsAdjustable() {
    heartbeat(20 * SECOND);
    set("n2", GossipStatus.SUSPECT, false);
    assertEquals(List.of("4 n2 silent", "61 n2 DOWN"), pass(70));
  }

  @Test
  void extremePeriodsNeitherOverflowNorTakeCallingNodesDown() {
    heartbeat(Long.MAX_VALUE);
    set("n2", GossipStatus.DEAD, false);
    assertEquals(List.of("1 n2 silent"), pass(100));
    heartbeat(1);
    assertEquals(List.of("1 n2 DOWN"), pass(100));
  }

  @Test
  void nodeThatOnlyGossipsIsDownWithTheReason() {
    set("n2", GossipStatus.ALIVE, false);
    assertEquals(List.of("16 n2 DOWN"), pass(60));
    assertEquals(NodeCondition.NO_CONTROL.text(), node("n2").statusMessage());
  }

  @Test
  void nodeThatOnlyCallsIsDownWithTheReason() {
    set("n2", GossipStatus.DEAD, true);
    assertEquals(List.of("1 n2 silent", "17 n2 DOWN"), pass(60));
    assertEquals(NodeCondition.NO_GOSSIP.text(), node("n2").statusMessage());
  }

  @Test
  void downNodeLosesItsReasonWhenItIsPoweredOff() {
    set("n2", GossipStatus.ALIVE, false);
    assertEquals(List.of("16 n2 DOWN"), pass(60));
    set("n2", GossipStatus.DEAD, false);
    assertEquals(List.of("17 n2 DOWN"), pass(60));
    assertEquals("heartbeat failure", node("n2").statusMessage());

    set("n2", GossipStatus.ALIVE, true);
    assertEquals(List.of("1 n2 READY"), pass(60));
    set("n2", GossipStatus.DEAD, true);
    assertEquals(List.of("1 n2 silent", "17 n2 DOWN"), pass(60));
    set("n2", GossipStatus.DEAD, false);
    assertEquals(List.of("16 n2 DOWN"), pass(60));
    assertEquals("heartbeat failure", node("n2").statusMessage());
  }

  @Test
  void callsKeepSuspectedNodeReady() {
    set("n2", GossipStatus.SUSPECT, true);
    set("n3", GossipStatus.UNKNOWN, true);
    assertEquals(List.of(), pass(60));
  }

  @Test
  void lockedManagerKeepsItsTasksWhileItGossips() {
    autolockWithManagerN2();
    rule.paused("n2", true, now);
    set("n2", GossipStatus.ALIVE, false);
    assertEquals(List.of("1 n2 DISCONNECTED", "10 n2 UNKNOWN"), pass(600));
    assertEquals(NodeCondition.LOCKED.text(), node("n2").statusMessage());
    gossip.put("n2", GossipStatus.SUSPECT);
    assertEquals(List.of("1 n2 silent"), pass(2));
    gossip.put("n2", GossipStatus.ALIVE);
    assertEquals(List.of("1 n2 UNKNOWN"), pass(60));
    gossip.put("n2", GossipStatus.DEAD);
    assertEquals(List.of("1 n2 silent", "16 n2 DOWN"), pass(60));
  }

  @Test
  void autolockDoesNotExcuseWorkers() {
    autolockWithManagerN2();
    set("n3", GossipStatus.ALIVE, false);
    assertEquals(List.of("16 n3 DOWN"), pass(60));
  }

  @Test
  void leaderThatLosesAllNodesSuspectsItselfForLimitedTime() {
    OTHERS.forEach(id -> set(id, GossipStatus.DEAD, false));
    assertEquals(List.of("1 n2 silent", "1 n3 silent", "1 n4 silent"), pass(90));
    assertEquals(List.of("1 n2 DOWN", "1 n3 DOWN", "1 n4 DOWN"), pass(1));
  }

  @Test
  void nodesHaveTheirWholeTimeWhenTheLeadersLinkReturns() {
    OTHERS.forEach(id -> set(id, GossipStatus.DEAD, false));
    var _ = pass(60);
    set("n2", GossipStatus.ALIVE, true);
    assertEquals(List.of("1 n2 READY"), pass(10));
    set("n3", GossipStatus.ALIVE, true);
    assertEquals(List.of("1 n3 READY", "7 n4 DOWN"), pass(60));
  }

  @Test
  void announcedStopsAreNoSignThatTheLeaderIsCutOff() {
    OTHERS.forEach(id -> rule.paused(id, false, now));
    OTHERS.forEach(id -> set(id, GossipStatus.ALIVE, false));
    assertEquals(
        List.of("1 n2 DISCONNECTED", "4 n2 silent", "16 n2 DOWN"),
        pass(60).stream().filter(change -> change.contains("n2")).toList());
    assertEquals("heartbeat failure", node("n2").statusMessage());
  }

  @Test
  void replacedDaemonIsNotLostBeforeGossipFindsItsSuccessor() {
    rule.paused("n2", true, now);
    set("n2", GossipStatus.DEAD, false);
    assertEquals(List.of("1 n2 DISCONNECTED"), pass(20));
    calling.add("n2");
    assertEquals(List.of(), pass(20));
    gossip.put("n2", GossipStatus.ALIVE);
    assertEquals(List.of("2 n2 READY"), pass(5));
  }

  @Test
  void lateCallOfStoppingDaemonDoesNotEndItsPause() {
    rule.paused("n2", true, now);
    rule.returned("n2", now + LivenessRule.MIN_PAUSE.toNanos() / 2);
    set("n2", GossipStatus.ALIVE, false);
    assertEquals(List.of("1 n2 DISCONNECTED", "31 n2 DOWN"), pass(60));
  }

  @Test
  void nodeThatLeftIsDownImmediatelyAndForGood() {
    rule.left("n2");
    assertEquals(List.of("1 n2 DOWN"), pass(60));
  }

  @Test
  void joinedNodeHasTimeToStart() {
    cluster.node(5);
    rule.joined("n5", now);
    assertEquals(List.of("16 n5 silent", "31 n5 DOWN"), pass(60));
  }

  @Test
  void newLeaderGivesLivingNodesTwiceTheTimeToFindIt() {
    rule = new LivenessRule("n1", Duration.ofSeconds(3));
    rule.begin(now);
    set("n2", GossipStatus.ALIVE, false);
    set("n3", GossipStatus.DEAD, false);
    assertEquals(List.of("1 n3 silent", "16 n3 DOWN", "31 n2 DOWN"), pass(60));
  }

  @Test
  void lastingImpairmentMakesNodeUnknownButNeverDown() {
    rule.setImpairment("n2", "disk full", now);
    assertEquals(List.of(), pass(3));
    rule.setImpairment("n2", "disk full", now);
    assertEquals(List.of("1 n2 UNKNOWN"), pass(100));
    assertEquals(NodeCondition.IMPAIRED.text("disk full"), node("n2").statusMessage());
    rule.setImpairment("n2", "", now);
    assertEquals(List.of("1 n2 READY"), pass(5));
  }

  @Test
  void impairmentBeforeElectionDoesNotCount() {
    rule.setImpairment("n2", "no leader", now - 60 * SECOND);
    rule.begin(now);
    rule.setImpairment("n2", "no leader", now);
    assertEquals(List.of(), pass(2));
  }

  @Test
  void leaderThatNoNodeReachesResignsBeforeAnyIsDown() {
    OTHERS.forEach(id -> set(id, GossipStatus.ALIVE, false));
    assertEquals(List.of(), pass(13));
    assertEquals("", rule.reasonToResign(cluster.state(), now), "the only manager");
    promoteN2();
    assertTrue(rule.reasonToResign(cluster.state(), now).contains("2377"));

    rule.begin(now);
    assertEquals(List.of(), pass(20));
    assertEquals("", rule.reasonToResign(cluster.state(), now), "nodes look for a new leader");
  }

  @Test
  void leaderWithoutGossipJudgesByCallsAndResignsOnce() {
    promoteN2();
    OTHERS.forEach(id -> set(id, GossipStatus.DEAD, true));
    assertEquals(List.of(), pass(200));
    assertTrue(rule.reasonToResign(cluster.state(), now).contains("7946"));
    assertEquals("", rule.reasonToResign(cluster.state(), now));

    calling.remove("n4");
    assertEquals(List.of("4 n4 silent", "16 n4 DOWN"), pass(20));

    gossip.put("n2", GossipStatus.ALIVE);
    assertEquals(List.of(), pass(10));
  }

  /** What gossip shows of n2 if it can only connect to others, for 30 s. */
  private List<String> refutesAndDiesAgain() {
    List<String> changes = new ArrayList<>();
    gossip.put("n2", GossipStatus.ALIVE);
    changes.addAll(pass(9));
    gossip.put("n2", GossipStatus.SUSPECT);
    changes.addAll(pass(8));
    gossip.put("n2", GossipStatus.DEAD);
    changes.addAll(pass(13));
    return changes;
  }

  private void n2IsDownAndUnreachable() {
    unreachable.add("n2");
    set("n2", GossipStatus.DEAD, true);
    assertEquals(List.of("1 n2 silent", "17 n2 DOWN"), pass(20));
  }

  @Test
  void nodeThatRefutesItsDeathReturnsOnlyWhenItIsReached() {
    n2IsDownAndUnreachable();
    assertEquals(List.of(), refutesAndDiesAgain());

    rule = new LivenessRule("n1", Duration.ofSeconds(3));
    rule.begin(now);
    gossip.remove("n2");
    assertEquals(List.of(), pass(20), "a new leader whose gossip does not know the node");
    assertEquals(List.of(), refutesAndDiesAgain());

    unreachable.clear();
    gossip.put("n2", GossipStatus.ALIVE);
    assertEquals(List.of("1 n2 READY"), pass(60));
  }

  @Test
  void refutationsDoNotPostponeDown() {
    heartbeat(15 * SECOND);
    unreachable.add("n2");
    set("n2", GossipStatus.DEAD, true);
    assertEquals(List.of("1 n2 silent"), pass(10));
    assertEquals(List.of(), refutesAndDiesAgain());
    assertEquals(List.of("7 n2 DOWN"), refutesAndDiesAgain());
  }

  @Test
  void nodeThatOnlyTheLeaderCannotReachReturnsWhenNobodySuspectsIt() {
    n2IsDownAndUnreachable();
    gossip.put("n2", GossipStatus.ALIVE);
    assertEquals(List.of("17 n2 READY"), pass(60));
  }

  @Test
  void nodesWithoutTheirAddressesAreDownWithTheReasonEvenIfTheyAreTheMajority() {
    for (String id : List.of("n2", "n3")) {
      unreachable.add(id);
      rule.setImpairment(id, FixedText.ADDRESS_GONE.text("10.0.0.9"), now);
      set(id, GossipStatus.DEAD, true);
    }
    assertEquals(List.of("1 n2 silent", "1 n3 silent", "17 n2 DOWN", "17 n3 DOWN"), pass(60));
    assertTrue(node("n2").lacksAddress());
  }

  @Test
  void onlyOtherNodeIsJudgedByItsCallsWhileItsControlPortAnswers() {
    List.of("n3", "n4").forEach(id -> cluster.done(new Command.RemoveNode(AT, id, true)));
    calling.retainAll(Set.of("n2"));
    gossip.put("n2", GossipStatus.SUSPECT);
    assertEquals(List.of(), pass(4));
    gossip.put("n2", GossipStatus.DEAD);
    assertEquals(List.of(), pass(200));

    unreachable.add("n2");
    assertEquals(List.of("10 n2 silent", "26 n2 DOWN"), pass(60));
    assertEquals(List.of(new LivenessRule.Probe("n2", Port.CONTROL)), rule.probes(now));
  }

  @Test
  void onlyLastingImpairmentTakesManagersVote() {
    rule.setImpairment("n2", "disk full", now);
    assertFalse(rule.cannotVote("n2"));
    rule.setImpairment("n2", "disk full", now + 3 * SECOND);
    assertTrue(rule.cannotVote("n2"));
    rule.setImpairment("n2", "", now + 4 * SECOND);
    assertFalse(rule.cannotVote("n2"));
  }
}
