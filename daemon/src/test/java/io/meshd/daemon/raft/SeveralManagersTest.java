package io.meshd.daemon.raft;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
@Tag("slow")
final class SeveralManagersTest {
  @TempDir Path root;

  @Test
  void joiningManagersReceiveAllEntries() throws Exception {
    // No election: the first manager leads, however late its heartbeats are.
    try (ManagerGroup managers = new ManagerGroup(root).electionTimeout(Duration.ofMinutes(10))) {
      managers.open("n1", new AtomixLog.Start.First());
      managers.proposeAll("n1", "a", 50);
      managers.join("n2");
      assertEquals(50, managers.machine("n2").entries().size());
      managers.proposeAll("n2", "b", 50);
      managers.join("n3");
      assertEquals(100, managers.machine("n3").entries().size());
      assertEquals("101", managers.propose("n3", "last"));
      for (String node : managers.nodes()) {
        managers.log(node).catchUp().get(90, TimeUnit.SECONDS);
        assertEquals(
            managers.machine("n1").entries(), managers.machine(node).entries(), "on " + node);
        assertEquals(3, managers.log(node).members().size());
        assertEquals(managers.log("n1").member(), managers.log(node).leader());
      }
      await().untilAsserted(() -> assertFalse(managers.log("n1").reachable().containsValue(false)));
      assertEquals(3, managers.log("n1").reachable().size());
    }
  }

  @Test
  void followerLeadsAfterLeaderStopped() throws Exception {
    try (ManagerGroup managers = new ManagerGroup(root).begin("n1", "n2", "n3")) {
      managers.proposeAll("n2", "a", 10);
      managers.stop("n1");
      String leader = managers.awaitLeader();
      assertNotEquals("n1", leader);
      assertEquals("11", managers.propose("n2", "b"));
      assertEquals("12", managers.propose("n3", "c"));
      managers.again("n1");
      managers.assertSameEntries("n2", "n1");
    }
  }

  @Test
  void orderlyStopKeepsLogAvailable() throws Exception {
    // No follower notices in time that the leader is silent.
    try (ManagerGroup managers =
        new ManagerGroup(root).electionTimeout(Duration.ofMinutes(10)).begin("n1", "n2", "n3")) {
      managers.propose("n2", "a");
      managers.stepDown("n1");
      assertEquals("2", managers.propose("n2", "b"));
      await().until(() -> !managers.log("n1").isLeader());
    }
  }

  @Test
  void restartedManagerReportsNoLeaderWhileAlone() throws Exception {
    // The read fails at this limit.
    try (ManagerGroup managers =
        new ManagerGroup(root).proposalLimit(Duration.ofSeconds(10)).begin("n1", "n2", "n3")) {
      managers.propose("n1", "a");
      managers.nodes().forEach(managers::stop);
      managers.again("n2");
      assertEquals(null, managers.log("n2").leader());
      ExecutionException none =
          assertThrows(
              ExecutionException.class,
              () -> managers.log("n2").catchUp().get(90, TimeUnit.SECONDS));
      assertInstanceOf(ReplicatedLog.NoLeaderException.class, none.getCause());
      managers.again("n3");
      assertEquals("2", managers.propose("n2", "b"));
    }
  }

  @Test
  void abstainingMemberElectsNobody() throws Exception {
    try (ManagerGroup managers = new ManagerGroup(root).begin("n1", "n2", "n3")) {
      managers.nodes().forEach(managers::stop);
      managers.again("n2").abstain(Duration.ofMinutes(10));
      managers.again("n3");
      assertThrows(
          TimeoutException.class, () -> managers.log("n3").catchUp().get(3, TimeUnit.SECONDS));
      managers.log("n2").abstain(Duration.ZERO);
      assertEquals("1", managers.propose("n2", "a"));
    }
  }

  @Test
  void removedMemberIsNotifiedAndOthersContinue() throws Exception {
    try (ManagerGroup managers = new ManagerGroup(root).begin("n1", "n2", "n3")) {
      CountDownLatch removed = new CountDownLatch(1);
      managers.log("n3").onRemoved(removed::countDown);
      managers.log("n2").remove(managers.log("n3").member()).get(90, TimeUnit.SECONDS);
      assertTrue(removed.await(90, TimeUnit.SECONDS));
      managers.stop("n3");
      await().until(() -> managers.log("n2").members().size() == 2);
      assertEquals("1", managers.propose("n2", "a"));
    }
  }

  /** All join at the same time, as after one command with several names. */
  @Test
  void severalManagersJoinAtOnce() throws Exception {
    // The leader has ten of these to contact a new member, and takes long for four at once.
    try (ManagerGroup managers =
        new ManagerGroup(root).electionTimeout(Duration.ofSeconds(5)).begin("n1")) {
      for (List<String> nodes : List.of(List.of("n2", "n3"), List.of("n4", "n5", "n6", "n7"))) {
        CountDownLatch go = new CountDownLatch(1);
        List<CompletableFuture<Void>> joined = new ArrayList<>();
        for (String node : nodes) {
          joined.add(
              CompletableFuture.runAsync(
                  () -> {
                    try {
                      go.await();
                      managers.join(node);
                    } catch (IOException | InterruptedException e) {
                      throw new CompletionException(e);
                    }
                  },
                  Thread.ofVirtual()::start));
        }
        go.countDown();
        for (CompletableFuture<Void> each : joined) {
          each.get(90, TimeUnit.SECONDS);
        }
      }
      await().until(() -> managers.log("n1").members().size() == 7);
      assertEquals("1", managers.propose("n7", "a"));
    }
  }

