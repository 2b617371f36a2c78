package io.meshd.daemon.network.forwarding;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.seal.ReplayWindowStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReplayMarksFileTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  @TempDir Path folder;
  private final ReplayWindowStore windows = ReplayWindowStore.anonymous();

  /** The stored format, with one epoch. */
  private static byte[] marks(long next) {
    ByteBuffer marks = ByteBuffer.allocate(28).putLong(1).putLong(2).putLong(next);
    CRC32 crc = new CRC32();
    crc.update(marks.array(), 0, 24);
    return marks.putInt((int) crc.getValue()).array();
  }

  private static void awaitContent(Path file, byte[] content) {
    await()
        .atMost(TIMEOUT)
        .until(() -> Files.exists(file) && Arrays.equals(content, Files.readAllBytes(file)));
  }

  @Test
  void restoresMarksAndWritesChangesWhileRunning() throws IOException {
    Path file = Files.write(folder.resolve("marks"), marks(5));
    ReplayMarksFile kept = new ReplayMarksFile(file, Duration.ofMillis(20));
    try {
      kept.start(windows);
      assertArrayEquals(marks(5), windows.save());

      assertTrue(windows.restore(marks(9)));

      awaitContent(file, marks(9));
    } finally {
      kept.delete();
    }
    assertFalse(Files.exists(file));
  }

  @Test
  void replacesCorruptFileAndWritesAtTheEnd() throws IOException {
    Path file = Files.writeString(folder.resolve("marks"), "corrupt");
    try (ReplayMarksFile kept = new ReplayMarksFile(file, Duration.ofDays(1))) {
      kept.start(windows);
      awaitContent(file, new byte[0]);

      assertTrue(windows.restore(marks(9)));
      windows.close();
    }

    awaitContent(file, marks(9));
  }
}
