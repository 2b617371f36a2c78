package io.meshd.daemon.tasks.container;

import io.meshd.api.SourceKind;
import io.meshd.daemon.host.disk.PathKinds;
import io.meshd.daemon.host.disk.TimedFileCalls;
import io.meshd.daemon.tasks.container.SourceContents.Source;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Finds what tells a mount's source from an empty directory that has taken its place. */
final class SourceMarks {
  /**
   * What a source is like. {@link UsedSources} stores it, so it names no path.
   *
   * @param mountDepth see {@link PathKinds#mountDepth}
   */
  record Mark(boolean file, int mountDepth) {
    /** That of a directory on the root file system, and of a source that meshd 0.9 has recorded. */
    static final Mark NONE = new Mark(false, 0);

    /** Whether a source with this mark has vanished; {@code now} is null if it is missing. */
    boolean isLost(@Nullable Mark now) {
      return now == null || (file && !now.file) || now.mountDepth < mountDepth;
    }
  }

  private final TimedFileCalls<Optional<Mark>> files = new TimedFileCalls<>(TimedFileCalls.LIMIT);
  private final EngineCalls calls;

  SourceMarks(EngineCalls calls) {
    this.calls = calls;
  }

  /** Null if the source does not exist. Blocks. */
  @Nullable Mark of(Source source) throws IOException {
    String name = source.volume();
    EngineVolume volume = name == null ? null : EngineVolume.find(name, calls);
    String bound = volume == null ? source.path() : volume.boundPath();
    if (bound != null) {
      return of(Path.of(bound));
    }
    if (volume == null) {
      return null;
    }
    // Only a disk of this one volume counts, because users move the Engine's data root.
    Path directory = Path.of(volume.mountpoint());
    Mark found = volume.kind() == SourceKind.VOLUME ? of(directory) : null;
    return found != null && found.mountDepth >= directory.getNameCount() - 1 ? found : Mark.NONE;
  }

  private @Nullable Mark of(Path path) throws IOException {
    return files
        .call(
            path,
            () ->
                Files.exists(path)
                    ? Optional.of(new Mark(!Files.isDirectory(path), PathKinds.mountDepth(path)))
                    : Optional.empty())
        .orElse(null);
  }
}
