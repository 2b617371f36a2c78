package io.meshd.daemon.rest.move;

import io.meshd.api.OneOffs;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.orchestrate.TargetFit;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.NodeCondition;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.volume.NodePins;
import io.meshd.daemon.state.volume.SlotSource;
import java.time.Instant;
import java.util.List;

/** Refuses a move whose nodes cannot take part, and words the advice of all refusals. */
record MoveChecks(MovedSlot slot, NodeRecord target) {

  /** For every move, with or without a copy. */
  void requireMovable(Instant now) {
    ClusterState state = slot.state();
    ClusterAccess.requireSupportedManagers(state);
    // A move to the present node makes it examine a directory anew that was once shared.
    if (slot.sources().isEmpty() && !slot.homeId().equals(target.id())) {
      throw refusal("it has no data of its own on a node; use a constraint to place it");
    }
    if (ServiceSpecs.job(slot.service().spec())
        && slot.tasks().stream()
            .anyMatch(task -> isUnfinished(task) && !task.isOnLostNode(state.nodes()))) {
      throw refusal("the job's task is running; wait until it has ended");
    }
    for (TaskRecord task : state.tasks().values()) {
      if (task.serviceId().equals(OneOffs.serviceId(slot.service().name()))
          && task.slot() == slot.number()
          && isUnfinished(task)
          && !task.isOnLostNode(state.nodes())) {
        throw refusal("a command of `meshctl service run` uses its data; wait until it has ended");
      }
    }
    requireFittingTarget(now);
  }

  /** Also checked after a copy, during which the target's labels and tasks may have changed. */
  void requireFittingTarget(Instant now) {
    if (target.status() != NodeRecord.NodeState.READY) {
      throw refusal(target.hostname() + " is not ready; see `meshctl node ls`");
    }
    if (!target.active()) {
      throw refusal(
          "%1$s is %2$s; first run `meshctl node update --availability active %1$s`"
              .formatted(target.hostname(), target.drained() ? "drained" : "paused"));
    }
    requireConstraints();
    String obstacle = TargetFit.obstacle(slot.state(), afterMove(), slot.number(), target, now);
    if (obstacle != null) {
      throw refusal(
          "the scheduler rejects that node: %s; change the service or the node first"
              .formatted(obstacle));
    }
  }

  /** Also for a slot that only comes along, whose next task would otherwise wait forever. */
  void requireConstraints() {
    ServiceRecord moved = afterMove();
    for (String constraint : Constraint.of(moved.spec().taskTemplate())) {
      if (!Constraint.allMatch(List.of(constraint), target)) {
        throw refusal(
            "that node does not meet the constraint `%1$s`; either change the node so that it does, or run `meshctl service update --constraint-rm '%1$s' %2$s`, repeat the move, and then add a constraint that fits"
                .formatted(constraint, moved.name()));
      }
    }
  }

  /**
   * A move checks and copies for the service's spec, but during an unfinished update the slot's
   * next task may get that of its present one.
   */
  void requireUpToDate() {
    if (!slot.homeId().equals(target.id()) && !slot.outdatedTasks().isEmpty()) {
      throw refusal(
          "an unfinished update or rollback has not replaced its task yet; "
              + slot.howToEndUpdate());
    }
  }

  /** The service with the constraints that it has once the move is done. */
  private ServiceRecord afterMove() {
    ServiceRecord service = slot.service();
    return NodePins.canRewrite(slot.state(), service, slot.number(), target.id())
        ? service.with(Constraint.pinnedTo(service.spec(), target))
        : service;
  }

  /** A sentence for each line of the user's file that the move makes outdated. */
  List<String> rewrittenConstraints() {
    List<String> after = Constraint.of(afterMove().spec().taskTemplate());
    String project = ComposeLabels.node(slot.service().spec());
    return Constraint.of(slot.service().spec().taskTemplate()).stream()
        .filter(before -> !after.contains(before))
        .filter(before -> project == null || !before.equals(ComposeLabels.tieTo(project)))
        .map(
            before ->
                "%s now has the constraint `%s`. If a file defines that service, write this in place of `%s`, or the next deploy is refused"
                    .formatted(slot.service().name(), Constraint.pinnedTo(before, target), before))
        .toList();
  }

  /** The node with the slot's data, if both nodes can copy. */
  NodeRecord source() {
    if (ComposeLabels.node(slot.service().spec()) != null) {
      throw refusal(
          "it belongs to a Compose project, whose volumes move only with the whole project (see docs/reference/VOLUMES.md)");
    }
    // An older log format cannot record which sources a copy leaves behind.
    if (CommandFormat.agreed(slot.state()) < CommandFormat.STORED_HOLDS) {
      throw refusal(
          "a copy needs Raft log format %d: upgrade all managers, and any node that `meshctl doctor` reports as too old"
              .formatted(CommandFormat.STORED_HOLDS));
    }
    if (slot.homeId().isEmpty()) {
      throw refusal("no node is known to have its data; " + noCopy());
    }
    NodeRecord source = slot.state().nodes().get(slot.homeId());
    if (source == null || source.is(NodeCondition.LEFT)) {
      throw refusal(
          "its data is on %s, which is no longer in the cluster under its old ID; %s"
              .formatted(slot.hostname(slot.homeId()), noCopy()));
    }
    if (!source.responds()) {
      throw refusal(
          "its data is on %s, which is not ready; wait for that node, or, %s"
              .formatted(source.hostname(), noCopy()));
    }
    for (NodeRecord node : List.of(source, target)) {
      if (!node.knows(CommandFormat.VOLUME_CALLS)) {
        throw refusal(
            "meshd on %s is too old to copy volumes: upgrade it".formatted(node.hostname()));
      }
      if (!node.runsContainers()) {
        throw refusal(node.hostname() + " has no running Docker Engine: start it");
      }
    }
    return source;
  }

  static boolean isUnfinished(TaskRecord task) {
    return !task.nodeId().isEmpty() && !task.status().state().terminal();
  }

  ApiException directory(String name, NodeRecord source) {
    return refusal(
        "%s is a directory or a mount of %s, which meshd does not copy; %s"
            .formatted(name, source.hostname(), byHand()));
  }

  String byHand() {
    NodeRecord node = slot.state().nodes().get(slot.homeId());
    List<String> names =
        slot.sources().stream()
            .filter(SlotSource::hasData)
            .map(one -> one.nameOn(slot.service(), slot.number(), node))
            .toList();
    return "scale the service to 0, copy all its data yourself%s, and run %s"
        .formatted(names.isEmpty() ? "" : " (" + String.join(", ", names) + ")", noCopyCommand());
  }

  String noCopy() {
    return "to start it with whatever %s has, run %s".formatted(target.hostname(), noCopyCommand());
  }

  String noCopyCommand() {
    return "`meshctl service move --no-copy %s %s`".formatted(slot.name(), target.hostname());
  }

  ApiException refusal(String why) {
    return new ApiException(
        409, "cannot move %s to %s: %s".formatted(slot.name(), target.hostname(), why));
  }
}
