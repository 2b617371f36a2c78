package io.meshd.daemon.raft;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.protocol.PollRequest;
import io.atomix.protocols.raft.protocol.PollResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiPredicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** One of three managers restarts with lost or changed data on its disk. */
@Timeout(300)
@Tag("slow")
final class DamagedMemberTest {
  @TempDir Path root;

  @FunctionalInterface
  private interface Harm {
    void to(Path folder) throws IOException;
  }

  private void rejoinsUnderNewName(Harm harm) throws Exception {
    try (ManagerGroup managers = new ManagerGroup(root).begin("n1", "n2", "n3")) {
      managers.proposeAll("n2", "entry-", 60);
      managers.log("n3").catchUp().get(90, TimeUnit.SECONDS);
      String before = managers.log("n3").member();
      managers.stop("n3");
      harm.to(managers.folder("n3"));
      managers.propose("n1", "meanwhile");
      managers.again("n3");
      assertNotEquals(before, managers.log("n3").member());
      awaitRejoined(managers);
      assertEquals(1, Damage.all(root, "n3.damaged-*").size());
      // The member has a vote again, so another one can stop.
      managers.stop("n1");
      assertEquals("62", managers.propose("n3", "after"));
    }
  }

  /** Waits until n3 has the log and knows that it votes, and its former names are removed. */
  private static void awaitRejoined(ManagerGroup managers) throws Exception {
    await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(
            () -> {
              assertEquals(managers.names(), managers.log("n1").members());
              assertEquals(managers.names(), managers.log("n3").members());
              assertTrue(
                  managers.nodes().stream()
                      .map(node -> managers.log(node).reachable().values())
                      .anyMatch(voters -> Collections.frequency(voters, true) == 3));
            });
    assertFalse(Rejoin.isBegun(managers.folder("n3")));
    managers.assertSameEntries("n1", "n3");
  }

  @Test
  void interruptedRejoinBeginsAgainButKeepsLogOnceItMayVote() throws Exception {
    try (ManagerGroup managers = new ManagerGroup(root).begin("n1", "n2", "n3")) {
      managers.proposeAll("n1", "entry-", 20);
      managers.log("n3").catchUp().get(90, TimeUnit.SECONDS);
      managers.stop("n3");
      Path folder = managers.folder("n3");
      Damage.flip(Damage.only(folder, "*.log"), 10);
      Path oldest = Files.createDirectory(root.resolve("n3.damaged-20010101-000000"));
      Files.createDirectory(root.resolve("n3.damaged-20020101-000000"));

      // Stopped as a member that has not removed its former name.
      managers.network.refuse((_, subject) -> subject.endsWith("leave"));
      String first = managers.again("n3").member();
      await()
          .atMost(Duration.ofSeconds(60))
          .until(() -> managers.log("n1").members().contains(first));
      managers.stop("n3");
      assertEquals(2, Damage.all(root, "n3.damaged-*").size());
      assertFalse(Files.exists(oldest));
      IOException refusal =
          assertThrows(
              IOException.class, () -> AtomixLog.forceAlone(folder, managers.keysOf("n3")));
      assertTrue(String.valueOf(refusal.getMessage()).contains("on another manager"));

      // Stopped after it has asked for its vote, which it may have got for all it knows.
      AtomicBoolean asked = new AtomicBoolean();
      managers.network.refuse(
          (_, subject) -> {
            boolean vote = subject.endsWith("reconfigure");
            asked.compareAndSet(false, vote);
            return vote;
          });
      String second = managers.again("n3").member();
      assertNotEquals(first, second);
      await().atMost(Duration.ofSeconds(60)).untilTrue(asked);
      managers.stop("n3");

      managers.network.heal();
      assertEquals(second, managers.again("n3").member());
      awaitRejoined(managers);
    }
  }

  /** The leader notices the damage only when it sends the snapshot, and must make way then. */
  @Test
  void memberCatchesUpAlthoughLeadersSnapshotIsCorrupt() throws Exception {
    try (ManagerGroup managers = new ManagerGroup(root).segments(1 << 18).begin("n1", "n2", "n3")) {
      managers.stop("n3");
      managers.proposeAll("n1", "x".repeat(30_000), 10);
      await()
          .atMost(Duration.ofSeconds(60))
          .until(
              () -> {
                managers.propose("n1", "x"); // a snapshot is completed after the next entry
                return Files.notExists(managers.folder("n1").resolve("meshd-1.log"))
                    && Files.notExists(managers.folder("n2").resolve("meshd-1.log"));
              });
      String leader = managers.awaitLeader();
      Damage.flipMiddle(Damage.only(managers.folder(leader), "*.sealed"));
      managers.again("n3").catchUp().get(90, TimeUnit.SECONDS);
      managers.assertSameEntries(leader.equals("n1") ? "n2" : "n1", "n3");
    }
  }

