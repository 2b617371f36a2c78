package io.meshd.daemon.rest.logs;

import io.meshd.api.http.ExecFrames;
import java.io.IOException;
import java.io.OutputStream;

/**
 * Docker's multiplexed stream (Engine API, "Attach", stream format):
 *
 * <pre>
 *   0        1       2       3       4                             8
 *   +--------+-------+-------+-------+-----------------------------+---------
 *   | stream |   0       0       0   | length, big-endian, 32 bits | payload
 *   +--------+-------+-------+-------+-----------------------------+---------
 *   stream: 1 stdout, 2 stderr, 3 an error of the daemon
 * </pre>
 */
public final class LogFrames {
  public static final String CONTENT_TYPE = "application/vnd.docker.multiplexed-stream";

  /** The content type of a terminal's output, which has no frames. */
  public static final String RAW_CONTENT_TYPE = "application/vnd.docker.raw-stream";

  private static final int STDOUT = 1;
  private static final int STDERR = 2;
  private static final int DAEMON = 3;

  private LogFrames() {}

  /** Writes a frame in a single call. */
  public static void write(OutputStream out, boolean stderr, byte[] payload, int length)
      throws IOException {
    out.write(ExecFrames.frame(stderr ? STDERR : STDOUT, payload, length));
  }

  /** Writes an error of the daemon, which makes clients print it and exit with 1. */
  static void writeError(OutputStream out, byte[] message) throws IOException {
    out.write(ExecFrames.frame(DAEMON, message, message.length));
  }
}
