package io.meshd.daemon.rest.logs;

import io.meshd.daemon.tasks.runtime.LineTimes;
import io.meshd.daemon.tasks.runtime.TaskLogs.Line;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A task's log on its way from its node to the leader: a frame for each line, without line ends.
 * These are Docker's frames with one more byte in use.
 *
 * <pre>
 *   0        1       2       3       4                             8
 *   +--------+-------+-------+-------+-----------------------------+---------
 *   | stream | parts |   0       0   | length, big-endian, 32 bits | payload
 *   +--------+-------+-------+-------+-----------------------------+---------
 *   stream: 1 stdout, 2 stderr
 *   parts:  always 1: the payload is TIME SP DETAILS SP TEXT, the first two may be empty
 * </pre>
 */
final class LineFrames {
  private static final int HEADER = 8;
  private static final int STDOUT = 1;
  private static final int STDERR = 2;

  /** Longest payload that is accepted, in bytes. */
  private static final int MAX_PAYLOAD = 4 << 20;

  private LineFrames() {}

  /** Writes a line in a single call. */
  static void write(OutputStream out, Line line) throws IOException {
    String before =
        (line.time() == null ? "" : LineTimes.format(line.time())) + " " + line.details() + " ";
    byte[] first = before.getBytes(StandardCharsets.UTF_8);
    int length = first.length + line.text().length;
    out.write(
        ByteBuffer.allocate(HEADER + length)
            .put((byte) (line.stderr() ? STDERR : STDOUT))
            .put((byte) 1)
            .putInt(4, length)
            .position(HEADER)
            .put(first)
            .put(line.text())
            .array());
  }

  /**
   * Reads the next line, or null at the end.
   *
   * @param node its hostname, for the errors
   * @throws IOException when the stream is cut off, or has another format
   */
  static @Nullable Line read(InputStream in, String node) throws IOException {
    byte[] header;
    try {
      header = in.readNBytes(HEADER);
    } catch (IOException e) {
      throw new IOException(
          "the log stream from node "
              + node
              + " was interrupted; check meshd and the Docker Engine there",
          e);
    }
    if (header.length == 0) {
      return null;
    }
    if (header.length < HEADER) {
      throw new EOFException("the log stream from node " + node + " was interrupted");
    }
    int length = ByteBuffer.wrap(header).getInt(4);
    if ((header[0] != STDOUT && header[0] != STDERR)
        || header[1] != 1
        || length < 0
        || length > MAX_PAYLOAD) {
      throw notLogStream(node);
    }
    byte[] payload = in.readNBytes(length);
    if (payload.length < length) {
      throw new EOFException("the log stream from node " + node + " was interrupted");
    }
    return withParts(header[0] == STDERR, payload, node);
  }

  private static Line withParts(boolean stderr, byte[] payload, String node) throws IOException {
    // Latin-1 maps each byte to one character, so the text keeps its bytes.
    String[] parts = new String(payload, StandardCharsets.ISO_8859_1).split(" ", 3);
    if (parts.length < 3) {
      throw notLogStream(node);
    }
    try {
      Instant time = parts[0].isEmpty() ? null : LineTimes.parse(parts[0]);
      return new Line(stderr, parts[2].getBytes(StandardCharsets.ISO_8859_1), time, parts[1]);
    } catch (DateTimeException _) {
      throw notLogStream(node);
    }
  }

  private static IOException notLogStream(String node) {
    return new IOException("the response from node " + node + " is not a log stream");
  }
}
