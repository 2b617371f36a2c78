package io.meshd.daemon.host.disk;

import io.meshd.api.DiskLevel;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Measures the disks of meshd and of the Docker Engine every two seconds. Thread-safe. */
public final class NodeDisks implements AutoCloseable {
  private static final Duration REFRESH_LIMIT = Duration.ofSeconds(1);

  private final Path dataDir;
  private final Supplier<List<Path>> engineDirectories;
  private final DiskPressure pressure = new DiskPressure();
  private final ControlLoop loop =
      new ControlLoop("disks", "measure the free disk space", this::measure)
          .every(Duration.ofSeconds(2))
          .onPlatformThread();
  private final AtomicLong changes = new AtomicLong();
  private volatile Reading last = Reading.NONE;

  /**
   * @param own of the data directory; null if it could not be measured
   * @param engine one for each file system of the Engine that meshd can see
   * @param pressure see {@link DiskPressure}
   */
  public record Reading(
      @Nullable DiskUsage own, boolean hasEngine, List<DiskUsage> engine, DiskLevel pressure) {
    public static final Reading NONE = new Reading(null, false, List.of(), DiskLevel.OK);
  }

  public NodeDisks(Path dataDir, Supplier<List<Path>> engineDirectories) {
    this.dataDir = dataDir;
    this.engineDirectories = engineDirectories;
  }

  public void start() {
    loop.start();
  }

  /** Does not wait. */
  public Reading last() {
    return last;
  }

  /** How often the pressure has changed. */
  public long changes() {
    return changes.get();
  }

  /** Measures now. Returns the last reading if that takes more than a second. */
  public Reading refresh() {
    try {
      loop.wakeAndAwait(REFRESH_LIMIT);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    return last;
  }

  private void measure() {
    List<DiskUsage> engine = new ArrayList<>();
    List<Path> directories = engineDirectories.get();
    for (Path directory : directories) {
      DiskUsage disk = find(directory);
      if (disk != null && engine.stream().noneMatch(other -> other.device() == disk.device())) {
        engine.add(disk);
      }
    }
    DiskUsage own = find(dataDir);
    List<DiskUsage> all = Stream.concat(Stream.ofNullable(own), engine.stream()).toList();
    DiskLevel before = last.pressure();
    last =
        new Reading(
            own,
            !directories.isEmpty(),
            List.copyOf(engine),
            pressure.update(all, System.nanoTime()));
    if (last.pressure() != before) {
      changes.incrementAndGet();
    }
  }

  private static @Nullable DiskUsage find(Path directory) {
    try {
      return DiskUsage.of(directory);
    } catch (IOException _) {
      return null; // no Engine has all directories, and meshd in a container may see none
    }
  }

  @Override
  public void close() {
    loop.close();
  }
}
