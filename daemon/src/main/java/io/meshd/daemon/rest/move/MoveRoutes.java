package io.meshd.daemon.rest.move;

import io.meshd.api.Containers;
import io.meshd.api.Moves;
import io.meshd.api.Paths;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.ErrorText;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.rest.source.RecordedSources;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * The leader's part of a move. A client begins it, waits until the task has ended, and then has
 * {@link MoveEnding} copy the volumes. Only the state remembers a move, so each call can be
 * repeated on any later leader. {@link AbandonedMoves} cancels a move whose client has gone in
 * between.
 */
public record MoveRoutes(ClusterAccess cluster, Ids ids) {
  public void addTo(Routes routes) {
    MoveEnding ending = new MoveEnding(cluster);
    cluster.add(routes, "POST", Paths.SLOT + "move", this::begin);
    cluster.add(routes, "POST", Paths.SLOT + "finish-move", ending::finish);
    cluster.add(routes, "POST", Paths.SLOT + "cancel-move", ending::cancel);
    cluster.add(routes, "POST", Paths.SLOT + "sharing-slots", MoveRoutes::listSharing);
  }

  private static void listSharing(Exchange exchange, Proposer proposer) {
    MovedSlot slot = MovedSlot.find(proposer.state(), exchange.param("id"));
    exchange.respond(200, new SharingSlots(slot).find().stream().map(MovedSlot::name).toList());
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
    CopiedVolumes copied = new CopiedVolumes(slot, target);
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
      checks.requireUpToDate();
      move = newMove(slot, target, copied.names(checks.source()));
      new VolumeChecks(cluster, slot, target).requireCopyable(move);
      for (MovedSlot one : copied.withCompanions(move.volumes())) {
        new MoveChecks(one, target).requireConstraints();
      }
      warning = new MoveReadiness(cluster.nodes(), checks).requireForCopy(move.volumes());
      requireClient(exchange, checks);
      requireUnchanged(proposer, checks);
      propose(proposer, slot, move);
    }
    List<String> notes =
        copied.withCompanions(move.volumes()).stream()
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

  /**
   * The nodes were asked about the spec from before the checks, which an update may have replaced.
   */
  private void requireUnchanged(Proposer proposer, MoveChecks checks) {
    MovedSlot before = checks.slot();
    ClusterState state = proposer.state();
    ServiceRecord service = state.services().get(before.service().id());
    NodeRecord target = state.nodes().get(checks.target().id());
    if (service == null || target == null || !service.spec().equals(before.service().spec())) {
      throw checks.refusal("the service or the node has changed during the checks; try again");
    }
    new MoveChecks(new MovedSlot(state, service, before.number()), target)
        .requireMovable(Instant.parse(cluster.now()));
  }

  /** Checks all slots that are to move before it moves any. */
  private Moves.Move beginWithoutCopy(
      Exchange exchange, Proposer proposer, MoveChecks checks, boolean all)
      throws InterruptedException {
    NodeRecord target = checks.target();
    SharingSlots sharing = new SharingSlots(checks.slot());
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
      notes.add(sharing.describe(sharers, target, all));
    }
    requireClient(exchange, checks);
    moving.forEach(one -> requireUnchanged(proposer, one));
    List<Moves.Move> others = new ArrayList<>();
    for (MoveChecks one : moving.subList(1, moving.size())) {
      others.add(one.slot().describe(accept(proposer, one), null));
    }
    return checks.slot().describe(accept(proposer, checks), null, notes, others);
  }

  /** Lets the slot start with whatever the target has. */
  private SlotMove accept(Proposer proposer, MoveChecks checks) throws InterruptedException {
    MovedSlot slot = checks.slot();
    List<Containers.Mount> own =
        slot.sources().stream()
            .filter(source -> source.writtenOn() != null)
            .map(source -> source.on(slot.service(), slot.number(), checks.target()))
            .toList();
    try {
      RecordedSources.forget(cluster, checks.target(), slot.service().id(), slot.number(), own);
    } catch (IOException e) {
      throw checks.refusal(ErrorText.of(e));
    }
    SlotMove move = newMove(slot, checks.target(), List.of());
    propose(proposer, slot, move);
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
}
