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
import io.meshd.daemon.state.volume.LocalVolumes;
import java.time.Instant;
import java.util.List;

/**
 * Notes the services that can leave {@link LocalVolumes} behind or corrupt them, and those that
 * have left one.
 */
public final class VolumeFindings {
  private VolumeFindings() {}

  /** {@code leader}: its hostname. */
  public static List<Finding> of(String leader, ClusterState state, Instant now) {
    Notes all = new Notes(leader, "services");
    for (ServiceRecord service : state.services().values()) {
      ServiceVolumes volumes = LocalVolumes.describe(state, service, now);
      if (volumes == null || !volumes.movable()) { // otherwise noteRisk recommends stop-first
        noteTwoWriters(service, all.about(service));
      }
      if (volumes == null) {
        continue;
      }
      if (volumes.movable()) {
        noteRisk(state, service, volumes, all.about(service));
      }
      for (ServiceVolumes.Move move : volumes.moves()) {
        all.about(service)
            .note(
                FindingCode.VOLUME_LEFT_BEHIND,
                "task " + volumes.text(service.name(), move),
                "if you need that data, copy it while the service is scaled to 0"
                    + (isSingle(service)
                        ? ", or go back to it with the constraint `node.hostname=="
                            + move.from()
                            + "`"
                        : ""));
      }
    }
    return all.findings();
  }

  private static void noteRisk(
      ClusterState state, ServiceRecord service, ServiceVolumes volumes, Notes notes) {
    boolean couldWait =
        SwarmSettings.of(state).volumeWait().isZero()
            && service.homes().values().stream()
                .anyMatch(home -> LocalVolumes.areCertainAndOwn(service, home));
    boolean startsFirst = startsFirst(service);
    List<String> nodes = volumes.nodes();
    // After a move, only the operator knows which data counts.
    boolean known = nodes.size() == 1 && volumes.moves().isEmpty();
    String constraint =
        isSingle(service) || nodes.size() == 1
            ? "add the constraint `node.hostname=="
                + (known
                    ? nodes.getFirst() + "`"
                    : "NODE`, for the node with the data that you want")
            : "constrain it to as many nodes as it has replicas, with `max_replicas_per_node: 1`";
    notes.note(
        FindingCode.VOLUME_UNPINNED,
        "service %s can move to another node without the data in its %s, %s"
            .formatted(
                service.name(),
                volumes.text(),
                startsFirst
                    ? "even while its node is healthy, because of start-first"
                    : "if its node fails or is drained"),
        "if that data matters, "
            + (startsFirst ? "use the order stop-first, and " : "")
            + constraint
            + (couldWait
                ? ", or let it outlast a reboot with `meshctl swarm update --volume-wait 5m`"
                : "")
            + "; otherwise add the label "
            + DisposableData.KEY
            + "=true");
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

  private static boolean isSingle(ServiceRecord service) {
    return ServiceSpecs.replicas(service.spec()) <= 1;
  }
}
