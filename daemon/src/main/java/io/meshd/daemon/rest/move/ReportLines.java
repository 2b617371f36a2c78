package io.meshd.daemon.rest.move;

import com.google.common.io.ByteStreams;
import io.meshd.api.Json;
import io.meshd.api.Moves;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;

/**
 * Lines of JSON in the streams of a move. They come from other nodes, so their length is limited.
 */
final class ReportLines {
  private static final int MAX_BYTES = 1 << 20;

  private ReportLines() {}

  static void write(OutputStream out, Object document) throws IOException {
    out.write((Json.text(document) + "\n").getBytes(StandardCharsets.UTF_8));
  }

  /** Reads no further than the line's end. */
  static <T> T read(InputStream in, Class<T> type) throws IOException {
    InputStream limited = ByteStreams.limit(in, MAX_BYTES);
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    for (int next = limited.read(); next != '\n'; next = limited.read()) {
      if (next < 0) {
        throw new EOFException("the response is incomplete");
      }
      line.write(next);
    }
    return Json.MAPPER.readValue(line.toByteArray(), type);
  }

  /** Passes reports on, up to the one that ends the copy, which it returns instead. */
  static Moves.Report relay(InputStream in, OutputStream out) throws IOException {
    while (true) {
      Moves.Report report = read(in, Moves.Report.class);
      if (report.step() == Moves.Step.DONE || report.step() == Moves.Step.FAILED) {
        return report;
      }
      write(out, report);
    }
  }
}
