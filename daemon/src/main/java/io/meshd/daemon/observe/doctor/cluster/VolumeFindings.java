package io.meshd.daemon.observe.doctor.cluster;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.FindingCode;
import io.meshd.api.ServiceVolumes;
import io.meshd.api.Services;
import io.meshd.api.settings.DisposableData;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.SwarmSettings;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.volume.LocalVolumes;
import io.meshd.daemon.state.volume.SlotHold;
import io.meshd.daemon.state.volume.SlotSource;
import io.meshd.daemon.state.volume.VolumeWriters;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * Notes the services that are held by their {@link LocalVolumes}, those that can leave them behind
 * or corrupt them, and those that have left one. {@link ServiceCheck} reports the waiting slots.
 */
public final class VolumeFindings {
  private VolumeFindings() {}

  /** {@code leader}: its hostname. */
  public static List<Finding> of(String leader, ClusterState state, Instant now) {
    Notes all = new Notes(leader, "services");
    VolumeWriters writers = new VolumeWriters(state);
    for (ServiceRecord service : state.services().values()) {
      ServiceVolumes volumes = LocalVolumes.describe(state, service, now);
      Notes notes = all.about(service);
      if (volumes == null || overlaps(state, service, volumes)) {
        noteTwoWriters(service, notes);
      }
      noteDistantWriters(writers, service, notes);
      if (volumes == null) {
        continue;
      }
      if (!volumes.heldSlots().isEmpty()) {
        noteHold(state, service, volumes, notes);
      } else if (volumes.movable() && !service.homes().isEmpty()) {
        noteRisk(service, volumes, notes);
      }
      for (ServiceVolumes.Move move : volumes.moves()) {
        notes.note(
            FindingCode.VOLUME_LEFT_BEHIND,
            "task " + volumes.text(service.name(), move),
            "to go back to that data, and leave what it has written since, run `meshctl service move --no-copy %s.%d %s`"
                .formatted(service.name(), move.slot(), move.from()));
      }
    }
    return all.findings();
  }

  /** Whether start-first has no choice but to put the new task beside the old one. */
  private static boolean overlaps(
      ClusterState state, ServiceRecord service, ServiceVolumes volumes) {
    return volumes.heldSlots().isEmpty()
        ? !volumes.movable()
        : volumes.heldSlots().stream()
            .anyMatch(held -> !LocalVolumes.hasOtherNode(state, service, held.nodeId()));
  }

  private static void noteHold(
      ClusterState state, ServiceRecord service, ServiceVolumes volumes, Notes notes) {
    Duration wait = SwarmSettings.volumeWait(state);
    String held =
        "service %s is held on %s by its %s"
            .formatted(service.name(), volumes.holders(), volumes.text());
    if (volumes.onlyFiles() && volumes.movable()) {
      notes.note(
          FindingCode.VOLUME_HELD_BY_FILE,
          "service " + volumes.fileHold(service.name()),
          ServiceVolumes.READ_ONLY_ADVICE);
    }
    if (wait == null || !volumes.movable()) {
      notes.ok(held);
    } else {
      notes.note(
          FindingCode.VOLUME_UNPINNED,
          "%s, but starts without that data once its node has been lost for %d s"
              .formatted(held, wait.toSeconds()),
          "unless that is intended, run `meshctl swarm update --volume-wait unlimited`");
    }
  }

  private static void noteRisk(ServiceRecord service, ServiceVolumes volumes, Notes notes) {
    notes.note(
        FindingCode.VOLUME_UNPINNED,
        "service %s can move to another node without the data in its %s, %s"
            .formatted(
                service.name(),
                volumes.text(),
                startsFirst(service)
                    ? "even while its node is healthy, because of start-first"
                    : "if its node fails or is drained"),
        "if that data matters, %s; otherwise add the label %s=true"
            .formatted(
                ServiceSpecs.replicas(service.spec()) > 1
                    ? "give each replica a source of its own, with {{.Task.Slot}} in its name"
                    : "upgrade meshd on the managers and on " + String.join(", ", volumes.nodes()),
                DisposableData.KEY));
  }

  /** Only for a single replica: of several, some may read copies that a person keeps current. */
  private static void noteDistantWriters(
      VolumeWriters writers, ServiceRecord service, Notes notes) {
    ClusterState state = writers.state();
    if (service.homes().size() != 1 || !LocalVolumes.areTracked(service)) {
      return;
    }
    service
        .homes()
        .forEach(
            (slot, home) -> {
              for (SlotSource source : SlotSource.of(service, slot, home)) {
                List<VolumeHome> elsewhere = writers.writersElsewhere(service, slot, home, source);
                if (!elsewhere.isEmpty()) {
                  String node = elsewhere.getFirst().hostname(state);
                  notes.note(
                      FindingCode.VOLUME_READER_APART,
                      "service %s reads volume %s on %s, but another service writes to it on %s"
                          .formatted(
                              service.name(),
                              source.nameOn(service, slot, null),
                              home.hostname(state),
                              node),
                      "unless that is intended, run `meshctl service move %s%s.%d %s`"
                          .formatted(
                              SlotHold.ownSources(state, service, slot, home).isEmpty()
                                  ? "--no-copy "
                                  : "",
                              service.name(),
                              slot,
                              node));
                }
              }
            });
  }

  private static void noteTwoWriters(ServiceRecord service, Notes notes) {
    List<String> shared = LocalVolumes.names(service);
    if (!shared.isEmpty() && startsFirst(service)) {
      notes.note(
          FindingCode.VOLUME_TWO_WRITERS,
          "service %s has the order start-first, so its old and new tasks can write to volume %s concurrently"
              .formatted(service.name(), String.join(", ", shared)),
          "use the order stop-first, unless the program can share its files");
    }
  }

  private static boolean startsFirst(ServiceRecord service) {
    Services.UpdateConfig rollback = service.spec().rollbackConfig();
    return ServiceSpecs.startsFirst(service.spec()) || (rollback != null && rollback.startsFirst());
  }
}
