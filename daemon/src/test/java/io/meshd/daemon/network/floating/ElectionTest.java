package io.meshd.daemon.network.floating;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.network.floating.Claim.Role;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the election of 2 to 8 simulated nodes on a link, each scenario with many seeds. */
@Tag("slow")
class ElectionTest {
  private static final int SECOND = 4;
  private static final String ADDRESS = "192.0.2.50";

  /** The cost of a node that reaches no task. */
  private static final int NO_TASK = 2;

  private static final class Machine {
    final String id;
    final String mac;
    final List<String> messages = new ArrayList<>();
    Participant participant;

    /** The claim that gossip has delivered, which is a tick late. */
    Claim claim;

    @Nullable String heard;
    boolean present;
    boolean daemon = true;
    boolean cable = true;
    boolean gossips = true;
    boolean able = true;
    boolean forwarded = true;
    boolean stopping;
    int cost;

    Machine(Random random) {
      id = Long.toHexString(random.nextLong());
      mac = Long.toHexString(random.nextLong());
      claim = new Claim(Role.UNABLE, 0, mac, null);
      participant = new Participant(ADDRESS, id, mac);
    }

    void restart() {
      participant = new Participant(ADDRESS, id, mac);
    }

    boolean onLink() {
      return cable && forwarded;
    }

    boolean inCluster() {
      return cable && gossips;
    }
  }

  private static final class Lan {
    final List<Machine> machines = new ArrayList<>();
    final Random random;

    /** The machine in the clients' neighbor caches. */
    @Nullable Machine cached;

    int probes;
    int broadcasts;

    Lan(int seed, int nodes) {
      random = new Random(seed);
      for (int i = 0; i < nodes; i++) {
        machines.add(new Machine(random));
      }
    }

    void run(int ticks) {
      for (int i = 0; i < ticks; i++) {
        Collections.shuffle(machines, random);
        machines.stream().filter(machine -> machine.daemon).forEach(this::tick);
      }
    }

    private void tick(Machine self) {
      self.claim = self.participant.claim();
      List<Machine> neighbors =
          machines.stream()
              .filter(other -> other != self && other.onLink() && self.onLink())
              .toList();
      Map<String, Claim> claims = new HashMap<>();
      Set<String> lost = new HashSet<>();
      for (Machine other : machines) {
        if (other != self && other.inCluster() && self.inCluster()) {
          claims.put(other.id, other.claim);
        } else if (other != self) {
          lost.add(other.id);
        }
      }
      Participant.Output output =
          self.participant.tick(
              new Participant.Situation(
                  new Contact(lost, machines.size()),
                  claims,
                  1,
                  self.cost / 2,
                  self.cost % 2 == 1,
                  self.stopping || !self.able),
              self.messages,
              self.heard,
              self.present,
              random.nextInt(4) == 0);
      self.heard = null;
      self.messages.clear();
      self.present = self.participant.claim().role().hasAddress();
      if (output.announce() && self.onLink()) {
        broadcasts++;
        neighbors.forEach(other -> other.heard = self.mac);
        cached = self;
      }
      if (output.probe()) {
        String asked = self.participant.claim().hears();
        probes++;
        broadcasts += asked == null ? 1 : 0;
        neighbors.stream()
            .filter(other -> other.present && (asked == null || asked.equals(other.mac)))
            .forEach(other -> self.heard = other.mac);
      }
      String message = output.message();
      if (message != null) {
        broadcasts++;
        neighbors.forEach(other -> other.messages.add(message));
      }
    }

    List<Machine> standbys() {
      return machines.stream().filter(machine -> !machine.present).toList();
    }

    List<Machine> holders() {
      return machines.stream().filter(machine -> machine.present).toList();
    }

    /** The only holder, to which the clients send. */
    Machine holder() {
      assertEquals(1, holders().size());
      assertSame(holders().getFirst(), cached);
      return holders().getFirst();
    }

    void assertStays(Machine holder, int ticks) {
      for (int i = 0; i < ticks; i++) {
        run(1);
        assertSame(holder, holder());
      }
    }

    /** Runs while the clients' packets always reach a machine with the address. */
    void runWithoutGap(int ticks) {
      for (int i = 0; i < ticks; i++) {
        run(1);
        assertTrue(cached != null && cached.present);
      }
    }
  }

  private static void settled(int leastNodes, Consumer<Lan> scenario) {
    for (int seed = 0; seed < 20; seed++) {
      Lan lan = new Lan(seed, leastNodes + seed % (9 - leastNodes));
      lan.run(3 * SECOND + seed);
      try {
        var _ = lan.holder();
        scenario.accept(lan);
      } catch (AssertionError e) {
        throw new AssertionError("seed " + seed, e);
      }
    }
  }

