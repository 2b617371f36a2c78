package io.meshd.daemon.observe.doctor.host;

import io.meshd.api.DiskLevel;
import io.meshd.api.FindingCode;
import io.meshd.daemon.host.disk.DiskUsage;
import io.meshd.daemon.host.disk.NodeDisks;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;

/** Judges the free bytes and inodes of meshd's disk and the Engine's, without touching a disk. */
public record DiskSpaceCheck(NodeDisks.Reading disks) implements Check {
  private static final String AVOIDED = "; new tasks prefer other nodes";
  private static final String ENGINE_FIX =
      "free some space, or enlarge the file system; `meshctl doctor` shows what takes the space, and what is safe to remove";
  static final String OWN_FIX =
      "free some space outside the data directory, or enlarge the file system: on a full disk, this node starts no tasks";

  @Override
  public void run(Notes all) {
    DiskUsage own = disks.own();
    boolean shared = false;
    for (DiskUsage disk : disks.engine()) {
      boolean both = own != null && own.device() == disk.device();
      shared |= both;
      String place =
          "%s, where the Docker Engine %s data"
              .formatted(disk.directory(), both ? "and meshd store their" : "stores its");
      String text = describe(disk, place + ",");
      switch (disk.level()) {
        case OK -> all.ok("%d MiB are free in %s".formatted(disk.bytes().free() >> 20, place));
        case LOW -> all.warning(FindingCode.ENGINE_DISK_LOW, text + AVOIDED, ENGINE_FIX);
        case FULL ->
            all.error(
                FindingCode.ENGINE_DISK_FULL,
                text + "; containers may fail to start or to write",
                ENGINE_FIX);
      }
    }
    if (disks.engine().isEmpty() && disks.hasEngine()) {
      all.ok("not checked: meshd cannot see where the Docker Engine stores its data");
    }
    if (own != null && own.level() == DiskLevel.FULL) {
      all.error(FindingCode.DISK_FULL, describe(own, own.directory().toString()), OWN_FIX);
    } else if (own != null && own.level() == DiskLevel.LOW && !shared) {
      String text = describe(own, own.directory().toString());
      all.warning(FindingCode.DISK_LOW, text + AVOIDED, OWN_FIX);
    }
  }

  private static String describe(DiskUsage disk, String place) {
    String figures =
        disk.lacksInodes()
            ? "%d %% of its inodes are used, and %d are free (`df -i`)"
                .formatted(disk.inodes().percentUsed(), disk.inodes().free())
            : "%d %% are used, and %d MiB are free"
                .formatted(disk.bytes().percentUsed(), disk.bytes().free() >> 20);
    return "the file system of %s is %s: %s"
        .formatted(place, disk.level() == DiskLevel.FULL ? "full" : "nearly full", figures);
  }
}
