package io.meshd.daemon.raft;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.DefaultRaftMember;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.ConfigureRequest;
import io.atomix.protocols.raft.protocol.LeaveRequest;
import io.atomix.protocols.raft.protocol.LeaveResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import java.net.ConnectException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A change of the members must not slip through while the leader changes. */
@Timeout(300)
@Tag("slow")
final class ConfigurationGuardsTest {
  @TempDir Path root;

  private static Object part(AtomixLog log, String field) {
    return AtomixInternals.get(AtomixInternals.field(AtomixLog.class, field), log);
  }

  @Test
  void leaderWithholdsCommitIndexUntilMemberHasItsConfiguration() throws Exception {
    try (ManagerGroup managers = new ManagerGroup(root).begin("n1", "n2", "n3")) {
      String old = managers.awaitLeader();
      long term = managers.log(old).status().term();
      CompletableFuture<Long> commitIndex = new CompletableFuture<>();
      managers.network.refuse((to, subject) -> to.equals(old) && subject.endsWith("/configure"));
      managers.network.interfere(
          (request, _) -> {
            if (request.to().equals(old)
                && request.kind().equals("append")
                && request.decode(AppendRequest.class).term() > term) {
              commitIndex.complete(request.decode(AppendRequest.class).commitIndex());
            }
            return TestNetwork.Interference.INTACT;
          });
      managers.stepDown(old);

      assertEquals(0, commitIndex.get());

      managers.network.heal();
      managers.propose(old, "a");
      managers.assertSameEntries(old, managers.awaitLeader());
    }
  }

  @Test
  void candidateRefusesChangeOfMembers() throws Exception {
    try (ManagerGroup managers = new ManagerGroup(root).begin("n1", "n2")) {
      AtomixLog log = managers.log("n2");
      var raft = (SealedContext) part(log, "raft");
      var rules = (ServerRules) part(log, "rules");
      managers.stop("n1");
      await().until(() -> log.leader() == null);
      LeaveRequest request =
          LeaveRequest.builder().withMember(raft.getCluster().getMember()).build();

      LeaveResponse response =
          CompletableFuture.completedFuture(request)
              .thenComposeAsync(
                  _ -> {
                    // The check is queued behind this task.
                    var checked =
                        rules.leave(
                            request,
                            _ ->
                                CompletableFuture.failedFuture(
                                    new AssertionError("passed on to Atomix")));
                    raft.transition(RaftServer.Role.CANDIDATE);
                    return checked;
                  },
                  raft.getThreadContext())
              .get();

      assertEquals(RaftResponse.Status.ERROR, response.status());
    }
  }

  @Test
  void leaderStepsDownAndTakesOnlyRepeatedConfiguration() throws Exception {
    try (ManagerGroup managers = new ManagerGroup(root).begin("n1")) {
      AtomixLog log = managers.log("n1");
      var raft = (SealedContext) part(log, "raft");
      var requests = (LeaderRequests) part(log, "fromLeader");
      List<RaftMember> members = new ArrayList<>(raft.getCluster().getMembers());
      members.add(
          new DefaultRaftMember(MemberId.from("n2"), RaftMember.Type.ACTIVE, Instant.now()));
      var request = new ConfigureRequest(log.status().term() + 1, "n2", 1000, 1, members);

      var repeated =
          new FutureTask<>(
              () -> {
                assertThrows(ConnectException.class, () -> requests.configure(request));
                assertFalse(log.isLeader());
                assertEquals(1, log.members().size());
                return requests.configure(request);
              });
      raft.getThreadContext().execute(repeated);

      assertEquals(RaftResponse.Status.OK, repeated.get().status());
      assertEquals(2, log.members().size());
    }
  }
}
