package io.meshd.daemon.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftError;
import io.atomix.protocols.raft.protocol.CommandRequest;
import io.atomix.protocols.raft.protocol.CommandResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import java.net.ConnectException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Sends the commands of this member's session to the leader, each until a leader answers.
 *
 * <p>The session numbers its commands, and a leader accepts them in that order. So while no leader
 * accepts any, only the oldest is repeated, every 25 ms, and the others wait for its answer.
 * Repeating hundreds of commands would keep the managers of a busy machine from electing a leader.
 */
final class CommandSender {
  private static final Comparator<Command> BY_NUMBER =
      Comparator.<Command>comparingLong(command -> command.request().session())
          .thenComparingLong(command -> command.request().sequenceNumber());

  private final RaftMessages messages;
  private final LeaderClient leaderClient;

  /** Each proposal by the identity of its entry's array, which the session passes on unchanged. */
  private final Map<byte[], Proposal> proposals =
      Collections.synchronizedMap(new IdentityHashMap<>());

  private final PriorityQueue<Command> waiting = new PriorityQueue<>(BY_NUMBER);

  /** Whether only the oldest command is being repeated. */
  private boolean probing;

  private record Command(
      CommandRequest request, Proposal proposal, CompletableFuture<CommandResponse> answer) {}

  CommandSender(RaftMessages messages, LeaderClient leaderClient) {
    this.messages = messages;
    this.leaderClient = leaderClient;
  }

  /** Links a proposal to the command that will carry this array. */
  void expect(byte[] entry, Proposal proposal) {
    proposals.put(entry, proposal);
  }

  void forget(byte[] entry) {
    proposals.remove(entry);
  }

  CompletableFuture<CommandResponse> send(CommandRequest request) {
    @Nullable Proposal known = proposals.get(request.operation().value());
    Command command =
        new Command(request, known == null ? new Proposal() : known, new CompletableFuture<>());
    synchronized (this) {
      if (probing) {
        waiting.add(command);
        return command.answer();
      }
    }
    attempt(command, false);
    return command.answer();
  }

  private void attempt(Command command, boolean probe) {
    CompletableFuture<CommandResponse> attemptDone = new CompletableFuture<>();
    CommandRequest request = command.proposal().begin(command.request(), attemptDone);
    MemberId leader = leaderClient.leader();
    if (leader == null) {
      notAnswered(command, attemptDone, new ConnectException("no leader is known"), probe);
      return;
    }
    CompletableFuture<CommandResponse> sent = messages.request(leader, "command", request);
    var _ =
        leaderClient
            .awaitAnswer(leader, sent)
            .whenComplete(
                (response, error) -> {
                  if (error != null) {
                    command.proposal().mayBeTaken();
                    notAnswered(command, attemptDone, error, probe);
                  } else if (isFinal(response)) {
                    answered(command, attemptDone, response, probe);
                  } else {
                    refused(command, attemptDone, leader, response.error(), probe);
                  }
                });
  }

  private static boolean isFinal(CommandResponse response) {
    if (response.status() == RaftResponse.Status.OK || response.error() == null) {
      return true;
    }
    return switch (response.error().type()) {
      case NO_LEADER, ILLEGAL_MEMBER_STATE, UNAVAILABLE, COMMAND_FAILURE -> false;
      default -> true;
    };
  }

  private void answered(
      Command command,
      CompletableFuture<CommandResponse> attemptDone,
      CommandResponse response,
      boolean probe) {
    if (response.status() == RaftResponse.Status.OK) {
      attemptDone.complete(response);
    } else {
      if (response.error() != null && isSessionUnknown(response.error().type())) {
        command.proposal().sessionLost();
      } else {
        command.proposal().mayBeTaken(); // the leader may have the entry without its answer
      }
      attemptDone.completeExceptionally(
          new IllegalStateException("no response to the proposed entry"));
    }
    command.answer().complete(response);
    if (probe) {
      drainWaiting().forEach(waiting -> attempt(waiting, false));
    }
  }

  /** Whether the leader does not know the session: it has then taken no entry. */
  private static boolean isSessionUnknown(RaftError.Type type) {
    return switch (type) {
      case UNKNOWN_SESSION, UNKNOWN_CLIENT, UNKNOWN_SERVICE, CLOSED_SESSION -> true;
      default -> false;
    };
  }

  /**
   * Handles a refusal. One with a message comes before anything was written. NO_LEADER with a
   * message is from {@link ServerRules}, and its reason holds for other commands, too. After a
   * refusal without a message the entry may be in the log; a repetition gets the same answer.
   */
  private void refused(
      Command command,
      CompletableFuture<CommandResponse> attemptDone,
      MemberId leader,
      RaftError error,
      boolean probe) {
    if (error.message() == null) {
      command.proposal().mayBeTaken();
    } else if (error.type() == RaftError.Type.NO_LEADER) {
      leaderClient.refused(leader, error.message());
    }
    notAnswered(command, attemptDone, new ConnectException("the leader refused: " + error), probe);
  }

  private void notAnswered(
      Command command,
      CompletableFuture<CommandResponse> attemptDone,
      Throwable error,
      boolean probe) {
    attemptDone.completeExceptionally(error);
    if (leaderClient.isClosed()) {
      command.answer().completeExceptionally(error);
      drainWaiting().forEach(other -> other.answer().completeExceptionally(error));
      return;
    }
    synchronized (this) {
      waiting.add(command);
      if (probing && !probe) {
        return;
      }
      probing = true;
    }
    LeaderClient.LATER.execute(this::probe);
  }

  private void probe() {
    Command oldest;
    synchronized (this) {
      oldest = waiting.poll();
      if (oldest == null) {
        probing = false;
        return;
      }
    }
    attempt(oldest, true);
  }

  private synchronized List<Command> drainWaiting() {
    List<Command> all = new ArrayList<>();
    while (!waiting.isEmpty()) {
      all.add(waiting.remove());
    }
    probing = false;
    return all;
  }
}
