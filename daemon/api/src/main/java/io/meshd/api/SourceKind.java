package io.meshd.api;

import io.meshd.api.settings.SocketPaths;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What the source of a mount is, and so whether a task's writes stay on its node. Storage counts as
 * local unless it is known to be shared. Nodes report these words, and managers store them. Of
 * several kinds below one path, the last constant counts.
 */
public enum SourceKind implements ApiEnum {
  /** A file, a socket, a tmpfs, a file system of the kernel, or an anonymous or per-task volume. */
  NO_DATA,
  /** A network file system, or a volume of a plugin with global scope. */
  SHARED,
  /** A regular file of the node. It holds a slot only while that mounts it writable. */
  FILE,
  /** A directory or a device of the node, also if a volume of the local driver refers to it. */
  DIRECTORY,
  /** A volume of a plugin whose scope is not known to be global. */
  PLUGIN,
  /** A volume of the local driver without options. */
  VOLUME;

  /**
   * File systems that several machines mount, as the option {@code type} of a volume and {@code
   * /proc/self/mountinfo} name them. The prefix {@code fuse.} is left out. virtiofs and 9p are not
   * among them, because they usually show a directory of one hypervisor.
   */
  private static final Set<String> NETWORK_FILE_SYSTEMS =
      words(
          """
          nfs nfs4 cifs smb3 smbfs afs coda davfs sshfs
          ceph ceph-fuse glusterfs lustre beegfs gpfs gfs2 ocfs2 pvfs2 panfs wekafs quobyte
          mfs moosefs lizardfs saunafs juicefs seaweedfs cubefs
          s3fs s3ql gcsfuse goofys geesefs blobfuse blobfuse2 rclone
          """);

  /** File systems in memory, and those of the kernel. */
  private static final Set<String> WITHOUT_DATA =
      words(
          """
          tmpfs ramfs hugetlbfs devtmpfs devpts mqueue proc sysfs cgroup cgroup2 cpuset nsfs bpf
          debugfs tracefs securityfs selinuxfs configfs efivarfs pstore fusectl binfmt_misc
          resctrl rpc_pipefs nfsd lxcfs
          """);

  /**
   * The system's files, which containers often mount without {@code :ro} and never keep data in. A
   * path that ends with a slash stands for the files directly in that directory.
   */
  private static final Set<String> SYSTEM_FILES =
      words(
          """
          /etc/localtime /etc/timezone /etc/hostname /etc/hosts /etc/resolv.conf /etc/machine-id
          /etc/os-release /etc/passwd /etc/group /etc/ssl/certs/ /usr/bin/ /usr/local/bin/
          """);

  private static final String TIME_ZONES = "/usr/share/zoneinfo/";

  private static Set<String> words(String text) {
    return Set.of(text.strip().split("\\s+", 0));
  }

  /** Whether the data is on one node only. */
  public boolean isLocal() {
    return this == FILE || this == DIRECTORY || isNamedVolume();
  }

  /** Whether the source is a local volume that its name identifies, and that can be copied. */
  public boolean isNamedVolume() {
    return this == VOLUME || this == PLUGIN;
  }

  /** The word for managers of log format 16. */
  public MountData asMountData() {
    return switch (this) {
      case NO_DATA, SHARED -> MountData.NONE;
      case FILE, DIRECTORY, PLUGIN -> MountData.POSSIBLY_LOCAL;
      case VOLUME -> MountData.LOCAL;
    };
  }

  /**
   * The kind by the spec alone. Only the node can tell that such a source is a file, or is not
   * local. Old log entries are replayed with it, so what it calls {@link #NO_DATA} must not change.
   */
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
    return ofVolume(driver(mount), options(mount));
  }

  /**
   * Whether a task can write lasting data through the mount, locally or on shared storage. It goes
   * by the spec alone, so a source in doubt counts as data.
   */
  public static boolean writesData(Containers.Mount mount) {
    return !Boolean.TRUE.equals(mount.readOnly())
        && of(mount) != NO_DATA
        && !isSystemFile(String.valueOf(mount.source()));
  }

  /** Whether the mount's source may be data that only one node has, by the spec alone. */
  public static boolean mayHaveLocalData(Containers.Mount mount) {
    return of(mount).isLocal() && !isSystemFile(String.valueOf(mount.source()));
  }

  /**
   * The kind of a path of this machine. One that does not exist counts as a directory.
   *
   * @param storage the kind that a directory has on the path's file system
   */
  public static SourceKind ofPath(Path path, SourceKind storage) {
    if (!Files.exists(path) || Files.isDirectory(path)) {
      return storage;
    }
    if (!Files.isRegularFile(path) || isSystemFile(path.normalize().toString())) {
      return NO_DATA;
    }
    return storage.isLocal() ? FILE : storage;
  }

  private static boolean isSystemFile(String path) {
    return SYSTEM_FILES.contains(path)
        || SYSTEM_FILES.contains(path.substring(0, path.lastIndexOf('/') + 1))
        || path.startsWith(TIME_ZONES);
  }

  /** The kind of a volume with that driver and those options, if its scope is not global. */
  public static SourceKind ofVolume(String driver, Map<String, String> options) {
    if (isPlugin(driver)) {
      return PLUGIN;
    }
    if (boundPath(driver, options) != null) {
      return DIRECTORY;
    }
    return options.isEmpty()
        ? VOLUME
        : ofFileSystem(Objects.requireNonNullElse(options.get("type"), ""));
  }

  /** The kind of a directory on a file system of that type. An unknown type is local. */
  public static SourceKind ofFileSystem(String type) {
    String name = type.startsWith("fuse.") ? type.substring("fuse.".length()) : type;
    if (NETWORK_FILE_SYSTEMS.contains(name)) {
      return SHARED;
    }
    return WITHOUT_DATA.contains(name) ? NO_DATA : DIRECTORY;
  }

  /** The node's path behind a bind mount, or behind a volume that the spec makes one; or null. */
  public static @Nullable String boundPath(Containers.Mount mount) {
    return SocketPaths.isBind(mount) ? mount.source() : boundPath(driver(mount), options(mount));
  }

  /** The {@code device} of a volume of the local driver with {@code o=bind}; otherwise null. */
  public static @Nullable String boundPath(String driver, Map<String, String> options) {
    List<String> flags = List.of(String.valueOf(options.get("o")).split(",", -1));
    return !isPlugin(driver) && (flags.contains("bind") || flags.contains("rbind"))
        ? options.get("device")
        : null;
  }

  private static boolean isPlugin(String driver) {
    return !driver.isEmpty() && !driver.equals("local");
  }

  private static String driver(Containers.Mount mount) {
    return config(mount).map(Containers.LogDriver::name).orElse("");
  }

  private static Map<String, String> options(Containers.Mount mount) {
    return config(mount).map(Containers.LogDriver::options).orElse(Map.of());
  }

  private static Optional<Containers.LogDriver> config(Containers.Mount mount) {
    return Optional.ofNullable(mount.volumeOptions()).map(Containers.VolumeOptions::driverConfig);
  }
}
