package io.meshd.daemon.tasks.engine;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

class CheckedArchiveTest {
  private static final int RECORDS = 1024;
  private static final int FILE = 1536;
  private static final int CONTENT = 2048;

  /** The root, and a file of five bytes whose size is in an extended header. */
  static byte[] archive() {
    ByteBuffer tar = ByteBuffer.allocate(CONTENT + 3 * 512);
    header(tar, 0, "volume/", '5', 0);
    header(tar, 512, "PaxHeaders", 'x', 22);
    tar.put(RECORDS, "9 size=5\n13 mtime=100\n".getBytes(US_ASCII));
    header(tar, FILE, "volume/file", '0', 0);
    return tar.put(CONTENT, "hello".getBytes(US_ASCII)).array();
  }

  private static void header(ByteBuffer tar, int at, String name, char type, int size) {
    tar.put(at, name.getBytes(US_ASCII))
        .put(at + 124, "%011o".formatted(size).getBytes(US_ASCII))
        .put(at + 156, (byte) type);
  }

  static CheckedArchive.Sum sum(byte[] tar, int readSize) throws IOException {
    try (CheckedArchive archive = new CheckedArchive(new ByteArrayInputStream(tar), _ -> {})) {
      byte[] buffer = new byte[readSize];
      while (archive.read(buffer) >= 0) {
        // Reading does the work.
      }
      return archive.finish();
    }
  }

  private static CheckedArchive.Sum changedAt(int offset) throws IOException {
    byte[] tar = archive();
    tar[offset]++;
    return sum(tar, 100);
  }

  @Test
  void sumCoversNameModeOwnersLinkAndContentButNoTimes() throws IOException {
    CheckedArchive.Sum sum = sum(archive(), 4096);
    assertEquals(new CheckedArchive.Sum(2, 5, sum.crc32c()), sum);
    for (int offset : new int[] {100, FILE + 8, FILE + 108, FILE + 116, FILE + 157, CONTENT + 4}) {
      assertNotEquals(sum, changedAt(offset), "offset " + offset);
    }
    assertEquals(sum, changedAt(FILE + 136));
    assertEquals(sum, changedAt(RECORDS + 18));
  }

  /** The Engine's response has no length, and it extracts an archive that ends between files. */
  @Test
  void archiveWithoutEndMarkerIsRefused() {
    for (int length : new int[] {0, 512, CONTENT + 2, CONTENT + 512}) {
      assertThrows(IOException.class, () -> sum(Arrays.copyOf(archive(), length), 4096));
    }
  }
}
