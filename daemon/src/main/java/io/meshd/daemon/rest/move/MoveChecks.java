package io.meshd.daemon.rest.move;

import io.meshd.api.Moves;
import io.meshd.api.OneOffs;
import io.meshd.api.SourceKind;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.cluster.orchestrate.TargetFit;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.NodeCondition;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.OneOffSpec;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.template.TaskTemplates;
import io.meshd.daemon.state.volume.NodePins;
import io.meshd.daemon.state.volume.SlotSource;
import io.meshd.daemon.state.volume.VolumeWriters;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/** Refuses a move that could not finish, or would split the data. Each error says what to do. */
record MoveChecks(MovedSlot slot, NodeRecord target) {

  /** For every move, with or without a copy. */
  void requireMovable(Instant now) {
    ClusterState state = slot.state();
    for (NodeRecord node : state.nodes().values()) {
      if (node.manager() && !node.knows(CommandFormat.HELD_SLOTS)) {
        throw refusal(
            "meshd on %s is too old: upgrade all managers first".formatted(node.hostname()));
      }
    }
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
    if (target.status() != NodeRecord.NodeState.READY) {
      throw refusal(target.hostname() + " is not ready; see `meshctl node ls`");
    }
    if (!target.active()) {
      throw refusal(
          "%1$s is %2$s; first run `meshctl node update --availability active %1$s`"
              .formatted(target.hostname(), target.drained() ? "drained" : "paused"));
    }
    ServiceRecord moved = afterMove();
    for (String constraint : Constraint.of(moved.spec().taskTemplate())) {
      if (!Constraint.allMatch(List.of(constraint), target)) {
        throw refusal(
            "that node does not meet the constraint `%1$s`; either change the node so that it does, or run `meshctl service update --constraint-rm '%1$s' %2$s`, repeat the move, and then add a constraint that fits"
                .formatted(constraint, moved.name()));
      }
    }
    String obstacle = TargetFit.obstacle(state, moved, slot.number(), target, now);
    if (obstacle != null) {
      throw refusal(
          "the scheduler rejects that node: %s; change the service or the node first"
              .formatted(obstacle));
    }
  }

  /** The service with the constraints that it has once the move is done. */
  private ServiceRecord afterMove() {
    ServiceRecord service = slot.service();
    return NodePins.canRewrite(slot.state(), service, slot.number(), target.id())
        ? service.with(Constraint.pinnedTo(service.spec(), target))
        : service;
  }

  /** The slot, and the others on its node that have nothing but these volumes. */
  List<MovedSlot> withCompanions(List<String> volumes) {
    NodeRecord source = slot.state().nodes().get(slot.homeId());
    List<MovedSlot> all = new ArrayList<>(List.of(slot));
    if (source != null) {
      slotsOn(source).stream()
          .filter(other -> !other.sources().isEmpty())
          .filter(other -> volumes.containsAll(other.names(other.sources(), source)))
          .forEach(all::add);
    }
    return all;
  }

