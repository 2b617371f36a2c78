package io.meshd.daemon.floating;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.floating.Claim.Role;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Runs the election of 2 to 8 simulated nodes on a link, each scenario with many seeds. */
class ElectionTest {
  private static final int SECOND = 4;

  private static final class Machine {
    final String id;
    final String mac;
    Election election = Election.START;

    /** The claim that gossip has delivered, which is a tick late. */
    Claim claim;

    @Nullable String heard;
    boolean present;
    boolean daemon = true;
    boolean cable = true;
    boolean gossips = true;
    boolean able = true;
    boolean stopping;
    int cost;

    Machine(Random random) {
      id = Long.toHexString(random.nextLong());
      mac = Long.toHexString(random.nextLong());
      claim = new Claim(Role.UNABLE, 0, mac);
    }
  }

  private static final class Lan {
    final List<Machine> machines = new ArrayList<>();
    final Random random;

    /** The machine in the clients' neighbor caches. */
    @Nullable Machine cached;

    int probes;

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
      self.claim = new Claim(self.election.role(), self.cost, self.mac);
      List<Machine> neighbors =
          machines.stream().filter(other -> other != self && other.cable && self.cable).toList();
      Map<String, Claim> claims = new HashMap<>();
      neighbors.stream()
          .filter(other -> other.gossips && self.gossips)
          .forEach(other -> claims.put(other.id, other.claim));
      self.election =
          self.election.next(
              new Election.View(
                  "192.0.2.50",
                  self.id,
                  self.able ? self.mac : null,
                  self.cost,
                  claims,
                  self.heard,
                  self.present,
                  random.nextInt(4) == 0,
                  2 * (claims.size() + 1) <= machines.size(),
                  self.stopping));
      self.heard = null;
      self.present = self.election.role().hasAddress();
      if (self.election.announces() && self.cable) {
        neighbors.forEach(other -> other.heard = self.mac);
        cached = self;
      }
      if (self.election.probes()) {
        probes++;
        neighbors.stream().filter(other -> other.present).forEach(other -> self.heard = other.mac);
      }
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
          dead.election = Election.START;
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
  void stopAndDrainHandOverWithoutGap() {
    for (Consumer<Machine> cause :
        List.<Consumer<Machine>>of(
            machine -> machine.stopping = true, machine -> machine.cost = 1)) {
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
          lan.machines.forEach(machine -> assertEquals(Role.UNABLE, machine.election.role()));
        });
  }

  @Test
  void staysWhileTheDaemonIsReplacedAndWhileOnlyGossipFails() {
    settled(
        2,
        lan -> {
          Machine holder = lan.holder();
          holder.daemon = false;
          holder.gossips = false;
          lan.assertStays(holder, 10 * SECOND);
          holder.election = Election.START;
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
  void largeClusterSendsFewProbes() {
    Lan lan = new Lan(1, 40);
    lan.run(5 * SECOND);
    lan.probes = 0;
    lan.assertStays(lan.holder(), 10 * SECOND);
    assertTrue(lan.probes <= 4 * 11, lan.probes + " probes");
  }

  @Test
  void claimsOfNewerVersionsAreReadOrIgnored() {
    Claim claim = new Claim(Role.HOLDING, 1, "02:00:00:00:00:01");
    assertEquals("HOLDING 1 02:00:00:00:00:01", claim.text());
    assertEquals(claim, Claim.parse(claim.text() + " more"));
    assertNull(Claim.parse("NEW 1 02:00:00:00:00:01"));
    assertNull(Claim.parse(""));
  }
}
