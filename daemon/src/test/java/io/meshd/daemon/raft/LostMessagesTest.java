package io.meshd.daemon.raft;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.DefaultRaftMember;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.ConfigureRequest;
import io.atomix.protocols.raft.protocol.InstallRequest;
import io.meshd.daemon.raft.TestNetwork.Interference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two managers, between which particular messages are lost or late. */
@Timeout(300)
@Tag("slow")
final class LostMessagesTest {
  private static final Duration HANG = Duration.ofSeconds(90);

  @TempDir Path root;

  @Test
  void leaderCommitsOnResponseToHeartbeat() throws Exception {
    try (ManagerGroup managers = new ManagerGroup(root).begin("n1", "n2")) {
      managers.network.interfere(
          (request, response) ->
              response && hasEntries(request) ? Interference.LOST : Interference.INTACT);
      assertEquals("1", managers.propose(managers.awaitLeader(), "a"));
      managers.network.interfere((_, _) -> Interference.INTACT);
    }
  }

  private static boolean hasEntries(TestNetwork.Request request) {
    return request.kind().equals("append")
        && !request.decode(AppendRequest.class).entries().isEmpty();
  }

  @Test
  void memberThatMissedItsPromotionIsUnreachableButVotes() throws Exception {
    try (ManagerGroup managers = new ManagerGroup(root).begin("n1")) {
      CompletableFuture<Map<String, Boolean>> atPromotion = new CompletableFuture<>();
      AtomixLog first = managers.log("n1");
      managers.network.interfere(
          (request, _) -> {
            if (request.kind().equals("configure") && isPromotion(request)) {
              atPromotion.complete(first.reachable());
            }
            return atPromotion.isDone() ? Interference.LOST : Interference.INTACT;
          });
      var joined = new FutureTask<>(() -> managers.join("n2"));
      Thread.ofVirtual().start(joined);
      assertEquals(
          List.of(false, true),
          atPromotion.get(90, TimeUnit.SECONDS).values().stream().sorted().toList());
      await().atMost(HANG).until(() -> !first.isLeader());
      managers.network.interfere((_, _) -> Interference.INTACT);
      assertEquals("1", managers.propose("n1", "a"));
      joined.get(90, TimeUnit.SECONDS);
    }
  }

  private static boolean isPromotion(TestNetwork.Request request) {
    return request.decode(ConfigureRequest.class).members().stream()
        .allMatch(member -> member.getType() == RaftMember.Type.ACTIVE);
  }

  @Test
  void lateCopyOfFirstEntriesDeletesNoLaterOnes() throws Exception {
    try (ManagerGroup managers = new ManagerGroup(root).begin("n1")) {
      CompletableFuture<TestNetwork.Request> first = new CompletableFuture<>();
      managers.network.interfere(
          (request, _) -> {
            if (hasEntries(request) && request.decode(AppendRequest.class).prevLogIndex() == 0) {
              first.complete(request);
            }
            return Interference.INTACT;
          });
      String member = managers.join("n2").member();
      managers.proposeAll("n1", "a", 10);
      long last = managers.log("n2").status().last();
      managers.stop("n1");
      managers.stop("n2");
      managers.again("n2"); // it no longer knows what is committed
      managers
          .network
          .node("n1")
          .request(member, member + "/append", first.join().payload())
          .get(90, TimeUnit.SECONDS);
      assertTrue(managers.log("n2").status().last() >= last, managers.log("n2").toString());
    }
  }

  @Test
  void configurationOfFormerLeaderIsIgnored() throws Exception {
    try (ManagerGroup managers = new ManagerGroup(root).begin("n1", "n2")) {
      String old = managers.awaitLeader();
      AtomixLog next = managers.log(managers.follower());
      long term = next.status().term();
      managers.stepDown(old);
      MemberId sender = MemberId.from(managers.log(old).member());
      List<RaftMember> alone = new ArrayList<>();
      alone.add(new DefaultRaftMember(sender, RaftMember.Type.ACTIVE, Instant.now()));
      new RaftMessages(managers.network.node("n3"), "n3")
          .request(
              MemberId.from(next.member()),
              "configure",
              new ConfigureRequest(term, sender.id(), 1000, 1, alone))
          .get(90, TimeUnit.SECONDS);
      assertEquals(managers.names(), next.members());
    }
  }

  @Test
  void snapshotArrivesAlthoughEveryThirdChunkFailsAndOneIsCorrupt() throws Exception {
    try (ManagerGroup managers = new ManagerGroup(root).segments(1 << 18).begin("n1")) {
      while (Files.exists(managers.folder("n1").resolve("meshd-1.log"))) {
        managers.propose(
            "n1", "x".repeat(managers.machine("n1").entries().size() < 10 ? 30_000 : 1));
      }
      AtomicInteger chunks = new AtomicInteger();
      managers.network.refuse(
          (_, subject) -> subject.endsWith("install") && chunks.incrementAndGet() % 3 == 0);
      AtomicInteger transfers = new AtomicInteger();
      managers.network.interfere(
          (request, response) -> {
            if (!response && request.kind().equals("install")) {
              int chunk = request.decode(InstallRequest.class).chunkOffset();
              if (chunk == 0) {
                transfers.incrementAndGet();
              } else if (chunk == 1 && transfers.get() == 1) {
                request.payload()[request.payload().length / 2] = 'y';
              }
            }
            return Interference.INTACT;
          });
      managers.join("n2");
      managers.assertSameEntries("n1", "n2");
      assertTrue(chunks.get() > 3);
      assertTrue(transfers.get() > 1);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void memberHaltsIfLeaderContradictsCommittedEntry(boolean restarted) throws Exception {
    try (ManagerGroup managers = new ManagerGroup(root).begin("n1", "n2")) {
      managers.propose("n1", "a");
      managers.assertSameEntries("n1", "n2");
      String leader = managers.log("n1").member();
      managers.stop("n1");
      if (restarted) {
        managers.stop("n2");
        managers.again("n2");
      }
      AtomixLog follower = managers.log("n2");
      CompletableFuture<String> halted = new CompletableFuture<>();
      follower.onHalted(halted::complete);
      long term = follower.status().term() + 1;
      var _ =
          new RaftMessages(managers.network.node("n3"), "n3")
              .request(
                  MemberId.from(follower.member()),
                  "append",
                  new AppendRequest(term, leader, 1, term, new ArrayList<>(), 0));
      assertTrue(halted.get(90, TimeUnit.SECONDS).contains("differs from committed entry 1"));
    }
  }
}
