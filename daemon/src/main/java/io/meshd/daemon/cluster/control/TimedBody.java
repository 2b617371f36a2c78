package io.meshd.daemon.cluster.control;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A body whose reads fail after a time without data. The JDK's HTTP client limits only the time
 * until the headers. A reader that is slow itself does not count as silence.
 */
final class TimedBody extends FilterInputStream {
  private final Duration limit;
  private final Thread watch = Thread.ofVirtual().name("body-watch").unstarted(this::watch);
  private final AtomicBoolean progressed = new AtomicBoolean();
  private volatile boolean reading;
  private volatile boolean expired;

  private TimedBody(InputStream body, Duration limit) {
    super(body);
    this.limit = limit;
  }

  /** A blocked read fails after one to two times {@code limit}. The caller closes the result. */
  static InputStream of(InputStream body, Duration limit) {
    TimedBody timed = new TimedBody(body, limit);
    timed.watch.start();
    return timed;
  }

  private void watch() {
    try {
      do {
        Thread.sleep(limit);
      } while (!reading || progressed.getAndSet(false));
      expired = true;
      in.close();
    } catch (InterruptedException | IOException _) {
      // The body is closed.
    }
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
  }

  @Override
  public int read(byte[] into, int offset, int length) throws IOException {
    progressed.set(true);
    reading = true;
    try {
      int count = in.read(into, offset, length);
      if (!expired) {
        return count;
      }
    } catch (IOException e) {
      if (!expired) {
        throw e;
      }
    } finally {
      reading = false;
    }
    throw new SocketTimeoutException("timed out reading the response");
  }

  @Override
  public void close() throws IOException {
    watch.interrupt();
    in.close();
  }
}
