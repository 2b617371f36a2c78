package io.meshd.daemon.meshctl;

import java.util.List;
import java.util.stream.Stream;

/**
 * A service of {@link RandomDisksTest}, by what it mounts.
 *
 * @param name begins each name that the service has
 * @param mount the value of {@code --mount}, with {@code %s} for the source
 * @param source ends with 0; a change of the mounts may replace that by another digit
 * @param found what the nodes report of such a source
 * @param local whether the service's writes stay on one disk, and must not be lost
 */
record DiskKind(
    String name, String mount, String source, int replicas, String found, boolean local) {
  private static final String NAMED = "src=%s";
  private static final String BIND = "type=bind,src=%s";

  /** The jobs use its first volume. */
  static final DiskKind VOLUME = new DiskKind("volume", NAMED, "a0", 1, "volume", true);

  static final DiskKind FILE = new DiskKind("file", BIND, "/f0", 1, "file", true);

  static final List<DiskKind> ALL =
      List.of(
          VOLUME,
          new DiskKind("slots", NAMED, "b{{.Task.Slot}}-0", 2, "volume", true),
          new DiskKind("plugin", NAMED, "c0", 1, "plugin", true),
          new DiskKind("app", NAMED, "k0", 1, "volume", true),
          new DiskKind("sidecar", NAMED, "k0", 1, "volume", true),
          new DiskKind("bind", BIND, "/d0", 1, "directory", true),
          new DiskKind(
              "device",
              NAMED + ",volume-opt=type=ext4,volume-opt=device=/dev/e",
              "e0",
              1,
              "directory",
              true),
          FILE,
          new DiskKind("gluster", BIND, "/g0", 1, "shared", false),
          new DiskKind("socket", BIND, "/h0", 1, "no_data", false),
          new DiskKind("config", BIND + ",readonly", "/j0", 1, "file", false),
          new DiskKind("replicas", BIND, "/i0", 2, "shared", false),
          new DiskKind("nfs", NAMED + ",volume-opt=type=nfs", "n0", 1, "shared", false),
          new DiskKind(
              "cache", NAMED + " --label io.meshd.disposable-data=true", "g0", 1, "volume", false));

  /** The kind of the service with that name; {@link #VOLUME} for a job. */
  static DiskKind of(String service) {
    return ALL.stream().filter(kind -> service.startsWith(kind.name)).findFirst().orElse(VOLUME);
  }

  /**
   * Those of one sequence: the kinds that share a local source, and last one without local data.
   */
  static List<DiskKind> ofSequence(int sequence) {
    List<String> sources =
        ALL.stream().filter(DiskKind::local).map(DiskKind::source).distinct().toList();
    List<DiskKind> others = ALL.stream().filter(kind -> !kind.local).toList();
    return Stream.concat(
            ALL.stream().filter(kind -> kind.source.equals(sources.get(sequence % sources.size()))),
            Stream.of(others.get(sequence % others.size())))
        .toList();
  }

  boolean hasNamedVolume() {
    return local && mount.equals(NAMED);
  }

  /** The sources among which a change of the mounts chooses. */
  List<String> sources() {
    return List.of(source, source.substring(0, source.length() - 1) + "1");
  }

  /** The name of a source on the disk. */
  static String filled(String source, long slot) {
    return source.replace("{{.Task.Slot}}", "" + slot);
  }

  String mountOf(String target, String mounted, boolean readOnly) {
    return "dst=" + target + (readOnly ? ",readonly," : ",") + mount.formatted(mounted);
  }
}
