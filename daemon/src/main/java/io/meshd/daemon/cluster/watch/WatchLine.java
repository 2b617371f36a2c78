package io.meshd.daemon.cluster.watch;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.format.Heap;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.daemon.state.format.StateDelta;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * One line of a watch, ended by a newline: {@code {"full":STATE}}, {@code {"delta":DELTA}} or
 * {@code {"beat":VERSION}}. A beat says that VERSION is still the newest.
 */
public sealed interface WatchLine {
  /** The beginning of a line with the whole state. */
  String FULL = "{\"full\":";

  /** Bytes that are written at a time; each write of a watch is a chunk of its response. */
  int CHUNK_BYTES = 1 << 16;

  record Full(ClusterState state) implements WatchLine {
    /** Writes the line without a copy in memory: a state may have a hundred megabytes. */
    void writeTo(OutputStream watch) throws IOException {
      OutputStream out = new BufferedOutputStream(watch, CHUNK_BYTES);
      out.write(FULL.getBytes(StandardCharsets.US_ASCII));
      StateCodec.encode(state, out);
      out.write('}');
      out.write('\n');
      out.flush();
    }
  }

  record Delta(StateDelta delta) implements WatchLine {}

  record Beat(long version) implements WatchLine {}

  /** The line with its newline. */
  default byte[] encode() {
    return switch (this) {
      case Full full -> line(FULL, StateCodec.encode(full.state));
      case Delta delta -> line("{\"delta\":", StateCodec.encode(delta.delta));
      case Beat beat ->
          line("{\"beat\":", Long.toString(beat.version).getBytes(StandardCharsets.US_ASCII));
    };
  }

  private static byte[] line(String head, byte[] value) {
    ByteArrayOutputStream out = new ByteArrayOutputStream(head.length() + value.length + 2);
    out.writeBytes(head.getBytes(StandardCharsets.US_ASCII));
    out.writeBytes(value);
    out.write('}');
    out.write('\n');
    return out.toByteArray();
  }

  /**
   * Reads the next line; null at the end of the watch.
   *
   * @throws IOException with a complete sentence when the line is invalid
   */
  static @Nullable WatchLine read(BufferedInputStream watch) throws IOException {
    StringBuilder head = new StringBuilder();
    for (int next = 0; next != ':' && head.length() < 32; head.append((char) next)) {
      next = watch.read();
      if (next < 0) {
        return null;
      }
    }
    LineInput rest = new LineInput(watch);
    try {
      WatchLine line =
          switch (head.toString()) {
            case FULL -> new Full(StateCodec.decode(rest));
            case "{\"delta\":" -> new Delta(StateCodec.decodeDelta(value(rest)));
            case "{\"beat\":" ->
                new Beat(Long.parseLong(new String(value(rest), StandardCharsets.US_ASCII)));
            default -> throw new IOException("unknown message type in the cluster state stream");
          };
      rest.skipRest();
      return line;
    } catch (Heap.TooSmallException e) {
      throw e;
    } catch (RuntimeException e) {
      throw new IOException(
          "cannot parse a message in the cluster state stream: " + e.getMessage());
    }
  }

  /** The rest of a line without its closing brace. */
  private static byte[] value(LineInput rest) throws IOException {
    byte[] bytes = rest.readAllBytes();
    return Arrays.copyOf(bytes, bytes.length - 1);
  }
}
