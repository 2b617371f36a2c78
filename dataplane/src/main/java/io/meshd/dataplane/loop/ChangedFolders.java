package io.meshd.dataplane.loop;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Tells in which folders files may have been removed since the last look, by the folders' times. So
 * one system call a second stands for one for each file. Not thread-safe.
 */
final class ChangedFolders {
  /** A change this long after another one always gives the folder another time. */
  private static final Duration RESOLUTION = Duration.ofMillis(100);

  /** Looks after which every folder counts as changed: a file may have been unmounted. */
  private static final int WHOLE_LOOK = 10;

  private static final Path PROC = Path.of("/proc");

  private final Map<Path, FileTime> unchangedSince = new HashMap<>();
  private final Map<Path, Boolean> looked = new HashMap<>();
  private int looks;

  /** Begins another look: each folder is read once until the next one. */
  void look() {
    looked.clear();
    if (++looks % WHOLE_LOOK == 0) {
      forget();
    }
  }

  /** Has every folder count as changed at the next look. */
  void forget() {
    unchangedSince.clear();
  }

  /** Whether a file in the folder may have been removed or replaced since the last look. */
  boolean changed(Path folder) {
    return folder.startsWith(PROC) || looked.computeIfAbsent(folder, this::read);
  }

  private boolean read(Path folder) {
    try {
      FileTime time = Files.getLastModifiedTime(folder);
      boolean settled = System.currentTimeMillis() - time.toMillis() > RESOLUTION.toMillis();
      FileTime before = settled ? unchangedSince.put(folder, time) : unchangedSince.remove(folder);
      return !time.equals(before);
    } catch (IOException e) {
      unchangedSince.remove(folder);
      return true;
    }
  }
}
