package io.meshd.daemon.tasks.container;

import io.meshd.api.Containers;
import io.meshd.api.SourceKind;
import io.meshd.api.settings.SocketPaths;
import io.meshd.daemon.host.disk.TimedFileCalls;
import io.meshd.daemon.tasks.engine.Engine;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Finds out whether this node has data in a mount's source. It creates and mounts no volume. */
public final class SourceContents {
  /** What a source has. */
  public enum Content {
    DATA,
    EMPTY,
    MISSING
  }

  /**
   * A mount without its driver's options, which may have passwords.
   *
   * @param volume null for a bind mount
   * @param path the bind mount's source, or the directory that the volume would be created for
   * @param subpath the part of the volume that is mounted; null for all
   */
  public record Source(@Nullable String volume, @Nullable String path, @Nullable String subpath) {
    public static Source of(Containers.Mount mount) {
      Containers.VolumeOptions options = mount.volumeOptions();
      return new Source(
          SocketPaths.isBind(mount) ? null : mount.source(),
          SourceKind.boundPath(mount),
          options == null ? null : options.subpath());
    }

    /** The volume's name or the path. */
    public String describe() {
      return volume == null ? String.valueOf(path) : volume;
    }
  }

  private final TimedFileCalls<Content> files = new TimedFileCalls<>(TimedFileCalls.LIMIT);
  private final EngineCalls calls;

  public SourceContents(Engine engine) {
    calls = new EngineCalls(engine);
  }

  /**
   * Blocks.
   *
   * @throws IOException with the reason if the source cannot be read
   */
  public Content of(Source source) throws IOException {
    EngineVolume volume = source.volume == null ? null : EngineVolume.find(source.volume, calls);
    String bound = volume == null ? source.path : volume.boundPath();
    if (bound != null) {
      return read(bound, source);
    }
    if (volume == null) {
      return Content.MISSING;
    }
    Content found =
        volume.mountpoint().isEmpty() ? Content.MISSING : read(volume.mountpoint(), source);
    boolean needsMount =
        volume.kind() == SourceKind.PLUGIN
            || volume.global()
            || volume.options().containsKey("device");
    if (found != Content.DATA && needsMount) {
      throw new IOException("it is empty, or its driver shows its files only to a container");
    }
    return found;
  }

  private Content read(String directory, Source source) throws IOException {
    String path = directory + "/" + Objects.requireNonNullElse(source.subpath, "");
    return files.call(path, () -> read(Path.of(path)));
  }

  private static Content read(Path path) throws IOException {
    try {
      if (!Files.readAttributes(path, BasicFileAttributes.class).isDirectory()) {
        return Content.DATA;
      }
    } catch (NoSuchFileException _) {
      return Content.MISSING;
    }
    // mkfs creates lost+found.
    try (DirectoryStream<Path> entries =
        Files.newDirectoryStream(path, entry -> !entry.endsWith("lost+found"))) {
      return entries.iterator().hasNext() ? Content.DATA : Content.EMPTY;
    }
  }
}
