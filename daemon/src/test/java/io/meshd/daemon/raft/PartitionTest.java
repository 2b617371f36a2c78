package io.meshd.daemon.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(600)
@Tag("slow")
final class PartitionTest {
  @TempDir Path root;

  @Test
  void isolatedLeaderReturnsNoStaleReads() throws Exception {
    // The read fails at this limit.
    try (ManagerGroup managers =
        new ManagerGroup(root).proposalLimit(Duration.ofSeconds(10)).begin("n1", "n2", "n3")) {
      managers.propose("n1", "a");
      managers.network.isolate("n1");
      // Asks at once, while it still believes that it leads.
      CompletableFuture<Void> read = managers.log("n1").catchUp();
      await()
          .atMost(Duration.ofSeconds(60))
          .until(() -> managers.log("n2").isLeader() || managers.log("n3").isLeader());
      managers.propose("n2", "b");
      ExecutionException stale =
          assertThrows(ExecutionException.class, () -> read.get(60, TimeUnit.SECONDS));
      assertInstanceOf(ReplicatedLog.NoLeaderException.class, stale.getCause());
      assertFalse(managers.log("n1").isLeader());
      managers.network.heal();
      catchUp(managers, "n1");
      assertEquals(List.of("a", "b"), managers.machine("n1").entries());
    }
  }

  /** Retries, because on a busy machine a member may know no leader for a while. */
  private static void catchUp(ManagerGroup managers, String node) {
    await()
        .atMost(Duration.ofSeconds(90))
        .ignoreExceptionsInstanceOf(ExecutionException.class)
        .untilAsserted(() -> managers.log(node).catchUp().get(90, TimeUnit.SECONDS));
  }

  /** Pre-vote: a member that returns or receives nothing cannot unseat the leader. */
  @Test
  void memberThatReceivesNothingUnseatsNoLeader() throws Exception {
    // Long enough for late heartbeats of a busy machine. Short enough for n3 to start elections.
    try (ManagerGroup managers =
        new ManagerGroup(root).electionTimeout(Duration.ofSeconds(2)).begin("n1", "n2", "n3")) {
      AtomicInteger changes = new AtomicInteger();
      managers.log("n1").onRole(leads -> changes.incrementAndGet());
      await().until(() -> changes.get() == 1);
      // One-way loss: messages from n3 arrive, messages to n3 do not.
      managers.network.cut("n1", "n3");
      managers.network.cut("n2", "n3");
      writeFor(managers, Duration.ofSeconds(6));
      managers.network.heal();
      writeFor(managers, Duration.ofSeconds(2));
      // Only the leader's messages to n3 are lost; the two followers reach each other.
      managers.network.cut("n1", "n3");
      writeFor(managers, Duration.ofSeconds(6));
      managers.network.heal();
      managers.network.isolate("n3");
      writeFor(managers, Duration.ofSeconds(6));
      managers.network.heal();
      writeFor(managers, Duration.ofSeconds(2));
      assertTrue(managers.log("n1").isLeader());
      assertEquals(1, changes.get(), "the leader changed");
      await()
          .atMost(Duration.ofSeconds(60))
          .untilAsserted(
              () ->
                  assertEquals(managers.machine("n1").entries(), managers.machine("n3").entries()));
    }
  }

  private static void writeFor(ManagerGroup managers, Duration time) throws Exception {
    long end = System.nanoTime() + time.toNanos();
    while (System.nanoTime() - end < 0) {
      managers.propose("n2", "w");
      TimeUnit.MILLISECONDS.sleep(20); // keeps a light load
    }
  }

  @Test
  void laggingFollowerReceivesLargeSnapshot() throws Exception {
    try (ManagerGroup managers = new ManagerGroup(root).segments(1 << 18).begin("n1", "n2", "n3")) {
      managers.propose("n1", "first");
      managers.stop("n3");
      String filler = "x".repeat(20_000);
      for (int batch = 0; batch < 10; batch++) {
        List<CompletableFuture<byte[]>> answers = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
          answers.add(managers.log("n2").propose((batch + ":" + i + filler).getBytes(UTF_8)));
        }
        for (CompletableFuture<byte[]> answer : answers) {
          answer.get(60, TimeUnit.SECONDS);
        }
      }
      // Up to two snapshots, of 15 s each on a busy machine, and a pause of four times as long.
      await()
          .atMost(Duration.ofMinutes(5))
          .until(
              () -> {
                managers.propose("n2", "a snapshot is completed after the next entry");
                return Damage.all(managers.folder("n1"), "*.log").size() < 4
                    && Damage.all(managers.folder("n2"), "*.log").size() < 4;
              });
      managers.again("n3");
      catchUp(managers, "n3");
      await()
          .atMost(Duration.ofSeconds(60))
          .untilAsserted(
              () ->
                  assertEquals(managers.machine("n1").entries(), managers.machine("n3").entries()));
      managers.stop("n1");
      managers.propose("n3", "last");
      // Restores the snapshot again from its own disk.
      managers.stop("n3");
      managers.again("n3");
      catchUp(managers, "n3");
      managers.assertSameEntries("n2", "n3");
    }
  }

  @Test
  void leaderThatAcceptsNoConnectionCanResign(@TempDir Path directory) throws Exception {
    try (ManagerGroup group = new ManagerGroup(directory).begin("n1", "n2", "n3")) {
      String old = group.awaitLeader();
      String other = group.follower();
      group.network.refuse((to, _) -> to.equals(old));

      await()
          .until(
              () -> {
                group.log(old).resign("its port is blocked");
                String leader = group.leader();
                return leader != null && !leader.equals(old);
              });

      assertEquals("1", group.propose(other, "a"));
    }
  }
}
