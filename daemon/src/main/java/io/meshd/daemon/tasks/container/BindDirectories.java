package io.meshd.daemon.tasks.container;

import io.meshd.api.ApiVersion;
import io.meshd.api.Containers;
import io.meshd.api.settings.SocketPaths;
import io.meshd.daemon.host.disk.TimedFileCalls;
import io.meshd.daemon.tasks.engine.Engine;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

/** Creates the sources of binds with {@code CreateMountpoint}, which Engines before 23 ignore. */
final class BindDirectories {
  private static final String API_OF_ENGINE_23 = "1.42";

  private final TimedFileCalls<Path> files = new TimedFileCalls<>(TimedFileCalls.LIMIT);
  private final Engine engine;

  BindDirectories(Engine engine) {
    this.engine = engine;
  }

  /** Whether the mount is a bind whose source is created if it is missing. */
  static boolean isCreated(Containers.Mount mount) {
    Containers.BindOptions options = mount.bindOptions();
    return SocketPaths.isBind(mount)
        && options != null
        && Boolean.TRUE.equals(options.createMountpoint());
  }

  /** Blocks. */
  void createMissing(List<Containers.Mount> mounts) throws IOException {
    for (Containers.Mount mount : mounts) {
      if (isCreated(mount)
          && String.valueOf(mount.source()).startsWith("/")
          && ApiVersion.isBefore(engine.version().newest(), API_OF_ENGINE_23)) {
        Path source = Path.of(String.valueOf(mount.source()));
        try {
          var _ = files.call(source, () -> create(source));
        } catch (InterruptedIOException e) {
          throw e;
        } catch (IOException e) {
          throw new RefusedException(
              500, "cannot create the bind source %s: %s".formatted(source, e.getMessage()));
        }
      }
    }
  }

  private static Path create(Path source) throws IOException {
    return Files.exists(source)
        ? source
        : Files.createDirectories(
            source,
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwxr-xr-x")));
  }
}
