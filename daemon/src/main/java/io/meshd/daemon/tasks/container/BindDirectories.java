package io.meshd.daemon.tasks.container;

import io.meshd.api.Containers;
import io.meshd.api.settings.SocketPaths;
import io.meshd.daemon.host.disk.TimedFileCalls;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Creates the sources of binds with {@code CreateMountpoint}. Engines before 23 ignore that option,
 * and later ones must not get it for a slot's data, or {@code docker start} would replace a
 * vanished source by an empty directory.
 */
final class BindDirectories {
  /** With userns-remap, the data root ends with the UID and the GID of the containers' root. */
  private static final Pattern REMAPPED_ROOT = Pattern.compile("/(\\d{1,10})\\.(\\d{1,10})$");

  private final TimedFileCalls<Boolean> files = new TimedFileCalls<>(TimedFileCalls.LIMIT);
  private final EngineCalls calls;

  BindDirectories(EngineCalls calls) {
    this.calls = calls;
  }

  /** Whether the mount is a bind whose source is created if it is missing. */
  static boolean isCreated(Containers.Mount mount) {
    Containers.BindOptions options = mount.bindOptions();
    return SocketPaths.isBind(mount)
        && options != null
        && Boolean.TRUE.equals(options.createMountpoint());
  }

  /** A mount for which {@link #isCreated} is true, without that option. */
  static Containers.Mount withoutCreation(Containers.Mount mount) {
    Containers.BindOptions old = Objects.requireNonNull(mount.bindOptions());
    return new Containers.Mount(
        mount.type(),
        mount.source(),
        mount.target(),
        mount.readOnly(),
        mount.consistency(),
        new Containers.BindOptions(
            old.propagation(),
            old.nonRecursive(),
            /* createMountpoint= */ null,
            old.readOnlyNonRecursive(),
            old.readOnlyForceRecursive()),
        mount.volumeOptions(),
        mount.tmpfsOptions(),
        mount.imageOptions());
  }

  /** Blocks. */
  void createMissing(List<Containers.Mount> mounts) throws IOException {
    for (Containers.Mount mount : mounts) {
      if (isCreated(mount) && String.valueOf(mount.source()).startsWith("/")) {
        Path source = Path.of(String.valueOf(mount.source()));
        if (!files.call(source, () -> Files.exists(source))) {
          create(source, calls.get("/info").path("DockerRootDir").asText());
        }
      }
    }
  }

  private void create(Path source, String dataRoot) throws IOException {
    try {
      var _ = files.call(List.of(source, dataRoot), () -> createWithParents(source, dataRoot));
    } catch (InterruptedIOException e) {
      throw e;
    } catch (IOException e) {
      throw new RefusedException(
          500, "cannot create the bind source %s: %s".formatted(source, e.getMessage()));
    }
  }

  /** New directories belong to the containers' root, like those that the Engine creates. */
  private static boolean createWithParents(Path directory, String dataRoot) throws IOException {
    Path parent = directory.getParent();
    if (parent == null || Files.exists(directory)) {
      return false;
    }
    var _ = createWithParents(parent, dataRoot);
    Files.createDirectories(directory);
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
    Matcher root = REMAPPED_ROOT.matcher(dataRoot);
    if (root.find()) {
      Files.setAttribute(directory, "unix:uid", Integer.parseUnsignedInt(root.group(1)));
      Files.setAttribute(directory, "unix:gid", Integer.parseUnsignedInt(root.group(2)));
    }
    return true;
  }
}
