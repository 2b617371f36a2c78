package io.meshd.daemon.rest.logs;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends the lines of a log in batches: a chunk and a system call for each line would take most of
 * the time of a long log. No line waits longer than {@link #DELAY}. Thread-safe.
 */
final class LineBatches extends OutputStream {
  private static final int BYTES = 32 * 1024;
  private static final Executor DELAY =
      CompletableFuture.delayedExecutor(5, TimeUnit.MILLISECONDS, Thread::startVirtualThread);

  private final OutputStream out;
  private final ByteArrayOutputStream batch = new ByteArrayOutputStream();
  private boolean flushDue;
  private @Nullable IOException failure;

  LineBatches(OutputStream out) {
    this.out = out;
  }

  @Override
  public void write(int value) throws IOException {
    write(new byte[] {(byte) value}, 0, 1);
  }

  @Override
  public synchronized void write(byte[] bytes, int offset, int length) throws IOException {
    if (failure != null) {
      throw new IOException(failure.getMessage(), failure);
    }
    batch.write(bytes, offset, length);
    if (batch.size() >= BYTES) {
      send();
    } else if (!flushDue) {
      flushDue = true;
      DELAY.execute(this::sendRest);
    }
  }

  /** Sends what waits, as the response must before it ends. The next write reports an error. */
  synchronized void sendRest() {
    flushDue = false;
    try {
      send();
    } catch (IOException e) {
      failure = e;
    }
  }

  private void send() throws IOException {
    try {
      if (batch.size() > 0) {
        out.write(batch.toByteArray());
      }
    } finally {
      batch.reset();
    }
  }
}
