package io.meshd.daemon.rest.move;

import io.meshd.api.Moves;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.NodeReader;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.rest.source.VanishedSources;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.OneOffSpec;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.template.TaskTemplates;
import java.io.IOException;
import java.util.List;

/** Refuses a copy whose volumes are missing, in use, or already on the target. */
record VolumeChecks(ClusterAccess cluster, MovedSlot slot, NodeRecord target) {

  /** Runs before the task stops, and before and after the copy. */
  void requireCopyable(SlotMove move) throws InterruptedException {
    NodeRecord source = checks().source();
    CopiedVolumes copied = new CopiedVolumes(slot, target);
    if (!source.id().equals(move.from()) || !move.volumes().containsAll(copied.names(source))) {
      throw checks().refusal("its volumes have changed since the move began");
    }
    requireUnshared(source, move.volumes());
    requireAtSource(source, inspect(source, move));
    requireMounted(source, move);
    requireAtTarget(inspect(target, move), move.id());
    copied.requireOthersCanFollow(source, move.volumes());
  }

  /** A copy of the empty mount point of a missing disk would pass for the slot's data. */
  private void requireMounted(NodeRecord source, SlotMove move) throws InterruptedException {
    for (String volume : move.volumes()) {
      String loss;
      try {
        loss = VanishedSources.lossOf(cluster, source, volume);
      } catch (IOException e) {
        loss = "it cannot check volume %s: %s".formatted(volume, e.getMessage());
      }
      if (loss != null) {
        throw checks().refusal("on %s, %s".formatted(source.hostname(), loss));
      }
    }
  }

  private List<VolumeCalls.Found> inspect(NodeRecord node, SlotMove move)
      throws InterruptedException {
    try {
      return List.of(
          VolumeCalls.ask(
              cluster,
              VolumeCalls.INSPECT,
              node,
              move,
              NodeReader.LIMIT,
              VolumeCalls.Found[].class));
    } catch (IOException e) {
      throw checks()
          .refusal(
              "cannot inspect the volumes of %s: %s".formatted(node.hostname(), e.getMessage()));
    }
  }

  /** Refuses volumes that the tasks of other services use. */
  private void requireUnshared(NodeRecord source, List<String> volumes) {
    ClusterState state = slot.state();
    for (TaskRecord task : state.tasks().values()) {
      ServiceRecord service =
          state.services().get(task.oneOff() ? OneOffSpec.serviceId(task) : task.serviceId());
      NodeRecord node = task.nodeId().equals(source.id()) ? source : target;
      if (service == null
          || slot.has(task)
          || !MoveChecks.isUnfinished(task)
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

  /** Judges what the Engine of the source has. */
  private void requireAtSource(NodeRecord source, List<VolumeCalls.Found> volumes) {
    for (VolumeCalls.Found found : volumes) {
      if (!found.exists()) {
        throw checks()
            .refusal(
                "volume %s does not exist on %s; %s"
                    .formatted(found.name(), source.hostname(), checks().noCopy()));
      }
      if (!found.copyable()) {
        throw checks().directory(found.name(), source);
      }
      for (String container : found.users()) {
        // The slot's own task is about to stop.
        if (slot.tasks().stream()
            .noneMatch(
                task -> MoveChecks.isUnfinished(task) && container.endsWith("." + task.id()))) {
          throw used("container " + container, found.name(), source);
        }
      }
    }
  }

  /** Judges what the Engine of the target has. */
  private void requireAtTarget(List<VolumeCalls.Found> volumes, String moveId) {
    for (VolumeCalls.Found found : volumes) {
      if (found.exists() && !moveId.equals(found.moveId())) {
        throw checks().refusal(existing(found.name()));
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
        .formatted(node, volume, checks().noCopyCommand());
  }

  private ApiException used(String user, String volume, NodeRecord node) {
    return checks()
        .refusal("%s uses volume %s on %s: stop it first".formatted(user, volume, node.hostname()));
  }

  private MoveChecks checks() {
    return new MoveChecks(slot, target);
  }
}
