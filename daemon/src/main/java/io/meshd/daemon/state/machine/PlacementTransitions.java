package io.meshd.daemon.state.machine;

import io.meshd.api.Services;
import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.DeployMark;
import io.meshd.daemon.state.ImagePull;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.state.UndoPoint;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.volume.RemovedVolumes;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Applies the commands that record where a service's volumes and images are. They leave its version
 * as it is unless they change its spec, so that a client's concurrent update is not out of
 * sequence.
 */
final class PlacementTransitions {
  private PlacementTransitions() {}

  static String setHomes(Draft draft, Command.SetVolumeHomes command) {
    ServiceRecord service = draft.services.get(command.serviceId());
    List<String> settled = command.settledMoves();
    if (service != null) {
      Map<Long, VolumeHome> homes = new HashMap<>(service.homes());
      homes.putAll(command.homes());
      ServiceRecord.Edit edit = service.new Edit();
      edit.volumeHomes = homes.isEmpty() && settled != null ? null : Map.copyOf(homes);
      if (settled != null) {
        Map<Long, SlotMove> moves = new HashMap<>(service.moves());
        moves.values().removeIf(move -> settled.contains(move.id()));
        edit.slotMoves = moves.isEmpty() ? null : Map.copyOf(moves);
      }
      boolean repinned = command.repin() != null && repin(draft, service, command.homes(), edit);
      draft.services =
          draft.services.plus(service.id(), repinned ? edit.build(draft) : edit.build());
    }
    return "";
  }

  /** Lets the stored specs name the node of the moved slots. Returns whether one has changed. */
  private static boolean repin(
      Draft draft, ServiceRecord service, Map<Long, VolumeHome> moved, ServiceRecord.Edit edit) {
    List<String> targets = moved.values().stream().map(VolumeHome::nodeId).distinct().toList();
    NodeRecord target = targets.size() == 1 ? draft.nodes.get(targets.getFirst()) : null;
    if (target == null) {
      return false;
    }
    Services.ServiceSpec previous = service.previousSpec();
    edit.spec = Constraint.pinnedTo(service.spec(), target);
    edit.previousSpec = previous == null ? null : Constraint.pinnedTo(previous, target);
    DeployMark mark = service.deploy();
    UndoPoint undo = mark == null ? null : mark.undo();
    Services.ServiceSpec beforeDeploy = service.specBeforeDeploy();
    if (mark != null && undo != null && beforeDeploy != null) {
      edit.deploy = mark.with(undo.with(Constraint.pinnedTo(beforeDeploy, target)));
    }
    return !edit.spec.equals(service.spec()) || !Objects.equals(edit.previousSpec, previous);
  }

  static String forgetVolumes(Draft draft, Command.ForgetVolumes command) {
    NodeRecord node = draft.nodes.get(command.nodeId());
    if (node != null) {
      draft.nodes =
          draft.nodes.plus(node.id(), RemovedVolumes.without(node, command.volumeNames()));
    }
    return "";
  }

  static String beginMove(Draft draft, Command.BeginMove command) {
    ServiceRecord service = draft.service(command.serviceId());
    SlotMove move = command.move();
    if (!draft.nodes.containsKey(move.to())) {
      throw Refusal.notFound("node", move.to());
    }
    VolumeHome home = service.homes().get(command.slot());
    if (service.moves().containsKey(command.slot())
        || !move.from().equals(home == null ? "" : home.nodeId())) {
      throw Refusal.outOfSequence();
    }
    return put(draft, service, command.slot(), move);
  }

  static String endMove(Draft draft, Command.EndMove command) {
    ServiceRecord service = draft.service(command.serviceId());
    SlotMove move = service.moves().get(command.slot());
    if (move == null
        || !move.id().equals(command.moveId())
        || move.phase() != SlotMove.Phase.COPYING) {
      throw Refusal.outOfSequence();
    }
    SlotMove.Phase end = command.cancel() ? SlotMove.Phase.CANCELLED : SlotMove.Phase.DONE;
    return put(draft, service, command.slot(), move.in(end));
  }

  private static String put(Draft draft, ServiceRecord service, long slot, SlotMove move) {
    Map<Long, SlotMove> moves = new HashMap<>(service.moves());
    moves.put(slot, move);
    ServiceRecord.Edit edit = service.new Edit();
    edit.slotMoves = Map.copyOf(moves);
    draft.services = draft.services.plus(service.id(), edit.build());
    return service.id();
  }

  static String requestPulls(Draft draft, Command.RequestPulls command) {
    ServiceRecord service = draft.services.get(command.serviceId());
    if (service != null && command.update().equals(service.runningUpdate())) {
      String image = String.valueOf(service.spec().taskTemplate().containerSpec().image());
      Map<String, ImagePull> pulls = new HashMap<>(service.pulls());
      for (String nodeId : command.nodeIds()) {
        pulls.merge(
            nodeId,
            new ImagePull(image, true, null, draft.at()),
            (old, _) ->
                old.succeeded() ? old : new ImagePull(image, true, old.error(), draft.at()));
      }
      put(draft, service, pulls);
    }
    return "";
  }

  static String reportPull(Draft draft, Command.ReportPull command) {
    ServiceRecord service = draft.services.get(command.result().serviceId());
    if (service != null && command.result().update().equals(service.runningUpdate())) {
      Map<String, ImagePull> pulls = new HashMap<>(service.pulls());
      ImagePull asked = pulls.get(command.nodeId());
      if (asked != null && asked.pending()) {
        pulls.put(
            command.nodeId(),
            new ImagePull(asked.image(), false, command.result().error(), draft.at()));
        put(draft, service, pulls);
      }
    }
    return "";
  }

  private static void put(Draft draft, ServiceRecord service, Map<String, ImagePull> pulls) {
    ServiceRecord.Edit edit = service.new Edit();
    edit.imagePulls = Map.copyOf(pulls);
    draft.services = draft.services.plus(service.id(), edit.build());
  }
}
