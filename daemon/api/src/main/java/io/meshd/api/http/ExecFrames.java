package io.meshd.api.http;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Writes the frames of a command in a task of any node, which {@link FrameReader} reads. Unlike in
 * Docker's exec, each direction states its end, so a cut connection never looks like complete
 * output. Thread-safe.
 */
public final class ExecFrames {
  /** To the node: standard input; an empty frame is its end. */
  public static final int INPUT = 0;

  /** To the node: the terminal's size, as {@code h=24&w=80}. */
  public static final int RESIZE = 1;

  /** From the node, as its last frame: the exit code in decimal. */
  public static final int EXIT = 0;

  /** From the node. An empty frame is a heartbeat. */
  public static final int STDOUT = 1;

  public static final int STDERR = 2;

  /** From the node, as its last frame: why there is no exit code. */
  public static final int ERROR = 3;

  private final OutputStream out;

  public ExecFrames(OutputStream out) {
    this.out = out;
  }

  public synchronized void write(int stream, byte[] payload) throws IOException {
    out.write(frame(stream, payload, payload.length));
  }

  /** Encodes a frame of Docker's multiplexed stream, which logs use too. */
  public static byte[] frame(int stream, byte[] payload, int length) {
    return ByteBuffer.allocate(8 + length)
        .putInt(stream << 24)
        .putInt(length)
        .put(payload, 0, length)
        .array();
  }

  public void write(int stream, String text) throws IOException {
    write(stream, text.getBytes(StandardCharsets.UTF_8));
  }

  public void copy(InputStream from, int stream) throws IOException {
    byte[] chunk = new byte[32 << 10];
    for (int length = from.read(chunk); length > 0; length = from.read(chunk)) {
      write(stream, Arrays.copyOf(chunk, length));
    }
  }
}
