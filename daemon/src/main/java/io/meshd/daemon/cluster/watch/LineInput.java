package io.meshd.daemon.cluster.watch;

import io.meshd.api.http.BulkInput;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;

/** The bytes of a stream up to its next newline, for lines that are too long to hold in memory. */
final class LineInput extends BulkInput {
  private final BufferedInputStream source;
  private boolean ended;

  LineInput(BufferedInputStream source) {
    this.source = source;
  }

  /**
   * @throws EOFException when the source ends before the newline
   */
  @Override
  public int read(byte[] into, int offset, int length) throws IOException {
    if (ended) {
      return -1;
    }
    source.mark(length);
    int count = source.read(into, offset, length);
    if (count < 0) {
      throw new EOFException("truncated message in the cluster state stream");
    }
    for (int i = 0; i < count; i++) {
      if (into[offset + i] == '\n') {
        ended = true;
        source.reset();
        source.skipNBytes(i + 1L);
        return i == 0 ? -1 : i;
      }
    }
    return count;
  }

  /** Leaves the source at the beginning of the next line. */
  void skipRest() throws IOException {
    if (!ended) {
      transferTo(OutputStream.nullOutputStream());
    }
  }
}
