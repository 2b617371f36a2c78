package io.meshd.daemon.rest.move;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import io.meshd.api.Moves;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.ErrorText;
import io.meshd.daemon.cluster.control.StreamedResponse;
import io.meshd.daemon.cluster.orchestrate.TargetFit;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.rest.source.RecordedSources;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends a move whose task has stopped: by a checked copy, or by cancelling it. A copy that fails
 * cancels the move, so the task starts where it was.
 */
record MoveEnding(ClusterAccess cluster) {
  private static final Logger LOG = LoggerFactory.getLogger(MoveEnding.class);

  /** Removing a large copy takes time, and a forwarded call must respond within 30 seconds. */
  private static final Duration DISCARD_LIMIT = Duration.ofSeconds(20);

  private static final Duration CONFIRM_LIMIT = Duration.ofSeconds(8);

  /** The IDs of the moves that calls in this process are copying. */
  private static final Multiset<String> COPYING = ConcurrentHashMultiset.create();

  static boolean isCopying(SlotMove move) {
    return COPYING.contains(move.id());
  }

  /** Responds with {@link Moves.Report}s. The copy fails if the client disconnects. */
  void finish(Exchange exchange, Proposer proposer) throws IOException, InterruptedException {
    MovedSlot slot = MovedSlot.find(proposer.state(), exchange.param("id"));
    SlotMove move = unfinished(slot);
    if (!move.id().equals(exchange.query("move"))) {
      throw new ApiException(409, slot.name() + " has another move now");
    }
    COPYING.add(move.id());
    try {
      finish(exchange, proposer, slot, move);
    } finally {
      COPYING.remove(move.id());
    }
  }

  private void finish(Exchange exchange, Proposer proposer, MovedSlot slot, SlotMove move)
      throws IOException, InterruptedException {
    NodeRecord target = checkStopped(slot, move, slot);
    try (OutputStream out = exchange.stream(200, "application/x-ndjson")) {
      Moves.Report last;
      try {
        last = copy(proposer, target, move, out);
        if (last.step() == Moves.Step.DONE) {
          // Again, because a container may have started during the copy, or the target changed.
          MovedSlot now =
              MovedSlot.find(proposer.state(), slot.service().id() + "." + slot.number());
          requireNoWorseTarget(now, checkStopped(now, move, slot), move);
          end(proposer, now, move, false);
          recordCopies(now, target, move);
        }
      } catch (ApiException e) {
        last = Moves.Report.failed(e.text());
      }
      ReportLines.write(
          out, last.step() == Moves.Step.DONE ? last : giveUp(proposer, slot, move, last));
    }
  }

  /** If neither node can run the slot at present, it waits where the user wants it. */
  private void requireNoWorseTarget(MovedSlot slot, NodeRecord target, SlotMove move) {
    Instant now = Instant.parse(cluster.now());
    NodeRecord source = slot.state().nodes().get(move.from());
    if (source != null
        && TargetFit.obstacle(slot.state(), slot.service(), slot.number(), source, now) == null) {
      new MoveChecks(slot, target).requireFittingTarget(now);
    }
  }

  /** A failure leaves the move as it is: the target records the volumes at a task's start too. */
  private void recordCopies(MovedSlot slot, NodeRecord target, SlotMove move)
      throws InterruptedException {
    for (MovedSlot one : new CopiedVolumes(slot, target).withCompanions(move.volumes())) {
      List<String> own =
          one.names(one.ownSources(), target).stream().filter(move.volumes()::contains).toList();
      try {
        RecordedSources.add(cluster, target, one.service().id(), one.number(), own);
      } catch (IOException e) {
        LOG.warn("cannot record the copied volumes of {}: {}", one.name(), ErrorText.of(e));
      }
    }
  }

  /** Cancels the move whose copy has failed, and adds any warning to the report. */
  private Moves.Report giveUp(Proposer proposer, MovedSlot slot, SlotMove move, Moves.Report failed)
      throws InterruptedException {
    try {
      String warning = undo(proposer, slot, move);
      return warning == null ? failed : Moves.Report.failed(failed.error() + "; " + warning);
    } catch (ApiException _) {
      // The move has ended, or there is another leader. The client finds out which by cancelling.
      return failed;
    }
  }

