package io.meshd.daemon.http;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A response body of unknown length. A short one is sent whole, with its length. A long one is sent
 * in chunks at the peer's pace, so that it is never in memory as a whole.
 */
final class ResponseBody extends OutputStream {
  static final int LONGEST_WHOLE = 1 << 20;
  private static final int CHUNK_BYTES = 64 << 10;

  private final Consumer<byte[]> sendWhole;
  private final Supplier<OutputStream> startChunks;
  private ByteArrayOutputStream pending = new ByteArrayOutputStream();
  private @Nullable OutputStream chunks;

  ResponseBody(Consumer<byte[]> sendWhole, Supplier<OutputStream> startChunks) {
    this.sendWhole = sendWhole;
    this.startChunks = startChunks;
  }

  @Override
  public void write(int value) throws IOException {
    write(new byte[] {(byte) value}, 0, 1);
  }

  // Virtual threads are not preempted, and heartbeats need the few carriers too.
  @SuppressWarnings("ThreadPriorityCheck")
  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    for (int done = 0; done < length; done += CHUNK_BYTES) {
      pending.write(bytes, offset + done, Math.min(CHUNK_BYTES, length - done));
      if (chunks == null && pending.size() > LONGEST_WHOLE) {
        chunks = startChunks.get();
      }
      if (chunks != null && pending.size() >= CHUNK_BYTES) {
        pending.writeTo(chunks);
        pending = new ByteArrayOutputStream(2 * CHUNK_BYTES);
        Thread.yield();
      }
    }
  }

  /** Ends the response. Not {@link #close}, which Jackson also calls after a failure. */
  void finish() throws IOException {
    if (chunks == null) {
      sendWhole.accept(pending.toByteArray());
    } else {
      pending.writeTo(chunks);
      chunks.close();
    }
  }
}
