package io.meshd.daemon.tasks.engine;

import io.meshd.api.http.BulkInput;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;

/**
 * Passes a {@link VolumeArchive} on unchanged, and sums up its names, types, owners, modes, links
 * and contents (POSIX pax, "ustar Interchange Format"). Times and the names of owners are left out,
 * because the Engine changes times before 1970, and file systems differ in their range. So is the
 * directory {@code lost+found}, which a plugin's new file system has.
 */
public final class CheckedArchive extends BulkInput {
  private static final int BLOCK = 512;
  private static final int MAX_EXTENDED_HEADER = 1 << 20;
  private static final Set<String> SUMMED_KEYS = Set.of("path", "linkpath", "uid", "gid", "size");

  /** {@code entries} includes the root directory. */
  public record Sum(long entries, long contentBytes, long crc32c) {}

  private final InputStream in;
  private final LongConsumer progress;
  private final CRC32C crc = new CRC32C();

  /** Collects a header, or the records of an extended one. */
  private final ByteArrayOutputStream collected = new ByteArrayOutputStream();

  private enum Part {
    HEADER,
    EXTENDED_HEADER,
    CONTENT,
    END
  }

  private Part part = Part.HEADER;
  private long left = BLOCK;
  private long extendedSize = -1;
  private long entries;
  private long contentBytes;
  private long total;

  /** {@code progress}: gets the number of bytes that have been read. */
  public CheckedArchive(InputStream in, LongConsumer progress) {
    this.in = in;
    this.progress = progress;
  }

  // Virtual threads are not preempted, and heartbeats need the few carriers too.
  @SuppressWarnings("ThreadPriorityCheck")
  @Override
  public int read(byte[] into, int offset, int length) throws IOException {
    int count = in.read(into, offset, length);
    if (count < 0 && part != Part.END) {
      throw new IOException("the archive ends early, after " + total + " bytes");
    }
    for (int done = 0; done < count && part != Part.END; ) {
      int step = (int) Math.min(left, count - done);
      if (part == Part.CONTENT) {
        crc.update(into, offset + done, step);
      } else {
        collected.write(into, offset + done, step);
      }
      done += step;
      left -= step;
      if (left == 0) {
        nextPart();
      }
    }
    if (count > 0 && (total + count) >> 20 != total >> 20) {
      Thread.yield();
    }
    total += Math.max(count, 0);
    progress.accept(total);
    return count;
  }

  /** Reads the rest. Fails unless the archive has its end marker. */
  public Sum finish() throws IOException {
    byte[] buffer = new byte[64 << 10];
    while (read(buffer, 0, buffer.length) >= 0) {
      // Reading does the work.
    }
    return new Sum(entries, contentBytes, crc.getValue());
  }

  /** Whether the archive has only its root directory. Stops reading as soon as that is known. */
  public boolean isEmpty() throws IOException {
    byte[] buffer = new byte[BLOCK];
    while (entries <= 1 && read(buffer, 0, BLOCK) >= 0) {
      // Reading does the work.
    }
    return entries <= 1;
  }

  private void nextPart() throws IOException {
    byte[] bytes = collected.toByteArray();
    collected.reset();
    Part ended = part;
    part = Part.HEADER;
    left = BLOCK;
    try {
      if (ended == Part.HEADER) {
        readHeader(bytes);
      } else if (ended == Part.EXTENDED_HEADER) {
        readRecords(new String(bytes, StandardCharsets.ISO_8859_1));
      }
    } catch (NumberFormatException | IndexOutOfBoundsException _) {
      throw invalid();
    }
  }

  private void readHeader(byte[] header) throws IOException {
    if (Arrays.equals(header, new byte[BLOCK])) {
      part = Part.END;
      return;
    }
    boolean extended = header[156] == 'x';
    long size = extendedSize >= 0 ? extendedSize : Long.parseLong(text(header, 124, 12), 8);
    extendedSize = -1;
    if (size < 0 || size > (extended ? MAX_EXTENDED_HEADER : Long.MAX_VALUE - BLOCK)) {
      throw invalid();
    }
    if (!extended && !text(header, 0, 100).equals(VolumeArchive.ROOT + "/lost+found/")) {
      crc.update(header, 0, 136); // name, mode, uid, gid and size
      crc.update(header, 156, 101); // type and link
      crc.update(header, 329, 171); // device, and prefix of the name
      entries++;
      contentBytes += size;
    }
    if (size > 0) {
      part = extended ? Part.EXTENDED_HEADER : Part.CONTENT;
      left = Math.ceilDiv(size, BLOCK) * BLOCK;
    }
  }

  /** Each record is {@code LENGTH KEY=VALUE\n}, and zeros follow the last one. */
  private void readRecords(String records) {
    for (int at = 0; at < records.length() && records.charAt(at) != 0; ) {
      int space = records.indexOf(' ', at);
      int end = at + Integer.parseInt(records.substring(at, space));
      String record = records.substring(space + 1, end - 1);
      String key = record.substring(0, record.indexOf('='));
      if (SUMMED_KEYS.contains(key)) {
        crc.update(record.getBytes(StandardCharsets.ISO_8859_1));
      }
      if (key.equals("size")) {
        extendedSize = Long.parseLong(record.substring("size=".length()));
      }
      at = end;
    }
  }

  private static String text(byte[] header, int offset, int length) {
    return new String(header, offset, length, StandardCharsets.ISO_8859_1).trim();
  }

  private IOException invalid() {
    return new IOException("the archive has an invalid header after " + entries + " entries");
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
