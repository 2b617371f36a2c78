package io.meshd.daemon.host.disk;

import io.meshd.api.DiskLevel;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;

/**
 * The level of a node's fullest disk, with hysteresis, because each change is an entry of the Raft
 * log. It rises immediately, and falls once the disks have been clearly below it for a minute. That
 * time also covers a failed pull, whose space the Engine frees before the task is rejected. Not
 * thread-safe.
 */
final class DiskPressure {
  private static final Duration HOLD = Duration.ofMinutes(1);

  /** A disk that was low from 90 % stays so down to 87.5 %. */
  private static final double SHARE = 0.8;

  private DiskLevel level = DiskLevel.OK;
  private long confirmedNanos;

  DiskLevel update(List<DiskUsage> disks, long nanos) {
    DiskLevel exact = worst(disks, 1);
    DiskLevel near = worst(disks, SHARE);
    if (exact.compareTo(level) > 0) {
      level = exact;
    } else if (near.compareTo(level) < 0 && nanos - confirmedNanos >= HOLD.toNanos()) {
      level = near;
    }
    if (near.compareTo(level) >= 0) {
      confirmedNanos = nanos;
    }
    return level;
  }

  private static DiskLevel worst(List<DiskUsage> disks, double share) {
    return disks.stream()
        .map(disk -> disk.level(share))
        .max(Comparator.naturalOrder())
        .orElse(DiskLevel.OK);
  }
}