  /** A sentence for each line of the user's file that the move makes outdated. */
  List<String> rewrittenConstraints() {
    List<String> after = Constraint.of(afterMove().spec().taskTemplate());
    Map<String, String> labels = slot.service().spec().labels();
    String project = labels == null ? null : labels.get(ComposeLabels.NODE);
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
    Map<String, String> labels = slot.service().spec().labels();
    if (labels != null && labels.containsKey(ComposeLabels.NODE)) {
      throw refusal("it belongs to a Compose project, whose services stay on the project's node");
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

  /** The names of the volumes to copy. A directory that the slot only reads is not its data. */
  List<String> volumes(NodeRecord source) {
    TreeSet<String> names = new TreeSet<>();
    for (SlotSource one : slot.sources()) {
      String name = one.nameOn(slot.service(), slot.number(), source);
      String there = one.nameOn(slot.service(), slot.number(), target);
      if (isWrittenAtTarget(one)) {
        continue;
      }
      if (one.kind().isNamedVolume() && !name.equals(there)) {
        throw refusal("volume %s would be named %s there; %s".formatted(name, there, byHand()));
      } else if (one.kind().isNamedVolume()) {
        names.add(name);
      } else if (one.kind() == SourceKind.FILE) {
        throw refusal(
            "it may write to the file %s, which meshd does not copy; if it only reads that, add :ro to the mount and repeat the move; otherwise %s"
                .formatted(name, byHand()));
      } else if (one.hasData()) {
        throw directory(name, source);
      }
    }
    if (names.isEmpty()) {
      throw refusal("it has no volume to copy; " + noCopy());
    }
    names.addAll(volumesOfCompanions(source));
    return List.copyOf(names);
  }

  /** Whether the slot only reads that volume, and joins the service that writes to it. */
  private boolean isWrittenAtTarget(SlotSource source) {
    VolumeHome home = slot.home();
    return home != null
        && new VolumeWriters(slot.state())
            .writersElsewhere(slot.service(), slot.number(), home, source).stream()
                .anyMatch(writer -> writer.nodeId().equals(target.id()));
  }

  /** The volumes of the jobs that use the slot's data, such as a backup's archive. */
  private List<String> volumesOfCompanions(NodeRecord source) {
    List<String> own = slot.names(slot.ownSources(), source);
    List<String> names = new ArrayList<>();
    for (MovedSlot other : slotsOn(source)) {
      List<String> its = other.names(other.sources(), source);
      if (ServiceSpecs.job(other.service().spec())
          && !ServiceSpecs.job(slot.service().spec())
          && !Collections.disjoint(its, own)
          && its.equals(other.names(other.sources(), target))
          && other.sources().stream().allMatch(one -> one.kind().isNamedVolume())) {
        names.addAll(its);
      }
    }
    return names;
  }

  /** The other slots whose data is on that node. */
  private List<MovedSlot> slotsOn(NodeRecord node) {
    ClusterState state = slot.state();
    return state.services().values().stream()
        .flatMap(
            service ->
                service.homes().keySet().stream()
                    .map(number -> new MovedSlot(state, service, number)))
        .filter(other -> other.homeId().equals(node.id()) && !other.name().equals(slot.name()))
        .toList();
  }

  /** Refuses volumes that the tasks of other services use. */
  void requireUnshared(NodeRecord source, List<String> volumes) {
    ClusterState state = slot.state();
    for (TaskRecord task : state.tasks().values()) {
      ServiceRecord service =
          state.services().get(task.oneOff() ? OneOffSpec.serviceId(task) : task.serviceId());
      NodeRecord node = task.nodeId().equals(source.id()) ? source : target;
      if (service == null
          || slot.has(task)
          || !isUnfinished(task)
          || !task.nodeId().equals(node.id())) {
        continue;
      }
      for (var mount : ServiceSpecs.mounts(task.spec())) {
        String name =
            String.valueOf(TaskTemplates.fill(mount, service, task.slot(), node).source());
        if (volumes.contains(name)) {
          throw used("task " + task.shortName(state.nodes()), name, node);
        }
      }
    }
  }

  /** Checked last, because its advice changes another service. */
  void requireOthersCanFollow(NodeRecord source, List<String> volumes) {
    slotsOn(source).forEach(other -> requireCanFollow(other, source, volumes));
  }

  /** The leader takes an idle slot along only if it has nothing but the moved slot's own data. */
  private void requireCanFollow(MovedSlot other, NodeRecord source, List<String> volumes) {
    List<String> names = other.names(other.sources(), source);
    List<String> own = slot.names(slot.ownSources(), source);
    List<String> others = other.names(other.ownSources(), source);
    if (Collections.disjoint(names, volumes)) {
      return;
    }
    if (other.move() != null) {
      throw refusal(other.name() + " is moving the same volume; finish or cancel that move first");
    }
    if (own.containsAll(names)
        || (volumes.containsAll(names) && ServiceSpecs.job(other.service().spec()))
        || (Collections.disjoint(names, own) && Collections.disjoint(others, volumes))) {
      return;
    }
    // The other slot would take this one along, which must not happen without a copy.
    if (others.containsAll(slot.names(slot.sources(), source))
        && slot.tasks().stream().noneMatch(TaskRecord::reachable)) {
      throw refusal(
          "its volumes belong to %1$s; `meshctl service move %1$s %2$s` moves both"
              .formatted(other.name(), target.hostname()));
    }
    throw refusal(
        Collections.disjoint(names, own)
            ? "%s writes to a volume that it reads, so a copy would become outdated; scale this service to 0, and move %1$s"
                .formatted(other.name())
            : "%1$s mounts the same volume and other data on %2$s, and would go on using the old copy; first copy that other data to %3$s yourself, and run `meshctl service move --no-copy %1$s %3$s`"
                .formatted(other.name(), source.hostname(), target.hostname()));
  }

  /** Judges what the Engine of the source has. */
  void requireAtSource(NodeRecord source, List<VolumeCalls.Found> volumes) {
    for (VolumeCalls.Found found : volumes) {
      if (!found.exists()) {
        throw refusal(
            "volume %s does not exist on %s; %s"
                .formatted(found.name(), source.hostname(), noCopy()));
      }
      if (!found.copyable()) {
        throw directory(found.name(), source);
      }
      for (String container : found.users()) {
        // The slot's own task is about to stop.
        if (slot.tasks().stream()
            .noneMatch(task -> isUnfinished(task) && container.endsWith("." + task.id()))) {
          throw used("container " + container, found.name(), source);
        }
      }
    }
  }

  /** Judges what the Engine of the target has. */
  void requireAtTarget(List<VolumeCalls.Found> volumes, String moveId) {
    for (VolumeCalls.Found found : volumes) {
      if (found.exists() && !moveId.equals(found.moveId())) {
        throw refusal(existing(found.name()));
      }
      if (!found.users().isEmpty()) {
        throw used("container " + found.users().getFirst(), found.name(), target);
      }
    }
  }

  /** Says what the target's volume of that name is, as far as the slot's record tells. */
  private String existing(String volume) {
    VolumeHome home = slot.home();
    String node = target.hostname();
    if (home != null
        && home.superseded(target.id(), volume)
        && slot.tasks().stream().anyMatch(TaskRecord::reachable)) {
      return "%s has a volume %s already, which a checked move has superseded; remove it with `%s`"
          .formatted(node, volume, Moves.removal(node, List.of(volume)));
    }
    return "%s has a volume %s already, which may be the only copy of its data, and a move overwrites nothing; see `meshctl volume ls`; to start the slot with that volume instead of its present one, run %s"
        .formatted(node, volume, noCopyCommand());
  }

  static boolean isUnfinished(TaskRecord task) {
    return !task.nodeId().isEmpty() && !task.status().state().terminal();
  }

  private ApiException used(String user, String volume, NodeRecord node) {
    return refusal(
        "%s uses volume %s on %s: stop it first".formatted(user, volume, node.hostname()));
  }

  private ApiException directory(String name, NodeRecord source) {
    return refusal(
        "%s is a directory or a mount of %s, which meshd does not copy; %s"
            .formatted(name, source.hostname(), byHand()));
  }

  private String byHand() {
    NodeRecord node = slot.state().nodes().get(slot.homeId());
    List<String> names =
        slot.sources().stream()
            .filter(SlotSource::hasData)
            .map(one -> one.nameOn(slot.service(), slot.number(), node))
            .toList();
    return "scale the service to 0, copy all its data yourself%s, and run %s"
        .formatted(names.isEmpty() ? "" : " (" + String.join(", ", names) + ")", noCopyCommand());
  }

  private String noCopy() {
    return "to start it with whatever %s has, run %s".formatted(target.hostname(), noCopyCommand());
  }

  private String noCopyCommand() {
    return "`meshctl service move --no-copy %s %s`".formatted(slot.name(), target.hostname());
  }

  ApiException refusal(String why) {
    return new ApiException(
        409, "cannot move %s to %s: %s".formatted(slot.name(), target.hostname(), why));
  }
}
