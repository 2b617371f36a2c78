package io.meshd.api;

import io.meshd.api.settings.SocketPaths;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * What the source of a mount is, and so whether a task's writes stay on its node. Storage counts as
 * local unless it is known to be shared. Nodes report these words, and managers store them.
 */
public enum SourceKind implements ApiEnum {
  /** A file, a socket, a tmpfs, a file system of the kernel, or an anonymous or per-task volume. */
  NO_DATA,
  /** A network file system, or a volume of a plugin with global scope. */
  SHARED,
  /** A directory or a device of the node, also if a volume of the local driver refers to it. */
  DIRECTORY,
  /** A volume of a plugin whose scope is not known to be global. */
  PLUGIN,
  /** A volume of the local driver without options. */
  VOLUME;

  /** As the option {@code type} of a volume, and {@code /proc/self/mountinfo}, name them. */
  private static final Set<String> NETWORK_FILE_SYSTEMS =
      Set.of("nfs", "nfs4", "cifs", "smb3", "ceph");

  /** Whether the data is on one node only. */
  public boolean isLocal() {
    return this == DIRECTORY || isNamedVolume();
  }

  /** Whether the source is a local volume that its name identifies, and that can be copied. */
  public boolean isNamedVolume() {
    return this == VOLUME || this == PLUGIN;
  }

  /** The word for managers of log format 16. */
  public MountData asMountData() {
    return switch (this) {
      case NO_DATA, SHARED -> MountData.NONE;
      case DIRECTORY, PLUGIN -> MountData.POSSIBLY_LOCAL;
      case VOLUME -> MountData.LOCAL;
    };
  }

  /** The kind by the spec alone. Only the node can tell that such a source is not local. */
  public static SourceKind of(Containers.Mount mount) {
    String source = Objects.requireNonNullElse(mount.source(), "");
    if (source.isEmpty() || source.contains(".Task.ID") || source.contains(".Task.Name")) {
      return NO_DATA;
    }
    if (SocketPaths.isBind(mount)) {
      return source.endsWith(".sock") ? NO_DATA : DIRECTORY;
    }
    if (!"volume".equalsIgnoreCase(mount.type())) {
      return NO_DATA;
    }
    Containers.LogDriver driver =
        mount.volumeOptions() == null ? null : mount.volumeOptions().driverConfig();
    return driver == null
        ? VOLUME
        : ofVolume(
            Objects.requireNonNullElse(driver.name(), ""),
            Objects.requireNonNullElse(driver.options(), Map.of()));
  }

  /** The kind of a volume with that driver and those options, if its scope is not global. */
  public static SourceKind ofVolume(String driver, Map<String, String> options) {
    if (!driver.isEmpty() && !driver.equals("local")) {
      return PLUGIN;
    }
    return options.isEmpty()
        ? VOLUME
        : ofFileSystem(Objects.requireNonNullElse(options.get("type"), ""));
  }

  /** The kind of a directory on a file system of that type. */
  public static SourceKind ofFileSystem(String type) {
    if (NETWORK_FILE_SYSTEMS.contains(type)) {
      return SHARED;
    }
    return type.equals("tmpfs") ? NO_DATA : DIRECTORY;
  }
}