  @Test
  void movesWithinThreeSecondsOfPowerLossAndDoesNotMoveBack() {
    settled(
        2,
        lan -> {
          Machine dead = lan.holder();
          dead.daemon = false; // gossip has not noticed yet
          dead.present = false;
          lan.run(3 * SECOND);
          Machine next = lan.holder();
          dead.restart();
          dead.daemon = true;
          lan.assertStays(next, 20 * SECOND);
        });
  }

  @Test
  void movesWhenTheBestStandbyDiesWithTheHolder() {
    settled(
        3,
        lan -> {
          List<Machine> dead = List.of(lan.holder(), lan.machines.getFirst());
          dead.forEach(machine -> machine.daemon = false);
          dead.forEach(machine -> machine.present = false);
          lan.run(4 * SECOND);
          assertFalse(dead.contains(lan.holder()));
        });
  }

  @Test
  void stopDrainAndLossOfTasksHandOverWithoutGap() {
    for (Consumer<Machine> cause :
        List.<Consumer<Machine>>of(
            machine -> machine.stopping = true,
            machine -> machine.cost = 1,
            machine -> machine.cost = NO_TASK)) {
      settled(
          2,
          lan -> {
            Machine old = lan.holder();
            cause.accept(old);
            lan.runWithoutGap(8 * SECOND);
            Machine next = lan.holder();
            assertNotSame(old, next);
            old.cost = 0;
            lan.assertStays(next, 10 * SECOND);
          });
    }
  }

  @Test
  void drainedNodeKeepsTheAddressIfNoOtherCanHoldIt() {
    settled(
        2,
        lan -> {
          Machine holder = lan.holder();
          lan.machines.forEach(machine -> machine.able = machine == holder);
          holder.cost = 1;
          lan.assertStays(holder, 10 * SECOND);
        });
  }

  @Test
  void allNodesCanStopTogether() {
    settled(
        2,
        lan -> {
          lan.machines.forEach(machine -> machine.stopping = true);
          lan.run(3 * SECOND);
          lan.machines.forEach(
              machine -> assertEquals(Role.UNABLE, machine.participant.claim().role()));
        });
  }

  @Test
  void staysWhileTheDaemonIsReplaced() {
    settled(
        2,
        lan -> {
          Machine holder = lan.holder();
          holder.daemon = false;
          holder.gossips = false;
          lan.assertStays(holder, 10 * SECOND);
          holder.restart();
          holder.gossips = true;
          holder.daemon = true;
          lan.assertStays(holder, 10 * SECOND);
        });
  }

  @Test
  void majorityKeepsTheAddressWhenPartitionHealsBeforeGossip() {
    settled(
        3,
        lan -> {
          Machine cut = lan.random.nextBoolean() ? lan.holder() : lan.machines.getFirst();
          cut.cable = false;
          cut.gossips = false;
          lan.run(5 * SECOND + lan.random.nextInt(40));
          assertEquals(2, lan.holders().size());
          List<Machine> serving = lan.holders().stream().filter(one -> one != cut).toList();
          cut.cable = true;
          lan.run(7 * SECOND);
          lan.assertStays(serving.getFirst(), 10 * SECOND);
        });
  }

  @Test
  void oneHolderIsLeftWhenEveryNodeWasAlone() {
    settled(
        2,
        lan -> {
          lan.machines.forEach(machine -> machine.cable = false);
          lan.run(5 * SECOND);
          assertEquals(lan.machines.size(), lan.holders().size());
          lan.machines.forEach(machine -> machine.cable = true);
          lan.run(20 * SECOND);
          lan.assertStays(lan.holder(), 10 * SECOND);
        });
  }

  @Test
  void nodesLeaveTheAddressToAnotherMachineUntilItIsGone() {
    settled(
        2,
        lan -> {
          Machine foreign = new Machine(lan.random);
          foreign.daemon = false;
          foreign.gossips = false;
          foreign.present = true;
          lan.holder().heard = foreign.mac; // it sends an ARP request
          lan.machines.add(foreign);
          lan.run(10 * SECOND);
          for (int i = 0; i < 10 * SECOND; i++) {
            lan.run(1);
            assertEquals(List.of(foreign), lan.holders());
          }
          foreign.present = false;
          lan.run(3 * SECOND);
          assertNotSame(foreign, lan.holder());
        });
  }

