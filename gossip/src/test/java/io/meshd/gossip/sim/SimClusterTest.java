package io.meshd.gossip.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.gossip.membership.GossipPeer;
import io.meshd.gossip.membership.Timing;
import io.meshd.gossip.protocol.Counters;
import io.meshd.gossip.protocol.GossipCounter;
import io.meshd.gossip.protocol.GossipNode;
import io.meshd.gossip.protocol.NoPayload;
import io.meshd.gossip.protocol.NodeConfig;
import io.meshd.gossip.wire.Address;
import io.meshd.gossip.wire.Message.Suspect;
import io.meshd.gossip.wire.PushPull.Liveness;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class SimClusterTest {
  private static final int MANY = Boolean.getBoolean("meshd.long") ? 1_000 : 300;

  @Test
  void tenMembersJoinThroughOneSeed() {
    SimCluster cluster = SimCluster.joined(10, 1);
    assertTrue(cluster.converges(10, Duration.ofSeconds(2)));
    cluster.run(Duration.ofMinutes(2));
    for (int i = 0; i < 10; i++) {
      assertEquals(List.of(), cluster.watch(i).seen);
    }
    assertEquals(0, cluster.sum(GossipCounter.PROBES_LATE));
  }

  @Test
  void manyMembersStartedAtOnceJoinThroughOneSeed() {
    SimCluster cluster = SimCluster.joined(200, 2);
    assertTrue(cluster.converges(200, Duration.ofSeconds(20)));
  }

  @Test
  void largeClusterLearnsOfJoinAtOnceAndOfDeathInTime() {
    SimCluster cluster = SimCluster.connected(MANY, 2);
    cluster.run(Duration.ofSeconds(2));
    cluster.add().start();
    assertTrue(cluster.converges(MANY + 1, Duration.ofMillis(800)));
    cluster.machine(123).kill();
    // Without confirmations a suspicion lasts four seconds for each power of ten members.
    Duration suspicion = Duration.ofMillis((long) (4_000 * Math.log10(MANY)));
    assertFalse(cluster.converges(MANY, suspicion, i -> i == 123), "too early");
    assertTrue(cluster.converges(MANY, Duration.ofSeconds(8), i -> i == 123), "too late");
  }

  @Test
  void killedMemberIsDeclaredDeadInTime() {
    SimCluster cluster = SimCluster.connected(100, 3);
    cluster.run(Duration.ofSeconds(5));
    cluster.machine(7).kill();
    assertFalse(cluster.converges(99, Duration.ofSeconds(8), i -> i == 7), "too early");
    assertTrue(cluster.converges(99, Duration.ofSeconds(8), i -> i == 7), "too late");
    for (int i = 0; i < 100; i++) {
      assertTrue(cluster.watch(i).seen.stream().allMatch(line -> line.contains("n00007")));
    }
  }

  @Test
  void leavingMemberIsLeftNotDead() {
    SimCluster cluster = SimCluster.connected(20, 4);
    boolean[] gone = {false};
    cluster.node(5).leave(() -> gone[0] = true);
    assertTrue(
        cluster.everywhere(
            SimCluster.sees("n00005", Liveness.LEFT), i -> i == 5, Duration.ofSeconds(4)));
    assertTrue(cluster.network().time().runUntil(() -> gone[0], Duration.ofSeconds(4)));
    cluster.run(Duration.ofMinutes(1));
    assertFalse(cluster.watch(0).saw("DEAD") || cluster.watch(0).saw("SUSPECT"));
    assertEquals(19, cluster.node(0).members().living());
  }

  @Test
  void killedMemberRejoinsFromFirstIncarnation() {
    SimCluster cluster = SimCluster.connected(10, 5);
    cluster.machine(3).kill();
    assertTrue(cluster.converges(9, Duration.ofSeconds(20), i -> i == 3));
    cluster.restart(3);
    assertTrue(cluster.converges(10, Duration.ofSeconds(1)));
    assertTrue(cluster.node(3).members().self().incarnation() > 1);
  }

  @Test
  void quickRestartIsNoFailure() {
    SimCluster cluster = SimCluster.connected(10, 6);
    cluster.machine(3).kill();
    cluster.run(Duration.ofMillis(300));
    cluster.restart(3);
    assertTrue(cluster.converges(10, Duration.ofSeconds(5)));
    cluster.run(Duration.ofSeconds(30));
    assertFalse(cluster.watch(0).saw("DEAD"));
    assertEquals(10, cluster.node(3).members().living());
  }

  @Test
  void pausedMemberIsDeclaredDeadAndReturns() {
    SimCluster cluster = SimCluster.connected(10, 7);
    cluster.machine(4).pause();
    assertTrue(cluster.converges(9, Duration.ofSeconds(20), i -> i == 4));
    cluster.run(Duration.ofSeconds(20));
    cluster.machine(4).resume();
    assertTrue(cluster.converges(10, Duration.ofSeconds(10)));
  }

  @Test
  void pauseOfProberLeavesTimeForItsSecondAttempt() {
    SimCluster cluster = SimCluster.connected(2, 7);
    Counters prober = cluster.node(0).counters();
    Runnable heal = cluster.network().cut((_, _) -> true);
    assertTrue(
        cluster
            .network()
            .time()
            .runUntil(() -> prober.get(GossipCounter.PROBES) > 0, Duration.ofSeconds(2)));
    heal.run();
    pause(cluster, Duration.ofSeconds(2));
    assertEquals(1, prober.get(GossipCounter.PROBES_LATE));
    assertEquals(0, prober.get(GossipCounter.PROBES_FAILED));
  }

  @Test
  void suspectMayRefuteAfterPauseOfItsAccuser() {
    SimCluster cluster = SimCluster.connected(2, 7);
    long incarnation = cluster.node(1).members().self().incarnation();
    cluster.node(0).members().suspect(new Suspect(incarnation, "n00001", "n00000"));
    pause(cluster, Duration.ofSeconds(30));
    assertTrue(cluster.watch(0).saw("n00001 SUSPECT"));
    assertFalse(cluster.watch(0).saw("n00001 DEAD"));
  }

  /** Pauses the first member, and then lets it run for as long. */
  private static void pause(SimCluster cluster, Duration time) {
    cluster.machine(0).pause();
    cluster.run(time);
    cluster.machine(0).resume();
    cluster.run(time);
  }

  @Test
  void splitHalvesRejoinWithinSeconds() {
    for (int seconds : new int[] {10, 30, 300}) {
      SimCluster cluster = SimCluster.connected(40, 8 + seconds);
      Runnable heal = cluster.network().cut((from, to) -> left(from) != left(to));
      cluster.run(Duration.ofSeconds(seconds));
      assertTrue(seconds < 30 || cluster.node(0).members().living() == 20);
      heal.run();
      assertTrue(cluster.converges(40, Duration.ofSeconds(5)), "after " + seconds + " s");
    }
  }

  private static boolean left(Address address) {
    return (address.ip().toArray()[3] & 1) == 0;
  }

  @Test
  void oneWayLossDoesNotKillMember() {
    SimCluster cluster = SimCluster.connected(10, 9);
    Address deaf = cluster.machine(2).address();
    // Only packets from one member are lost; indirect pings through the others still succeed.
    Address other = cluster.machine(1).address();
    cluster.network().cut((from, to) -> from.equals(other) && to.equals(deaf));
    cluster.run(Duration.ofMinutes(3));
    for (int i = 0; i < 10; i++) {
      assertFalse(cluster.watch(i).saw("DEAD"), i + ": " + cluster.watch(i).seen);
    }
  }

  /** Its pings arrive, but are no proof that others reach it. */
  @Test
  void memberThatSendsButReceivesNothingIsDeclaredDead() {
    SimCluster cluster = SimCluster.connected(10, 17);
    Address deaf = cluster.machine(2).address();
    cluster.network().cut((from, to) -> to.equals(deaf));
    assertTrue(cluster.converges(9, Duration.ofSeconds(20), i -> i == 2));
  }

  @Test
  void thirtyPercentLossKillsNoMember() {
    SimCluster cluster = SimCluster.connected(30, 10);
    cluster.network().loss(0.3);
    cluster.run(Duration.ofMinutes(5));
    for (int i = 0; i < 30; i++) {
      assertFalse(cluster.watch(i).saw("DEAD"), i + ": " + cluster.watch(i).seen);
    }
  }

  @Test
  void slowMembersDoNotKillOthers() {
    SimCluster cluster = SimCluster.connected(50, 11);
    for (int i = 0; i < 5; i++) {
      cluster.machine(i).slow(Duration.ofMillis(1_500));
    }
    cluster.run(Duration.ofMinutes(1));
    for (int i = 5; i < 50; i++) {
      assertFalse(
          cluster.watch(i).seen.stream()
              .anyMatch(line -> line.endsWith("DEAD") && !line.contains(" n0000")),
          i + ": " + cluster.watch(i).seen);
    }
  }

  @Test
  void farMemberIsNotSuspectedOnceItsRoundTripIsKnownAndHidesNoDeath() {
    SimCluster cluster = SimCluster.connected(5, 13);
    cluster.machine(4).slow(Duration.ofSeconds(2));
    cluster.run(Duration.ofSeconds(30));
    assertTrue(IntStream.range(0, 5).noneMatch(i -> cluster.watch(i).saw("DEAD")));
    long failed = cluster.sum(GossipCounter.PROBES_FAILED);
    cluster.run(Duration.ofMinutes(5));
    assertEquals(failed, cluster.sum(GossipCounter.PROBES_FAILED));
    GossipPeer far = Objects.requireNonNull(cluster.node(0).members().peer(SimCluster.name(4)));
    assertEquals(2e9, (double) far.roundTripNanos(), 1e7);

    cluster.machine(1).kill();
    assertTrue(cluster.converges(4, Duration.ofSeconds(10), i -> i == 1 || i == 4));
    cluster.machine(4).kill();
    assertTrue(cluster.converges(3, Duration.ofSeconds(40), i -> i == 1 || i == 4));
  }

  @Test
  void farMemberReconnectsAfterACut() {
    SimCluster cluster = SimCluster.connected(2, 14);
    Runnable heal = cluster.network().cut((_, _) -> true);
    cluster.run(Duration.ofMinutes(2));
    assertTrue(cluster.converges(1, Duration.ofSeconds(1)));
    cluster.machine(1).slow(Duration.ofSeconds(2));
    cluster.machine(0).slow(Duration.ofSeconds(2));
    heal.run();
    assertTrue(cluster.converges(2, Duration.ofSeconds(30)));
  }

  @Test
  void suspicionOfOldIncarnationIsIgnored() {
    SimCluster cluster = SimCluster.connected(5, 12);
    GossipNode victim = cluster.node(1);
    cluster.node(0).members().suspect(new Suspect(1, "n00001", "n00000"));
    cluster.run(Duration.ofSeconds(2));
    assertEquals(2, victim.members().self().incarnation());
    GossipPeer seen = Objects.requireNonNull(cluster.node(0).members().peer("n00001"));
    assertEquals(Liveness.ALIVE, seen.state());
    cluster.node(0).members().suspect(new Suspect(1, "n00001", "n00000"));
    assertEquals(Liveness.ALIVE, seen.state());
    assertTrue(victim.members().refutations() == 1);
  }

  @Test
  void newTagsReachAllMembers() {
    SimCluster cluster = SimCluster.connected(50, 13);
    cluster.run(Duration.ofSeconds(1));
    cluster.node(9).retag(Map.of("role", "manager"));
    assertTrue(
        cluster.everywhere(
            node ->
                "manager"
                    .equals(
                        Objects.requireNonNull(node.members().peer("n00009")).tags().get("role")),
            i -> false,
            Duration.ofMillis(400)));
  }

  @Test
  void memberThatMissesNobodyWakesOnlyForProbesAndExchanges() {
    SimCluster cluster = SimCluster.joined(1, 15);
    cluster.run(Duration.ofSeconds(10));
    long before = cluster.network().time().ran();
    cluster.run(Duration.ofSeconds(60));
    long wakeUps = cluster.network().time().ran() - before;
    assertTrue(wakeUps <= 61 + 3, wakeUps + " in a minute");
  }

  @Test
  void seedThatIsAddedLaterIsReached() {
    SimCluster cluster = SimCluster.joined(3, 16);
    SimMachine machine = cluster.network().machine();
    AtomicReference<List<Address>> seeds = new AtomicReference<>(List.of());
    GossipNode late =
        new GossipNode(
            new NodeConfig("late", machine.address(), Map.of(), Timing.lan()),
            machine,
            machine,
            cluster.network().random(),
            seeds::get,
            new Counters(),
            node -> new NoPayload());
    machine.run(late);
    late.start();
    cluster.run(Duration.ofSeconds(10));
    assertEquals(1, late.members().living());
    seeds.set(List.of(cluster.machine(0).address()));
    assertTrue(cluster.converges(4, Duration.ofSeconds(5)));
  }

  @Test
  void sameSeedGivesSameRun() {
    assertEquals(seededRun(), seededRun());
  }

  private static List<String> seededRun() {
    SimCluster cluster = SimCluster.connected(20, 14);
    cluster.network().loss(0.2);
    cluster.machine(3).kill();
    cluster.run(Duration.ofSeconds(30));
    return cluster.watch(0).seen;
  }

  @Test
  void seedsThatAreLongGoneDoNotDelayHealing() {
    SimNetwork network = new SimNetwork(5);
    List<SimMachine> machines = Stream.generate(network::machine).limit(242).toList();
    List<Address> seeds = machines.stream().map(SimMachine::address).toList();
    List<GossipNode> nodes = new ArrayList<>();
    for (SimMachine machine : machines.subList(0, 2)) {
      NodeConfig config =
          new NodeConfig("n" + nodes.size(), machine.address(), Map.of(), Timing.lan());
      nodes.add(
          new GossipNode(
              config,
              machine,
              machine,
              network.random(),
              () -> seeds,
              new Counters(),
              _ -> new NoPayload()));
      machine.run(nodes.getLast());
    }
    nodes.forEach(GossipNode::start);
    network.time().run(Duration.ofSeconds(15));
    Runnable heal = network.cut((_, _) -> true);
    network.time().run(Duration.ofMinutes(2));
    assertEquals(1, nodes.getFirst().members().living());

    heal.run();
    network.time().run(Duration.ofSeconds(8));

    assertEquals(2, nodes.getFirst().members().living());
  }
}