  /** Whether the leader cannot reach the member. On a busy machine any manager may lead. */
  private static boolean isUnreachable(ManagerGroup managers, String member) {
    return managers.nodes().stream()
        .anyMatch(node -> Boolean.FALSE.equals(managers.log(node).reachable().get(member)));
  }

  @Test
  void removesDeadMemberButKeepsQuorum() throws Exception {
    try (ManagerGroup managers = new ManagerGroup(root).begin("n1", "n2", "n3")) {
      String n2 = managers.log("n2").member();
      String n3 = managers.log("n3").member();
      managers.stop("n3");
      await().until(() -> isUnreachable(managers, n3));
      ExecutionException refused =
          assertThrows(
              ExecutionException.class,
              () -> managers.log("n1").remove(n2).get(90, TimeUnit.SECONDS));
      assertTrue(refused.toString().endsWith(RaftConfiguration.LOSES_QUORUM), refused.toString());
      managers.log("n1").remove(n3).get(90, TimeUnit.SECONDS);
      // Repeats the request, as a client does that got no answer.
      managers.log("n1").remove(n3).get(90, TimeUnit.SECONDS);
      assertEquals(List.of(managers.log("n1").member(), n2), managers.log("n1").members());
      managers.log("n1").remove(n2).get(90, TimeUnit.SECONDS);
      managers.stop("n2");
      assertEquals("1", managers.propose("n1", "alone"));
    }
  }

  @Test
  void returningMemberIsServedAtOnce() throws Exception {
    // The member must get the log within this limit. Atomix would contact it ever more rarely.
    try (ManagerGroup managers =
        new ManagerGroup(root).proposalLimit(Duration.ofSeconds(10)).begin("n1", "n2", "n3")) {
      managers.network.vanish("n3");
      long back = System.nanoTime() + Duration.ofSeconds(8).toNanos();
      while (System.nanoTime() < back) {
        managers.propose("n1", "meanwhile");
        TimeUnit.MILLISECONDS.sleep(20); // keeps a light load
      }
      managers.network.appear("n3");
      managers.assertSameEntries("n1", "n3");
    }
  }

  @Test
  void leaderCanRemoveItself() throws Exception {
    try (ManagerGroup managers = new ManagerGroup(root).begin("n1", "n2", "n3")) {
      managers.propose("n1", "a");
      managers.log("n1").remove(managers.log("n1").member()).get(90, TimeUnit.SECONDS);
      managers.stop("n1");
      assertEquals("2", managers.propose("n2", "b"));
      assertEquals(2, managers.log("n2").members().size());
    }
  }

  @Test
  void repeatedRemovalOfMemberSucceeds() throws Exception {
    try (ManagerGroup managers = new ManagerGroup(root).begin("n1", "n2", "n3")) {
      String n1 = managers.log("n1").member();
      var asked = managers.log("n1").remove(n1);
      await()
          .pollInterval(Duration.ofMillis(1))
          .until(() -> managers.log("n2").isLeader() || managers.log("n3").isLeader());
      String leader = managers.log("n2").isLeader() ? "n2" : "n3";
      String other = leader.equals("n2") ? "n3" : "n2";
      managers.log(leader).remove(n1).get(90, TimeUnit.SECONDS);
      // The removal of a former member gets the same answer.
      managers.log(leader).remove(n1).get(90, TimeUnit.SECONDS);
      managers.log(leader).remove(managers.log(other).member()).get(90, TimeUnit.SECONDS);
      assertEquals("1", managers.propose(leader, "alone"));
      await().until(() -> managers.log(leader).isLeader());
      asked.get(90, TimeUnit.SECONDS);
    }
  }

  @Test
  void forcedNewClusterKeepsAllEntries() throws Exception {
    try (ManagerGroup managers = new ManagerGroup(root).begin("n1", "n2", "n3")) {
      managers.proposeAll("n2", "a", 20);
      managers.log("n3").catchUp().get(90, TimeUnit.SECONDS);
      String before = managers.log("n3").member();
      managers.nodes().forEach(managers::stop);
      String name = AtomixLog.forceAlone(managers.folder("n3"), managers.keysOf("n3"));
      assertNotEquals(before, name);
      managers.again("n3");
      assertTrue(managers.log("n3").isLeader());
      assertEquals(List.of(name), managers.log("n3").members());
      assertEquals("21", managers.propose("n3", "b"));
      // The two others still have the old configuration, but cannot reach the renamed member.
      managers.again("n1");
      managers.again("n2");
      managers.propose("n1", "other");
      assertEquals("22", managers.propose("n3", "c"));
      assertEquals(List.of(name), managers.log("n3").members());
    }
  }

  /** A slow machine only makes the heartbeats take longer. */
  @Test
  void idleLeaderSendsEachHeartbeatOnce() throws Exception {
    try (ManagerGroup managers = new ManagerGroup(root).begin("n1", "n2", "n3")) {
      managers.propose("n1", "a");
      int count = 30;
      CountDownLatch appends = new CountDownLatch(count);
      long began = System.nanoTime();
      managers.network.refuse(
          (to, subject) -> {
            if (to.equals("n2") && subject.endsWith("/append")) {
              appends.countDown();
            }
            return false;
          });

      appends.await();

      // Some appends carry the sessions' keep-alive entries.
      Duration least =
          AtomixLog.Settings.of(root, managers.keysOf("n1"))
              .heartbeat()
              .multipliedBy(count * 2 / 3);
      Duration took = Duration.ofNanos(System.nanoTime() - began);
      assertTrue(took.compareTo(least) > 0, count + " appends in " + took);
    }
  }
}
