package io.meshd.daemon.rest.move;

import io.meshd.api.Json;
import io.meshd.api.Moves;
import io.meshd.api.Paths;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.ErrorText;
import io.meshd.daemon.cluster.control.NodeCall;
import io.meshd.daemon.cluster.control.NodeReader;
import io.meshd.daemon.cluster.control.StreamedResponse;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.rest.source.RecordedSources;
import io.meshd.daemon.rest.source.VanishedSources;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leader's part of a move. A client begins it, waits until the task has ended, and then has it
 * finished, which copies the volumes. Only the state remembers a move, so each call can be repeated
 * on any later leader. A copy that fails cancels the move, so the task starts where it was.
 */
public record MoveRoutes(ClusterAccess cluster, Ids ids) {
  private static final Logger LOG = LoggerFactory.getLogger(MoveRoutes.class);

  /** Removing a large copy takes time, and a forwarded call must respond within 30 seconds. */
  private static final Duration DISCARD_LIMIT = Duration.ofSeconds(20);

  private static final Duration CONFIRM_LIMIT = Duration.ofSeconds(8);

  private static final int MAX_RESPONSE_BYTES = 1 << 20;

  public void addTo(Routes routes) {
    cluster.add(routes, "POST", Paths.SLOT + "move", this::begin);
    cluster.add(routes, "POST", Paths.SLOT + "finish-move", this::finish);
    cluster.add(routes, "POST", Paths.SLOT + "cancel-move", this::cancel);
  }

  private void begin(Exchange exchange, Proposer proposer) throws InterruptedException {
    Moves.Request request = exchange.json(Moves.Request.class);
    if (request.node() == null) {
      throw new ApiException(400, "the field Node is required");
    }
    boolean copy = !Boolean.TRUE.equals(request.noCopy());
    MovedSlot slot = MovedSlot.find(proposer.state(), exchange.param("id"));
    NodeRecord target = MovedSlot.target(slot.state(), request.node());
    MoveChecks checks = new MoveChecks(slot, target);
    SlotMove move = slot.move();
    String warning = null;
    if (move != null) {
      boolean same = move.to().equals(target.id()) && move.phase() != SlotMove.Phase.CANCELLED;
      if (move.phase() == SlotMove.Phase.COPYING && !(same && copy)) {
        throw checks.refusal(
            "its move to %2$s is unfinished; run `meshctl service move %1$s %2$s` or `meshctl service move --cancel %1$s`"
                .formatted(slot.name(), slot.hostname(move.to())));
      } else if (!same) {
        throw checks.refusal("its last move is just ending; try again");
      }
    } else if (copy && slot.homeId().equals(target.id())) {
      // As after a command that was killed while it waited for the new task.
      move = newMove(slot, target, List.of());
    } else {
      checks.requireMovable(Instant.parse(cluster.now()));
      if (!copy) {
        exchange.respond(
            200, beginWithoutCopy(exchange, proposer, checks, Boolean.TRUE.equals(request.all())));
        return;
      }
      move = newMove(slot, target, checks.volumes(checks.source()));
      checkVolumes(checks, move);
      warning = new MoveReadiness(cluster.nodes(), checks).requireForCopy(move.volumes());
      requireClient(exchange, checks);
      propose(proposer, slot, move);
    }
    List<String> notes =
        checks.withCompanions(move.volumes()).stream()
            .flatMap(one -> new MoveChecks(one, target).rewrittenConstraints().stream())
            .distinct()
            .toList();
    exchange.respond(200, slot.describe(move, warning, notes, List.of()));
  }

  /** The checks can take long, and a user who interrupts them expects the task to go on running. */
  private static void requireClient(Exchange exchange, MoveChecks checks) {
    if (exchange.hasPeerClosed()) {
      throw checks.refusal("the client has disconnected");
    }
  }

  /** Checks all slots that are to move before it moves any. */
  private Moves.Move beginWithoutCopy(
      Exchange exchange, Proposer proposer, MoveChecks checks, boolean all)
      throws InterruptedException {
    NodeRecord target = checks.target();
    SharingSlots sharing = new SharingSlots(checks.slot(), target);
    List<MovedSlot> sharers = sharing.find();
    List<MoveChecks> moving = new ArrayList<>(List.of(checks));
    for (MovedSlot other : all ? sharers : List.<MovedSlot>of()) {
      MoveChecks its = new MoveChecks(other, target);
      if (other.move() != null) {
        throw its.refusal("it has another move; finish or cancel that first");
      }
      its.requireMovable(Instant.parse(cluster.now()));
      moving.add(its);
    }
    List<String> notes = new ArrayList<>();
    for (MoveChecks one : moving) {
      new MoveReadiness(cluster.nodes(), one).requireForStart();
      notes.addAll(one.rewrittenConstraints());
    }
    if (!sharers.isEmpty()) {
      notes.add(sharing.describe(sharers, all));
    }
    requireClient(exchange, checks);
    List<Moves.Move> others = new ArrayList<>();
    for (MoveChecks one : moving.subList(1, moving.size())) {
      others.add(one.slot().describe(accept(proposer, one), null));
    }
    return checks.slot().describe(accept(proposer, checks), null, notes, others);
  }

  /** Lets the slot start with whatever the target has. */
  private SlotMove accept(Proposer proposer, MoveChecks checks) throws InterruptedException {
    try {
      RecordedSources.forget(
          cluster, checks.target(), checks.slot().service().id(), checks.slot().number());
    } catch (IOException e) {
      throw checks.refusal(ErrorText.of(e));
    }
    SlotMove move = newMove(checks.slot(), checks.target(), List.of());
    propose(proposer, checks.slot(), move);
    return move;
  }

