package io.meshd.daemon.rest.service;

import io.meshd.api.Containers.Mount;
import io.meshd.api.Services.ServiceSpec;
import io.meshd.api.Spelling;
import io.meshd.api.settings.DiscoverySocket;
import io.meshd.api.settings.LabelKeys;
import io.meshd.api.settings.SocketPaths;
import io.meshd.daemon.http.ApiException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the requests that would give the full socket where a {@link DiscoverySocket} is meant. */
final class SocketLabelCheck {
  private static final int MAX_TYPOS = 4;

  private SocketLabelCheck() {}

  /**
   * @param old the stored spec; null for a new service
   * @throws ApiException 400 for a mount that undoes the label, or a newly misspelt label
   */
  static void check(ServiceSpec spec, @Nullable ServiceSpec old) {
    if (DiscoverySocket.isUsedBy(spec.taskTemplate())) {
      SocketPaths.mounts(spec.taskTemplate()).forEach(SocketLabelCheck::checkMount);
    }
    for (String key : misspelt(spec)) {
      if (old == null || !misspelt(old).contains(key)) {
        throw new ApiException(
            400,
            "label %s has no effect, so the tasks would get the full socket: use the service label %s"
                .formatted(key, DiscoverySocket.LABEL));
      }
    }
  }

  private static void checkMount(Mount mount) {
    String path = SocketPaths.hostPath(mount);
    if (path == null
        || (SocketPaths.isBind(mount) && SocketPaths.API.contains(SocketPaths.canonical(path)))) {
      return;
    }
    for (String socket : SocketPaths.ALL) {
      if (SocketPaths.covers(path, socket)) {
        throw new ApiException(400, SocketPaths.refusal(path, socket));
      }
    }
  }

  private static List<String> misspelt(ServiceSpec spec) {
    if (DiscoverySocket.isUsedBy(spec.taskTemplate())
        || SocketPaths.mounts(spec.taskTemplate()).isEmpty()) {
      return List.of();
    }
    return Stream.concat(
            Stream.ofNullable(spec.labels()),
            Stream.ofNullable(spec.taskTemplate().containerSpec().labels()))
        .flatMap(labels -> labels.entrySet().stream())
        .filter(label -> DiscoverySocket.VALUE.equalsIgnoreCase(label.getValue()))
        .map(Map.Entry::getKey)
        .filter(key -> key.length() <= DiscoverySocket.KEY.length() + MAX_TYPOS)
        .filter(
            key -> Spelling.distance(LabelKeys.canonical(key), DiscoverySocket.KEY) <= MAX_TYPOS)
        .toList();
  }

  /** Warns of an update or rollback that lifts the limit. */
  static List<String> warnings(ServiceSpec spec, ServiceSpec old) {
    return DiscoverySocket.isUsedBy(old.taskTemplate())
            && SocketPaths.hasFullSocket(spec.taskTemplate())
        ? List.of(
            "service %s no longer has %s: its tasks get the full socket"
                .formatted(spec.name(), DiscoverySocket.LABEL))
        : List.of();
  }
}
