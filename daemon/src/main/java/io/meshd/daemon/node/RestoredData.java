package io.meshd.daemon.node;

import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.volume.SlotSource;
import io.meshd.daemon.tasks.container.SourceContents;
import io.meshd.daemon.tasks.container.SourceContents.Source;
import io.meshd.daemon.tasks.engine.Engine;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Checks that this machine has the data of the manager whose backup it restores. It takes over that
 * manager's ID, so the slots that are held there start without a further check.
 */
final class RestoredData {
  private static final int NAMED_SOURCES = 20;

  private final SourceContents contents;

  RestoredData(Engine engine) {
    contents = new SourceContents(engine);
  }

  /**
   * Blocks.
   *
   * @throws ApiException with the sources that have no data here, or cannot be read
   */
  void require(ClusterState state, String nodeId) {
    NodeRecord node = state.nodes().get(nodeId);
    Set<String> absent = new TreeSet<>();
    for (ServiceRecord service : state.services().values()) {
      service
          .homes()
          .forEach(
              (slot, home) -> {
                if (home.nodeId().equals(nodeId)) {
                  for (SlotSource source : SlotSource.writtenAt(service, slot, home)) {
                    problem(Source.of(source.on(service, slot, node)))
                        .ifPresent(
                            text -> absent.add("%s.%d: %s".formatted(service.name(), slot, text)));
                  }
                }
              });
    }
    if (!absent.isEmpty()) {
      List<String> named = absent.stream().limit(NAMED_SOURCES).toList();
      int more = absent.size() - named.size();
      throw new ApiException(
          409,
          "services of the backup's manager would start here without their data (%s%s): restore their files first, or use --without-data"
              .formatted(String.join("; ", named), more == 0 ? "" : "; and " + more + " more"));
    }
  }

  private Optional<String> problem(Source source) {
    try {
      return switch (contents.of(source)) {
        case DATA -> Optional.empty();
        case EMPTY -> Optional.of(source.describe() + " is empty");
        case MISSING -> Optional.of(source.describe() + " does not exist");
      };
    } catch (IOException e) {
      return Optional.of("cannot read %s: %s".formatted(source.describe(), e.getMessage()));
    }
  }
}
