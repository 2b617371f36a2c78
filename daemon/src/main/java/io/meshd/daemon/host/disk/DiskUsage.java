package io.meshd.daemon.host.disk;

import io.meshd.api.DiskLevel;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The usage of the file system with a directory, as df(1) shows it.
 *
 * @param device equal for directories of one file system
 */
public record DiskUsage(Path directory, long device, Amount bytes, Amount inodes) {
  // A large disk has reached a level only if it also has less than this left.
  private static final long LOW_BYTES = 100L << 30;
  private static final long FULL_BYTES = 100L << 20;
  private static final long LOW_INODES = 1_000_000;
  private static final long FULL_INODES = 1000;

  /**
   * Bytes or inodes. What is reserved for root counts as neither used nor free. Both are 0 if there
   * is no limit, as for the inodes of btrfs.
   */
  public record Amount(long used, long free) {
    public long percentUsed() {
      return used == 0 ? 0 : (long) (100.0 * used / ((double) used + free));
    }

    private DiskLevel level(double share, long low, long full) {
      double total = (double) used + free;
      if (free * share < Math.min(total / 100, (double) full)) {
        return DiskLevel.FULL;
      }
      return free * share < Math.min(total / 10, (double) low) ? DiskLevel.LOW : DiskLevel.OK;
    }
  }

  /** Blocks on a hung file system, so call it on a platform thread or by {@link DiskThreads}. */
  public static DiskUsage of(Path directory) throws IOException {
    long[] stat = new long[Libc.STATVFS_WORDS];
    Errno.check(Libc.statvfs(directory.toString(), stat), "measure " + directory);
    // The words 1 to 7 are f_frsize, f_blocks, f_bfree, f_bavail, f_files, f_ffree and f_favail.
    return new DiskUsage(
        directory,
        (Long) Files.getAttribute(directory, "unix:dev"),
        amount((double) stat[1], stat[2] - stat[3], stat[4]),
        amount(1, stat[5] - stat[6], stat[7]));
  }

  /** Network file systems report "unknown" as the highest unsigned number. */
  private static Amount amount(double unit, long used, long free) {
    return used < 0 || free < 0
        ? new Amount(0, 0)
        : new Amount((long) (used * unit), (long) (free * unit));
  }

  /** Low above 90 % of the bytes or the inodes, and full above 99 %. */
  public DiskLevel level() {
    return level(1);
  }

  /** The level if only this share of the free bytes and inodes counted. */
  DiskLevel level(double share) {
    DiskLevel ofBytes = bytes.level(share, LOW_BYTES, FULL_BYTES);
    DiskLevel ofInodes = inodes.level(share, LOW_INODES, FULL_INODES);
    return ofBytes.compareTo(ofInodes) > 0 ? ofBytes : ofInodes;
  }

  /** Whether the inodes decide the {@link #level}, and not the bytes. */
  public boolean lacksInodes() {
    return bytes.level(1, LOW_BYTES, FULL_BYTES) != level();
  }
}
