package io.meshd.daemon.state.volume;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.VolumeHome;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A service that would follow a volume to the files on which a service outside its stack runs the
 * same program. That is usually one file with a fixed volume name, deployed under two names.
 *
 * @param text names the other writer, and what to do
 * @param harmful false if the other writer is stopped, or neither is in a stack
 * @param refused false if a warning is enough: it is not harmful, or the constraints leave no other
 *     node
 */
public record SecondWriter(String text, boolean harmful, boolean refused) {

  /**
   * @param service with its new spec
   * @return null unless the service's only replica would join such a writer
   */
  public static @Nullable SecondWriter of(ClusterState state, ServiceRecord service, Instant now) {
    if (ServiceSpecs.job(service.spec())
        || ServiceSpecs.replicas(service.spec()) > 1
        || !LocalVolumes.areTracked(service)) {
      return null;
    }
    VolumeWriters writers = new VolumeWriters(state);
    long slot = LocalVolumes.slotsInUse(state, service).stream().findFirst().orElse(1L);
    SlotHold hold =
        SlotHold.of(writers, service, slot, writers.recorded(service, slot), List.of(), now);
    NodeRecord node = hold.requiredNode(state);
    if (node == null) {
      return null;
    }
    VolumeHome home = service.homes().get(slot);
    ServiceRecord stored = state.services().get(service.id());
    ServiceRecord present = stored == null ? null : new RunningSpecs(state, stored).of(slot);
    for (SlotSource source : SlotSource.of(service, slot, writers.recorded(service, slot))) {
      String volume = source.nameOn(service, slot, node);
      // The record of a home also has the volumes of earlier specs, and those that were only read.
      boolean isNew =
          home == null
              || present == null
              || !source.wasMounted(home)
              || !writes(present, slot, node, volume);
      ServiceRecord other =
          writers
              .writersOn(service, volume, node)
              .filter(one -> isNew && source.writable() && isRival(service, one))
              .filter(one -> stillWrites(state, one, node, volume))
              .min(
                  Comparator.<ServiceRecord, Boolean>comparing(
                          one -> !mustAvoid(state, service, one))
                      .thenComparing(ServiceRecord::name))
              .orElse(null);
      if (other != null) {
        boolean harmful = mustAvoid(state, service, other);
        return new SecondWriter(
            "%s would write to volume %s on %s, where %s runs the same image on those files: give the volume another name, mount it with :ro, or add a constraint that names a node"
                .formatted(service.name(), volume, node.hostname(), other.name()),
            harmful,
            harmful && LocalVolumes.hasOtherNode(state, service, node.id()));
      }
    }
    return null;
  }

  /** False for a service that has written to the volume, but only reads it now. */
  private static boolean stillWrites(
      ClusterState state, ServiceRecord other, NodeRecord node, String volume) {
    RunningSpecs running = new RunningSpecs(state, other);
    return Stream.concat(other.homes().keySet().stream(), Stream.of(LocalVolumes.firstSlot(other)))
        .anyMatch(
            slot ->
                writes(other, slot, node, volume) || writes(running.of(slot), slot, node, volume));
  }

  private static boolean writes(ServiceRecord service, long slot, NodeRecord node, String volume) {
    return SlotSource.of(service, slot, null).stream()
        .anyMatch(one -> one.writable() && volume.equals(one.nameOn(service, slot, node)));
  }

  private static boolean isRival(ServiceRecord service, ServiceRecord other) {
    return !ServiceSpecs.job(other.spec())
        && (ServiceSpecs.stack(service.spec()) == null
            || !Objects.equals(
                ServiceSpecs.stack(service.spec()), ServiceSpecs.stack(other.spec())))
        && repository(service).equals(repository(other));
  }

  private static boolean mustAvoid(ClusterState state, ServiceRecord service, ServiceRecord other) {
    return !Objects.equals(ServiceSpecs.stack(service.spec()), ServiceSpecs.stack(other.spec()))
        && state.tasks().values().stream()
            .filter(TaskRecord::wanted)
            .anyMatch(task -> task.serviceId().equals(other.id()));
  }

  private static String repository(ServiceRecord service) {
    return service.spec().taskTemplate().containerSpec().repository();
  }
}
