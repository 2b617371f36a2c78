package io.meshd.api;

import io.meshd.api.settings.SocketPaths;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** Whether what a task writes to a mount is on its node only. The constants are in rising order. */
public enum MountData implements ApiEnum {
  /** A socket, a file, a tmpfs, a network file system, or a volume of a plugin or of one task. */
  NONE,
  /** A directory or a device of the node, which may be storage that other nodes have too. */
  POSSIBLY_LOCAL,
  /** A volume of the local driver without options. */
  LOCAL;

  private static final Set<String> NETWORK_FILE_SYSTEMS =
      Set.of("nfs", "nfs4", "cifs", "smb3", "ceph");

  /** By the spec alone. The node knows better, for example of an external volume. */
  public static MountData of(Containers.Mount mount) {
    String source = Objects.requireNonNullElse(mount.source(), "");
    if (source.isEmpty() || source.contains(".Task.ID") || source.contains(".Task.Name")) {
      return NONE;
    }
    if (SocketPaths.isBind(mount)) {
      return source.endsWith(".sock") ? NONE : POSSIBLY_LOCAL;
    }
    Containers.LogDriver driver =
        mount.volumeOptions() == null ? null : mount.volumeOptions().driverConfig();
    if (!"volume".equalsIgnoreCase(mount.type())) {
      return NONE;
    }
    return driver == null
        ? LOCAL
        : ofVolume(
            Objects.requireNonNullElse(driver.name(), ""),
            Objects.requireNonNullElse(driver.options(), Map.of()));
  }

  private static MountData ofVolume(String driver, Map<String, String> options) {
    String type = Objects.requireNonNullElse(options.get("type"), "");
    boolean plugin = !driver.isEmpty() && !driver.equals("local");
    if (plugin || NETWORK_FILE_SYSTEMS.contains(type) || type.equals("tmpfs")) {
      return NONE;
    }
    return options.isEmpty() ? LOCAL : POSSIBLY_LOCAL;
  }
}
