package io.meshd.daemon.host.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.DiskLevel;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class DiskPressureTest {
  private final DiskPressure pressure = new DiskPressure();
  private long nanos;

  private static DiskUsage disk(long used, long free) {
    return new DiskUsage(
        Path.of("/"), 1, new DiskUsage.Amount(used, free), new DiskUsage.Amount(0, 0));
  }

  private DiskLevel after(int seconds, int percent) {
    nanos += seconds * 1_000_000_000L;
    return pressure.update(List.of(disk(0, 100), disk(percent, 100 - percent)), nanos);
  }

  @Test
  void diskAtTheThresholdChangesTheLevelOnce() {
    assertEquals(DiskLevel.OK, after(2, 89));
    for (int i = 0; i < 10; i++) {
      assertEquals(DiskLevel.LOW, after(600, 91));
      assertEquals(DiskLevel.LOW, after(600, 88));
    }
    assertEquals(DiskLevel.LOW, after(2, 85));
    assertEquals(DiskLevel.OK, after(60, 85));
  }

  @Test
  void pullThatFillsAndFreesTheDiskCountsForAMinute() {
    assertEquals(DiskLevel.FULL, after(2, 100));
    assertEquals(DiskLevel.FULL, after(59, 50));
    assertEquals(DiskLevel.FULL, after(2, 100));
    assertEquals(DiskLevel.FULL, after(59, 95));
    assertEquals(DiskLevel.LOW, after(2, 95));
  }

  @Test
  void largeDiskWithMuchSpaceLeftIsNotLow() {
    assertEquals(DiskLevel.OK, disk(4000L << 30, 200L << 30).level());
    assertEquals(DiskLevel.LOW, disk(4000L << 30, 1L << 30).level());
  }
}
