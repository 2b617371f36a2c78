package io.meshd.daemon.observe.doctor.host;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.DiskLevel;
import io.meshd.api.FindingCode;
import io.meshd.daemon.host.disk.DiskUsage;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.dataplane.sys.ThreadShortage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Checks how long a small synced write takes where the state is kept, and that a small disk has
 * space for it. {@link DiskSpaceCheck} reports a disk that is filling up.
 */
public record DiskCheck(ExaminedNode here, Path dataDir) implements Check {
  private static final int WRITES = 9;
  private static final int WRITE_BYTES = 4096;
  private static final long SLOW_MILLIS = 100;
  private static final long LOW_MEBIBYTES = 256;
  private static final long LIMIT_NANOS = 3_000_000_000L;

  private static final long HUNG_SECONDS = 7;

  /** The last measurement of each directory, so that a hung disk blocks only one thread. */
  private static final Map<Path, FutureTask<List<Finding>>> MEASUREMENTS =
      new ConcurrentHashMap<>();

  @Override
  public void run(Notes notes) throws IOException, InterruptedException {
    FutureTask<List<Finding>> measurement =
        MEASUREMENTS.compute(dataDir, (_, last) -> last == null || last.isDone() ? start() : last);
    try {
      notes.addAll(measurement.get(HUNG_SECONDS, TimeUnit.SECONDS));
    } catch (TimeoutException _) {
      notes.error(
          FindingCode.DISK_HUNG,
          "a write to %s has not finished within %d s".formatted(dataDir, HUNG_SECONDS),
          "check the disk and its file system (`dmesg`); this node starts no tasks meanwhile");
    } catch (ExecutionException e) {
      throw new IOException(e.getCause());
    }
  }

  /** Uses a platform thread: on a hung disk, a virtual one would block its carrier. */
  private FutureTask<List<Finding>> start() {
    FutureTask<List<Finding>> measurement =
        new FutureTask<>(
            () -> {
              NodeRecord self = here.self();
              Notes notes = new Notes(here.hostname(), "disk");
              judge(dataDir, self != null && self.manager(), notes);
              CorruptFileFindings.report(dataDir, notes);
              return notes.findings();
            });
    ThreadShortage.runEventually("doctor-disk", measurement);
    return measurement;
  }

  /**
   * Measures writes to the directory.
   *
   * @param manager whether changes of the swarm wait for this disk
   */
  static void judge(Path directory, boolean manager, Notes notes) throws IOException {
    double median;
    try {
      median = medianMillis(directory);
    } catch (IOException e) {
      cannotWrite(directory, reason(e), notes);
      return;
    }
    DiskUsage space = DiskUsage.of(directory);
    long free = space.bytes().free() >> 20;
    if (free < LOW_MEBIBYTES && space.level() == DiskLevel.OK) {
      notes.warning(
          FindingCode.DISK_LOW,
          "only %d MiB are free in %s".formatted(free, directory),
          DiskSpaceCheck.OWN_FIX);
    }
    if (median > SLOW_MILLIS && manager) {
      notes.warning(
          FindingCode.DISK_SLOW,
          "fsync of 4 KiB in %s takes %.1f ms, which delays every change to the swarm"
              .formatted(directory, median),
          "move %s to a faster or dedicated disk".formatted(directory));
    }
    if (notes.isEmpty()) {
      notes.ok("fsync takes %.1f ms, %d MiB are free in %s".formatted(median, free, directory));
    }
  }

  private static void cannotWrite(Path directory, String reason, Notes notes) {
    if (!isFull(directory)) {
      notes.error(
          FindingCode.DISK_UNWRITABLE,
          "cannot write to %s: %s".formatted(directory, reason),
          "make the directory writable: until then, this node starts no tasks");
    }
  }

  private static boolean isFull(Path directory) {
    try {
      return DiskUsage.of(directory).level() == DiskLevel.FULL;
    } catch (IOException _) {
      return false;
    }
  }

  private static String reason(IOException e) {
    return e instanceof FileSystemException f && f.getReason() != null
        ? f.getReason()
        : String.valueOf(e.getMessage());
  }

  private static double medianMillis(Path directory) throws IOException {
    Path file = Files.createTempFile(directory, ".doctor", "");
    long[] nanos = new long[WRITES];
    int done = 0;
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      long begin = System.nanoTime();
      while (done < WRITES && System.nanoTime() - begin < LIMIT_NANOS) {
        long start = System.nanoTime();
        channel.write(ByteBuffer.allocate(WRITE_BYTES), (long) done * WRITE_BYTES);
        channel.force(true);
        nanos[done++] = System.nanoTime() - start;
      }
    } finally {
      Files.deleteIfExists(file);
    }
    Arrays.sort(nanos, 0, done);
    return nanos[done / 2] / 1e6;
  }
}
