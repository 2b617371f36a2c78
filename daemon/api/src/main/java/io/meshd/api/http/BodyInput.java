package io.meshd.api.http;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.regex.Pattern;

/**
 * Body of known length, or in chunked transfer coding (RFC 9112 section 7.1), whose trailers are
 * skipped. If the connection ends early, reading fails.
 */
final class BodyInput extends BulkInput {
  private static final Pattern CHUNK_SIZE = Pattern.compile("[0-9a-fA-F]{1,8}");

  private final InputStream in;
  private long left;
  private boolean first = true;
  private boolean ended;

  /** Reads chunks. */
  BodyInput(InputStream in) {
    this.in = in;
  }

  /** Reads {@code length} bytes. */
  BodyInput(InputStream in, long length) {
    this.in = in;
    this.left = length;
    this.ended = true;
  }

  @Override
  public int read(byte[] into, int offset, int length) throws IOException {
    if (length == 0) {
      return 0;
    }
    if (left == 0 && !nextChunk()) {
      return -1;
    }
    int count = in.read(into, offset, (int) Math.min(length, left));
    if (count < 0) {
      throw new EOFException("the daemon closed the connection in the middle of a response");
    }
    left -= count;
    return count;
  }

  private boolean nextChunk() throws IOException {
    if (ended) {
      return false;
    }
    if (!first) {
      HttpAnswer.readLine(in);
    }
    first = false;
    String size = HttpAnswer.readLine(in).split(";", 2)[0].trim();
    if (!CHUNK_SIZE.matcher(size).matches()) {
      throw new IOException("malformed HTTP response: chunk size " + size);
    }
    left = Long.parseLong(size, 16);
    if (left == 0) {
      ended = true;
      String trailer;
      do {
        trailer = HttpAnswer.readLine(in);
      } while (!trailer.isEmpty());
    }
    return !ended;
  }
}