  private void propose(Proposer proposer, MovedSlot slot, SlotMove move) {
    ClusterAccess.propose(
        proposer, new Command.BeginMove(cluster.now(), slot.service().id(), slot.number(), move));
  }

  private SlotMove newMove(MovedSlot slot, NodeRecord target, List<String> volumes) {
    SlotMove.Phase phase = volumes.isEmpty() ? SlotMove.Phase.DONE : SlotMove.Phase.COPYING;
    return new SlotMove(ids.next(), slot.homeId(), target.id(), volumes, phase, cluster.now());
  }

  private void checkVolumes(MoveChecks checks, SlotMove move) throws InterruptedException {
    NodeRecord source = checks.source();
    if (!source.id().equals(move.from()) || !move.volumes().containsAll(checks.volumes(source))) {
      throw checks.refusal("its volumes have changed since the move began");
    }
    checks.requireUnshared(source, move.volumes());
    checks.requireAtSource(source, inspect(checks, source, move));
    requireMounted(checks, source, move);
    checks.requireAtTarget(inspect(checks, checks.target(), move), move.id());
    checks.requireOthersCanFollow(source, move.volumes());
  }

  /** A copy of the empty mount point of a missing disk would pass for the slot's data. */
  private void requireMounted(MoveChecks checks, NodeRecord source, SlotMove move)
      throws InterruptedException {
    for (String volume : move.volumes()) {
      String loss;
      try {
        loss = VanishedSources.lossOf(cluster, source, volume);
      } catch (IOException e) {
        loss = "it cannot check volume %s: %s".formatted(volume, e.getMessage());
      }
      if (loss != null) {
        throw checks.refusal("on %s, %s".formatted(source.hostname(), loss));
      }
    }
  }

  private List<VolumeCalls.Found> inspect(MoveChecks checks, NodeRecord node, SlotMove move)
      throws InterruptedException {
    try {
      return List.of(
          ask(VolumeCalls.INSPECT, node, move, NodeReader.LIMIT, VolumeCalls.Found[].class));
    } catch (IOException e) {
      throw checks.refusal(
          "cannot inspect the volumes of %s: %s".formatted(node.hostname(), e.getMessage()));
    }
  }

  private <T> T ask(
      NodeCall<VolumeCalls.Request> call,
      NodeRecord node,
      SlotMove move,
      Duration limit,
      Class<T> type)
      throws IOException, InterruptedException {
    try (InputStream answer = call.open(cluster.nodes(), node, request(move), limit)) {
      return Json.MAPPER.readValue(answer.readNBytes(MAX_RESPONSE_BYTES), type);
    }
  }

  private VolumeCalls.Request request(SlotMove move) {
    return new VolumeCalls.Request(
        move.id(), move.volumes(), cluster.control().state().version(), true);
  }

  /** Responds with {@link Moves.Report}s. The copy fails if the client disconnects. */
  private void finish(Exchange exchange, Proposer proposer)
      throws IOException, InterruptedException {
    MovedSlot slot = MovedSlot.find(proposer.state(), exchange.param("id"));
    SlotMove move = unfinished(slot);
    if (!move.id().equals(exchange.query("move"))) {
      throw new ApiException(409, slot.name() + " has another move now");
    }
    NodeRecord target = checkStopped(slot, move, slot);
    try (OutputStream out = exchange.stream(200, "application/x-ndjson")) {
      Moves.Report last;
      try {
        last = copy(proposer, target, move, out);
        if (last.step() == Moves.Step.DONE) {
          // Again, because a container may have started during the copy.
          MovedSlot now =
              MovedSlot.find(proposer.state(), slot.service().id() + "." + slot.number());
          checkStopped(now, move, slot);
          end(proposer, now, move, false);
          recordCopies(new MoveChecks(now, target), move);
        }
      } catch (ApiException e) {
        last = Moves.Report.failed(e.text());
      }
      ReportLines.write(
          out, last.step() == Moves.Step.DONE ? last : giveUp(proposer, slot, move, last));
    }
  }

  /** A failure leaves the move as it is: the target records the volumes at a task's start too. */
  private void recordCopies(MoveChecks checks, SlotMove move) throws InterruptedException {
    for (MovedSlot one : checks.withCompanions(move.volumes())) {
      List<String> own =
          one.names(one.ownSources(), checks.target()).stream()
              .filter(move.volumes()::contains)
              .toList();
      try {
        RecordedSources.add(cluster, checks.target(), one.service().id(), one.number(), own);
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
    checkVolumes(checks, move);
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
              request(move),
              in -> last.set(ReportLines.relay(in, out)));
      return Objects.requireNonNull(last.get());
    } catch (IOException e) {
      return Moves.Report.failed(
          "the copy to %s was interrupted: %s".formatted(target.hostname(), ErrorText.of(e)));
    }
  }

  /** With the ID of a move that has ended, responds with the node where the slot is now. */
  private void cancel(Exchange exchange, Proposer proposer) throws InterruptedException {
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
  private @Nullable String undo(Proposer proposer, MovedSlot slot, SlotMove move)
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
      } else if (ask(VolumeCalls.DISCARD, target, move, DISCARD_LIMIT, String[].class).length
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
            ask(VolumeCalls.INSPECT, source, move, CONFIRM_LIMIT, VolumeCalls.Found[].class))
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
