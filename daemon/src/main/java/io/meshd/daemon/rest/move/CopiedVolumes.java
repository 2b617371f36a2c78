package io.meshd.daemon.rest.move;

import io.meshd.api.SourceKind;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.volume.SlotSource;
import io.meshd.daemon.state.volume.VolumeWriters;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Finds the volumes that a move copies, and the other slots that come along with them. */
record CopiedVolumes(MovedSlot slot, NodeRecord target) {

  /** The names of the volumes to copy. A directory that the slot only reads is not its data. */
  List<String> names(NodeRecord source) {
    TreeSet<String> names = new TreeSet<>();
    for (SlotSource one : slot.sources()) {
      String name = one.nameOn(slot.service(), slot.number(), source);
      String there = one.nameOn(slot.service(), slot.number(), target);
      if (isWrittenAtTarget(one)) {
        continue;
      }
      if (one.kind().isNamedVolume() && !name.equals(there)) {
        throw checks()
            .refusal(
                "volume %s would be named %s there; %s".formatted(name, there, checks().byHand()));
      } else if (one.kind().isNamedVolume()) {
        names.add(name);
      } else if (one.kind() == SourceKind.FILE) {
        throw checks()
            .refusal(
                "it may write to the file %s, which meshd does not copy; if it only reads that, add :ro to the mount and repeat the move; otherwise %s"
                    .formatted(name, checks().byHand()));
      } else if (one.hasData()) {
        throw checks().directory(name, source);
      }
    }
    if (names.isEmpty()) {
      throw checks().refusal("it has no volume to copy; " + checks().noCopy());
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
    for (MovedSlot other : slot.othersOn(source)) {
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

  /** The slot, and the others on its node that have nothing but these volumes. */
  List<MovedSlot> withCompanions(List<String> volumes) {
    NodeRecord source = slot.state().nodes().get(slot.homeId());
    List<MovedSlot> all = new ArrayList<>(List.of(slot));
    if (source != null) {
      slot.othersOn(source).stream()
          .filter(other -> !other.sources().isEmpty())
          .filter(other -> volumes.containsAll(other.names(other.sources(), source)))
          .forEach(all::add);
    }
    return all;
  }

  /** Checked last, because its advice changes another service. */
  void requireOthersCanFollow(NodeRecord source, List<String> volumes) {
    for (MovedSlot other : slot.othersOn(source)) {
      requireNoOpenUpdate(other, source, volumes);
      requireCanFollow(other, source, volumes);
    }
  }

  /**
   * During an unfinished update, a slot's next task may get either spec, and the slot would not
   * come along. It would mount the old copy if one of them has a copied volume.
   */
  private void requireNoOpenUpdate(MovedSlot other, NodeRecord source, List<String> volumes) {
    List<TaskRecord> outdated = other.outdatedTasks();
    if (outdated.isEmpty()) {
      return;
    }
    ServiceRecord service = other.service();
    String volume =
        Stream.concat(Stream.of(service), outdated.stream().map(service::asOf))
            .map(version -> new MovedSlot(other.state(), version, other.number()))
            .flatMap(version -> version.names(version.sources(), source).stream())
            .filter(volumes::contains)
            .findFirst()
            .orElse(null);
    if (volume != null) {
      throw checks()
          .refusal(
              "%s may mount volume %s on %s during its unfinished update or rollback; %s"
                  .formatted(other.name(), volume, source.hostname(), other.howToEndUpdate()));
    }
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
      throw checks()
          .refusal(other.name() + " is moving the same volume; finish or cancel that move first");
    }
    if (own.containsAll(names)
        || (volumes.containsAll(names) && ServiceSpecs.job(other.service().spec()))
        || (Collections.disjoint(names, own) && Collections.disjoint(others, volumes))) {
      return;
    }
    // The other slot would take this one along, which must not happen without a copy.
    if (others.containsAll(slot.names(slot.sources(), source))
        && slot.tasks().stream().noneMatch(TaskRecord::reachable)) {
      throw checks()
          .refusal(
              "its volumes belong to %1$s; `meshctl service move %1$s %2$s` moves both"
                  .formatted(other.name(), target.hostname()));
    }
    throw checks()
        .refusal(
            Collections.disjoint(names, own)
                ? "%s writes to a volume that it reads, so a copy would become outdated; scale this service to 0, and move %1$s"
                    .formatted(other.name())
                : "%1$s mounts the same volume and other data on %2$s, and would go on using the old copy; first copy that other data to %3$s yourself, and run `meshctl service move --no-copy %1$s %3$s`"
                    .formatted(other.name(), source.hostname(), target.hostname()));
  }

  private MoveChecks checks() {
    return new MoveChecks(slot, target);
  }
}
