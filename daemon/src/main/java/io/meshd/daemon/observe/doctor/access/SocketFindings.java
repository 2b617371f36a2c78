package io.meshd.daemon.observe.doctor.access;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.FindingCode;
import io.meshd.api.settings.DiscoverySocket;
import io.meshd.api.settings.SocketPaths;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Finds the full Docker socket beside a published port, or in spite of the discovery label. */
public final class SocketFindings {
  private SocketFindings() {}

  /** {@code leader}: its hostname. */
  public static List<Finding> of(String leader, ClusterState state) {
    Set<String> withTasks =
        state.tasks().values().stream()
            .filter(
                task -> task.wanted() && task.running() && SocketPaths.hasFullSocket(task.spec()))
            .map(TaskRecord::serviceId)
            .collect(Collectors.toSet());
    Notes notes = new Notes(leader, "access");
    for (ServiceRecord service : state.services().values()) {
      boolean inSpec = SocketPaths.hasFullSocket(service.spec().taskTemplate());
      if (DiscoverySocket.isUsedBy(service.spec().taskTemplate())
          && withTasks.contains(service.id())) {
        notes
            .about(service)
            .warning(
                FindingCode.FULL_SOCKET_KEPT,
                "service %s has %s, but its earlier tasks still have the full socket"
                    .formatted(service.name(), DiscoverySocket.LABEL),
                "let the update replace them: see `meshctl service ps %s`"
                    .formatted(service.name()));
      } else if (!service.ports().isEmpty() && (inSpec || withTasks.contains(service.id()))) {
        notes
            .about(service)
            .note(
                FindingCode.FULL_SOCKET_PUBLISHED,
                "service %s publishes a port and has the full Docker socket, so a hacked task is root on its node"
                    .formatted(service.name()),
                inSpec
                    ? "if it only discovers services, as Traefik and Prometheus do, add the service label `%s`"
                        .formatted(DiscoverySocket.LABEL)
                    : "complete its update, because its earlier tasks keep that socket");
      }
    }
    return notes.findings();
  }
}
