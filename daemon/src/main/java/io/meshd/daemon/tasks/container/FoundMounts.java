package io.meshd.daemon.tasks.container;

import com.google.common.collect.Streams;
import io.meshd.api.ApiEnum;
import io.meshd.api.Containers;
import io.meshd.api.SourceKind;
import io.meshd.api.settings.SocketPaths;
import io.meshd.daemon.host.disk.PathKinds;
import io.meshd.daemon.host.disk.TimedFileCalls;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Finds what a task's mounts are on this node. The spec does not tell: the Engine uses an existing
 * volume whatever its options are, and a bind's source may be a file, or on any file system.
 */
final class FoundMounts {
  private final PathKinds paths = new PathKinds(TimedFileCalls.LIMIT);
  private final EngineCalls calls;

  FoundMounts(EngineCalls calls) {
    this.calls = calls;
  }

  /**
   * Brings the stored words for a started task's mounts up to date. meshd 0.8 stored other words,
   * or none, and 0.9 took every file for no data. Nothing else changes, because the container keeps
   * the sources that it had at its start. Blocks.
   */
  List<String> update(DesiredTask task, @Nullable List<String> stored) throws IOException {
    if (stored == null
        || stored.stream().anyMatch(word -> ApiEnum.find(SourceKind.values(), word) == null)) {
      return of(task);
    }
    List<String> found = stored.contains(SourceKind.NO_DATA.word()) ? of(task) : stored;
    return Streams.zip(
            stored.stream(),
            found.stream(),
            (old, now) ->
                SourceKind.NO_DATA.matches(old) && SourceKind.FILE.matches(now) ? now : old)
        .toList();
  }

  /** Whether a volume among those may have another kind once the Engine has created it. */
  static boolean hasLocalVolume(List<String> words) {
    return words.contains(SourceKind.VOLUME.word()) || words.contains(SourceKind.PLUGIN.word());
  }

  /** The word of a {@link SourceKind} for each mount. Blocks. */
  List<String> of(DesiredTask task) throws IOException {
    List<String> found = new ArrayList<>();
    for (Containers.Mount mount : Objects.requireNonNull(task.container()).mounts()) {
      String source = Objects.requireNonNullElse(mount.source(), "");
      // The templates are filled in here, so a source of one task has its ID.
      boolean lasts = !source.isEmpty() && !source.contains(task.id());
      found.add((lasts ? of(mount, source) : SourceKind.NO_DATA).word());
    }
    return found;
  }

  private SourceKind of(Containers.Mount mount, String source) throws IOException {
    SourceKind specified = SourceKind.of(mount);
    if (SocketPaths.isBind(mount) && specified.isLocal()) {
      Containers.BindOptions options = mount.bindOptions();
      return paths.of(source, options == null || !Boolean.TRUE.equals(options.nonRecursive()));
    }
    if (!"volume".equalsIgnoreCase(mount.type())) {
      return specified;
    }
    EngineVolume volume;
    try {
      volume = EngineVolume.find(source, calls);
    } catch (RefusedException _) {
      // For example, its plugin is down. The container's creation reports that.
      return specified.isLocal() ? specified : SourceKind.DIRECTORY;
    }
    String bound = volume == null ? SourceKind.boundPath(mount) : volume.boundPath();
    if (bound != null) {
      return paths.of(bound, true);
    }
    if (volume == null) {
      return specified;
    }
    return volume.kind() == SourceKind.VOLUME && isShared(volume)
        ? SourceKind.SHARED
        : volume.kind();
  }

  /**
   * Whether a plain volume, DATA-ROOT/volumes/NAME/_data, is on a network file system. Engines
   * cannot share a data root, so one that is entirely on such a file system is this node's own.
   */
  private boolean isShared(EngineVolume volume) throws IOException {
    String dataRoot = volume.mountpoint().replaceFirst("/volumes/[^/]+/_data$", "");
    return paths.of(volume.mountpoint(), false) == SourceKind.SHARED
        && paths.of(dataRoot, false) != SourceKind.SHARED;
  }
}
