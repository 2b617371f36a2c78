package io.meshd.daemon.tasks.container;

import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineAnswer;
import io.meshd.daemon.tasks.runtime.LineTimes;
import io.meshd.daemon.tasks.runtime.TaskLogs;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import org.jspecify.annotations.Nullable;

/**
 * Reads a container's output from the Engine, line by line. The Engine sends frames (Docker Engine
 * API, "ContainerAttach", stream format): a stream number, three zeros, the length in 32 bits
 * big-endian, then the output. A container with a terminal has no frames, only output.
 */
final class ContainerLog {
  private static final int HEADER = 8;
  private static final int STDERR = 2;
  private static final int ERROR = 3;
  private static final int MAX_FRAME = 64 << 20;

  /** Longer lines are passed on in pieces. */
  private static final int MAX_LINE = 1 << 20;

  private final Engine engine;
  private final String id;
  private final boolean tty;

  ContainerLog(Engine engine, String id, boolean tty) {
    this.engine = engine;
    this.id = id;
    this.tty = tty;
  }

  /**
   * Splits one stream into lines. What the Engine puts before the text, if it is asked for that:
   *
   * <pre>
   *   [time SP] [details SP] text      details: name=value,..., mostly empty
   * </pre>
   */
  private final class Lines {
    private final ByteArrayOutputStream line = new ByteArrayOutputStream();
    private final boolean stderr;
    private final TaskLogs.Selection selection;
    private final TaskLogs.LogSink sink;
    private @Nullable Instant time;
    private String details = "";

    /** For a terminal: what the Engine has put before the present line. */
    private String prefix = "";

    /** Whether the present line is the next piece of one that was too long. */
    private boolean continued;

    Lines(boolean stderr, TaskLogs.Selection selection, TaskLogs.LogSink sink) {
      this.stderr = stderr;
      this.selection = selection;
      this.sink = sink;
    }

    /** Adds a frame: a line, or a part of a long one, each with the parts before the text. */
    void addFrame(byte[] frame) throws IOException {
      add(frame, textStart(frame), frame.length);
    }

    /** Copies whole spans: the Engine skips the rotated files of a follower that falls behind. */
    void add(byte[] bytes, int from, int to) throws IOException {
      String text = new String(bytes, 0, to, StandardCharsets.ISO_8859_1);
      for (int start = from; start < to; ) {
        int newline = text.indexOf('\n', start);
        int end = Math.min(newline < 0 ? to : newline, start + MAX_LINE - line.size());
        line.write(bytes, start, end - start);
        if (end < to) {
          emit();
        }
        start = end == newline ? end + 1 : end;
      }
    }

    /** Reads the parts before the text, and returns where the text begins. */
    private int textStart(byte[] bytes) throws IOException {
      int start = 0;
      if (selection.times()) {
        int end = space(bytes, start);
        try {
          time = LineTimes.parse(new String(bytes, start, end - start, StandardCharsets.US_ASCII));
        } catch (DateTimeParseException e) {
          throw new IOException("the Docker Engine returned a log line without a timestamp", e);
        }
        start = end + 1;
      }
      if (selection.details()) {
        int end = space(bytes, start);
        details = new String(bytes, start, end - start, StandardCharsets.UTF_8);
        start = end + 1;
      }
      return start;
    }

    private static int space(byte[] bytes, int from) throws IOException {
      for (int i = from; i < bytes.length; i++) {
        if (bytes[i] == ' ') {
          return i;
        }
      }
      throw new IOException("the Docker Engine's response is not a log stream");
    }

    private void emit() throws IOException {
      byte[] text = line.toByteArray();
      if (tty) {
        text = withoutPrefixes(text);
        continued = line.size() >= MAX_LINE;
      }
      sink.line(new TaskLogs.Line(stderr, text, time, details));
      line.reset();
    }

    /** The Engine repeats a line's time and details before each 16 KiB of it. */
    private byte[] withoutPrefixes(byte[] bytes) throws IOException {
      String text = new String(bytes, StandardCharsets.ISO_8859_1);
      if (!continued) {
        prefix = text.substring(0, textStart(bytes));
        text = text.substring(prefix.length());
      }
      return (selection.times() ? text.replace(prefix, "") : text)
          .getBytes(StandardCharsets.ISO_8859_1);
    }

    void end() throws IOException {
      if (line.size() > 0) {
        emit();
      }
    }
  }

  /** Reads the log as {@link TaskLogs#logs} describes. That of a removed container is empty. */
  void read(TaskLogs.Selection selection, TaskLogs.LogSink sink) throws IOException {
    String path = "/containers/" + id + "/logs?" + query(selection);
    try (EngineAnswer answer =
        selection.follow() ? engine.stream(path) : engine.streamWhole(path)) {
      Lines out = new Lines(false, selection, sink);
      Lines err = new Lines(true, selection, sink);
      if (tty) {
        plain(answer.okBody(), out);
      } else {
        frames(answer.okBody(), out, err);
      }
      out.end();
      err.end();
    } catch (EOFException e) {
      throw new IOException("the Docker Engine stopped in the middle of a log", e);
    } catch (ApiException e) {
      if (!isRemoved(e)) {
        throw new RefusedException(e.status(), e.text());
      }
    }
  }

  /**
   * The Engine responds 409 for a container that is dead or being removed (moby daemon/logs.go).
   */
  private static boolean isRemoved(ApiException e) {
    return e.status() == 404 || e.status() == 409;
  }

  private static String query(TaskLogs.Selection selection) {
    String query =
        "stdout=1&stderr=1&follow=%s&tail=%s&timestamps=%s&details=%s"
            .formatted(
                selection.follow(),
                selection.tail() < 0 ? "all" : Integer.toString(selection.tail()),
                selection.times(),
                selection.details());
    return query + selection.timeQuery();
  }

  private static void plain(InputStream in, Lines out) throws IOException {
    byte[] chunk = new byte[8192];
    for (int count = in.read(chunk); count >= 0; count = in.read(chunk)) {
      out.add(chunk, 0, count);
    }
  }

  private static void frames(InputStream in, Lines out, Lines err) throws IOException {
    for (byte[] header = in.readNBytes(HEADER);
        header.length == HEADER;
        header = in.readNBytes(HEADER)) {
      int length = ByteBuffer.wrap(header).getInt(4);
      if (length < 0 || length > MAX_FRAME) {
        throw new IOException("the Docker Engine's response is not a log stream");
      }
      byte[] payload = in.readNBytes(length);
      if (header[0] == ERROR) {
        throw new IOException(new String(payload, StandardCharsets.UTF_8).strip());
      }
      (header[0] == STDERR ? err : out).addFrame(payload);
    }
  }
}