  @Test
  void rejoinsAfterFlippedBitInLog() throws Exception {
    rejoinsUnderNewName(folder -> Damage.flip(Damage.only(folder, "*.log"), 30));
  }

  @Test
  void rejoinsAfterTornTailOfLog() throws Exception {
    rejoinsUnderNewName(folder -> Damage.tear(Damage.only(folder, "*.log"), 59));
  }

  @Test
  void rejoinsAfterMissingSegment() throws Exception {
    rejoinsUnderNewName(folder -> Files.delete(Damage.only(folder, "*.log")));
  }

  @Test
  void rejoinsAfterDamagedVoteFile() throws Exception {
    rejoinsUnderNewName(folder -> Files.write(folder.resolve("promises"), new byte[224]));
  }

  @Test
  void rejoinsAfterLossOfUncommittedEntries() throws Exception {
    try (ManagerGroup managers = new ManagerGroup(root).begin("n1", "n2", "n3")) {
      managers.proposeAll("n1", "entry-", 20);
      managers.stop("n3");
      PersistentVote promises = PersistentVote.open(managers.folder("n3"));
      long index = promises.index();
      promises.acknowledge(index + 5, promises.term());
      promises.close();
      managers.again("n3");
      await()
          .atMost(Duration.ofSeconds(60))
          .until(() -> managers.log("n1").members().contains(managers.log("n3").member()));
      assertEquals(1, Damage.all(root, "n3.damaged-*").size());
    }
  }

  @Test
  void replacedUncommittedEntriesAreNoDamage() throws Exception {
    try (ManagerGroup managers = new ManagerGroup(root).begin("n1", "n2", "n3")) {
      managers.proposeAll("n1", "entry-", 5);
      String cut = "n1";
      managers.network.isolate(cut);
      // This entry is not replicated, because its leader is isolated.
      var _ = managers.log(cut).propose(new byte[] {'x'});
      await().until(() -> !cut.equals(managers.leader()) && managers.leader() != null);
      managers.propose("n2", "b");
      managers.network.heal();
      assertEquals(3, managers.log("n2").members().size());
      await()
          .atMost(Duration.ofSeconds(60))
          .until(() -> managers.machine(cut).entries().contains("b"));
      String name = managers.log(cut).member();
      managers.stop(cut);
      managers.again(cut);
      assertEquals(name, managers.log(cut).member());
      assertEquals(List.of(), Damage.all(root, cut + ".damaged-*"));
    }
  }

  @Test
  void oneOfTwoIsToldToForceNewCluster() throws Exception {
    Logger logger = (Logger) LoggerFactory.getLogger(AtomixLog.class);
    ListAppender<ILoggingEvent> logged = new ListAppender<>();
    logged.list = new CopyOnWriteArrayList<>();
    logged.start();
    logger.addAppender(logged);
    try (ManagerGroup managers = new ManagerGroup(root).begin("n1", "n2")) {
      managers.proposeAll("n2", "entry-", 20);
      managers.stop("n2");
      Damage.flip(Damage.only(managers.folder("n2"), "*.log"), 10);
      managers.again("n2");
      String advice = "'meshctl swarm init --force-new-cluster' on the other manager";
      assertTrue(
          logged.list.stream().anyMatch(line -> line.getFormattedMessage().contains(advice)));
    } finally {
      logger.detachAppender(logged);
    }
  }

  /** As after a crash between the deletion of the log and the first entries after a snapshot. */
  @Test
  void memberWithSnapshotAndEmptyLogElectsNoStaleCandidate() throws Exception {
    try (ManagerGroup managers = new ManagerGroup(root).segments(1 << 14).begin("n1", "n2")) {
      Path folder = managers.folder("n2");
      while (Damage.all(folder, "*.sealed").isEmpty()) {
        managers.propose("n1", "x".repeat(1000));
      }
      MemberId candidate = MemberId.from(managers.log("n1").member());
      LogStatus end = managers.log("n1").status();
      managers.stop("n1");
      managers.stop("n2");
      for (Path file : Damage.all(folder, "{*.log,acknowledged}")) {
        Files.delete(file);
      }
      try (PersistentVote promises = PersistentVote.open(folder)) {
        promises.acknowledge(1, end.term());
      }
      MemberId voter = MemberId.from(managers.again("n2").member());
      RaftMessages messages = new RaftMessages(managers.network.node("n1"), candidate.id());
      BiPredicate<Long, Long> accepts =
          (index, term) ->
              messages
                  .<PollRequest, PollResponse>request(
                      voter, "poll", new PollRequest(end.term() + 9, candidate.id(), index, term))
                  .join()
                  .accepted();
      assertFalse(accepts.test(2L, end.term()), "it lacks entries of the snapshot");
      assertFalse(accepts.test(end.last(), end.term() - 1), "its entries are of an older term");
      assertTrue(accepts.test(end.last(), end.term()));
    }
  }
}