  @Test
  void settledClusterSendsFewProbesAndNoBroadcasts() {
    Lan lan = new Lan(1, 40);
    lan.run(70 * SECOND);
    lan.probes = 0;
    lan.broadcasts = 0;
    lan.assertStays(lan.holder(), 10 * SECOND);
    assertTrue(lan.probes <= 3 * 11, lan.probes + " probes");
    assertEquals(0, lan.broadcasts);
  }

  @Test
  void holderThatIsCutOffHandsOverEvenToADrainedNode() {
    settled(
        3,
        lan -> {
          Machine old = lan.holder();
          lan.standbys().forEach(machine -> machine.cost = lan.random.nextInt(2));
          old.gossips = false;
          lan.runWithoutGap(7 * SECOND);
          Machine next = lan.holder();
          assertNotSame(old, next);
          lan.assertStays(next, 20 * SECOND);
        });
  }

  @Test
  void holderThatIsCutOffStaysIfNoOtherNodeServes() {
    settled(
        2,
        lan -> {
          Machine holder = lan.holder();
          lan.standbys().forEach(machine -> machine.cost = NO_TASK);
          holder.gossips = false;
          lan.assertStays(holder, 20 * SECOND);
          holder.cost = NO_TASK;
          lan.assertStays(holder, 20 * SECOND);
        });
  }

  @Test
  void staysWhenMostNodesDieWithOrWithoutAllTasks() {
    settled(
        2,
        lan -> {
          Machine holder = lan.holder();
          lan.run(SECOND);
          lan.standbys().stream()
              .limit((lan.machines.size() + 1) / 2)
              .forEach(
                  machine -> {
                    machine.daemon = false;
                    machine.cable = false;
                  });
          lan.assertStays(holder, 20 * SECOND);
          lan.machines.forEach(machine -> machine.cost = NO_TASK);
          lan.assertStays(holder, 20 * SECOND);
        });
  }

  @Test
  void followsTheLastTaskWhenAllNodesAreCutOff() {
    settled(
        2,
        lan -> {
          lan.machines.forEach(machine -> machine.gossips = false);
          lan.assertStays(lan.holder(), 20 * SECOND);
          Machine serving = lan.standbys().getFirst();
          lan.machines.forEach(machine -> machine.cost = machine == serving ? 0 : NO_TASK);
          lan.runWithoutGap(7 * SECOND);
          lan.assertStays(serving, 20 * SECOND);
        });
  }

  @Test
  void newLinkThatDoesNotForwardYetTakesNothing() {
    settled(
        2,
        lan -> {
          Machine holder = lan.holder();
          Machine blocked = lan.standbys().getFirst();
          blocked.restart();
          blocked.heard = null;
          blocked.forwarded = false;
          lan.assertStays(holder, 50 * SECOND);
          blocked.forwarded = true;
          lan.assertStays(holder, 2 * SECOND);
          assertEquals(Role.STANDBY, blocked.claim.role());
        });
  }

  @Test
  void nodeWhosePortWasBlockedYieldsToTheHolderThatOthersHear() {
    settled(
        3,
        lan -> {
          Machine blocked = lan.random.nextBoolean() ? lan.holder() : lan.standbys().getFirst();
          blocked.forwarded = false;
          lan.run(25 * SECOND);
          List<Machine> serving = lan.holders().stream().filter(one -> one != blocked).toList();
          blocked.forwarded = true;
          lan.run(7 * SECOND);
          lan.assertStays(serving.getFirst(), 10 * SECOND);
        });
  }

  @Test
  void ignoresMalformedMessagesAndThoseOfReachableNodes() {
    Candidates candidates = new Candidates(ADDRESS, "n1");
    candidates.tick(
        new Contact(Set.of("n2"), 3),
        List.of(
            "",
            "meshd 192.0.2.50 n2",
            "meshd 192.0.2.50 n2 false STANDBY x -",
            "meshd 192.0.2.51 n2 false STANDBY 0 -",
            "meshd 192.0.2.50 n3 false STANDBY 0 -"));
    assertEquals(Map.of(), candidates.claims(Map.of(), 1));
  }

  @Test
  void claimsOfNewerVersionsAreReadOrIgnored() {
    Claim claim = new Claim(Role.HOLDING, 1, "02:00:00:00:00:01", null);
    assertEquals("HOLDING 1 02:00:00:00:00:01", claim.text());
    assertEquals(claim, Claim.parse(claim.text() + " more"));
    assertNull(Claim.parse("NEW 1 02:00:00:00:00:01"));
    assertNull(Claim.parse(""));
  }
}