  /** Checks that nothing can write to the volumes, and returns the target. */
  private NodeRecord checkStopped(MovedSlot slot, SlotMove move, MovedSlot before)
      throws InterruptedException {
    NodeRecord target = slot.state().nodes().get(move.to());
    if (target == null || !unfinished(slot).id().equals(move.id())) {
      throw new ApiException(409, "the target was removed, or the move was cancelled");
    }
    MoveChecks checks = new MoveChecks(slot, target);
    for (TaskRecord task : slot.tasks()) {
      if (task.nodeId().equals(move.from())
          && (MoveChecks.isUnfinished(task) || !before.state().tasks().containsKey(task.id()))) {
        throw checks.refusal("its task on " + slot.hostname(move.from()) + " has not stopped yet");
      }
    }
    new VolumeChecks(cluster, slot, target).requireCopyable(move);
    return target;
  }

  /** Has the target copy the volumes, passes its progress on, and returns its last report. */
  private Moves.Report copy(Proposer proposer, NodeRecord target, SlotMove move, OutputStream out)
      throws InterruptedException {
    AtomicReference<Moves.Report> last =
        new AtomicReference<>(Moves.Report.failed(target.hostname() + " is down"));
    try {
      new StreamedResponse(cluster.nodes(), proposer::state)
          .read(
              target,
              VolumeCalls.RECEIVE,
              VolumeCalls.request(cluster, move),
              in -> last.set(ReportLines.relay(in, out)));
      return Objects.requireNonNull(last.get());
    } catch (IOException e) {
      return Moves.Report.failed(
          "the copy to %s was interrupted: %s".formatted(target.hostname(), ErrorText.of(e)));
    }
  }

  /** With the ID of a move that has ended, responds with the node where the slot is now. */
  void cancel(Exchange exchange, Proposer proposer) throws InterruptedException {
    MovedSlot slot = MovedSlot.find(proposer.state(), exchange.param("id"));
    String id = exchange.query("move");
    SlotMove last = slot.move();
    if (id != null && (last == null || last.phase() != SlotMove.Phase.COPYING)) {
      String node = last != null && last.phase() == SlotMove.Phase.DONE ? last.to() : slot.homeId();
      SlotMove ended = new SlotMove(id, node, node, List.of(), SlotMove.Phase.DONE, cluster.now());
      exchange.respond(200, slot.describe(ended, null));
      return;
    }
    SlotMove move = unfinished(slot);
    if (id != null && !id.equals(move.id())) {
      throw new ApiException(409, slot.name() + " has another move now");
    }
    String warning = undo(proposer, slot, move);
    exchange.respond(200, slot.describe(move.in(SlotMove.Phase.CANCELLED), warning));
  }

  /**
   * Cancels a move, and returns a warning if copies remain. It discards them only when no other
   * call can finish the move any more, and while the source has the originals.
   */
  @Nullable String undo(Proposer proposer, MovedSlot slot, SlotMove move)
      throws InterruptedException {
    end(proposer, slot, move, true);
    NodeRecord source = proposer.state().nodes().get(move.from());
    NodeRecord target = proposer.state().nodes().get(move.to());
    String why = "meshd removes no volume of a plugin";
    try {
      if (target == null || !target.responds()) {
        why = "it is not ready";
      } else if (source == null || !source.responds() || !hasOriginals(source, move)) {
        why = slot.hostname(move.from()) + " cannot confirm that it has the original";
      } else if (VolumeCalls.ask(
                  cluster, VolumeCalls.DISCARD, target, move, DISCARD_LIMIT, String[].class)
              .length
          == 0) {
        return null;
      }
    } catch (IOException e) {
      why = e.getMessage();
    }
    return "a copy, perhaps a partial one, may remain on %s (%s); see `meshctl volume ls`"
        .formatted(slot.hostname(move.to()), why);
  }

  private boolean hasOriginals(NodeRecord source, SlotMove move)
      throws IOException, InterruptedException {
    return Stream.of(
            VolumeCalls.ask(
                cluster,
                VolumeCalls.INSPECT,
                source,
                move,
                CONFIRM_LIMIT,
                VolumeCalls.Found[].class))
        .allMatch(VolumeCalls.Found::exists);
  }

  private static SlotMove unfinished(MovedSlot slot) {
    SlotMove move = slot.move();
    if (move == null || move.phase() != SlotMove.Phase.COPYING) {
      throw new ApiException(409, slot.name() + " has no unfinished move");
    }
    return move;
  }

  private void end(Proposer proposer, MovedSlot slot, SlotMove move, boolean cancel) {
    ClusterAccess.propose(
        proposer,
        new Command.EndMove(cluster.now(), slot.service().id(), slot.number(), move.id(), cancel));
  }
}
