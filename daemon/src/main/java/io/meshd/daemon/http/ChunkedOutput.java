package io.meshd.daemon.http;

import io.netty.handler.codec.http.DefaultHttpContent;
import java.io.IOException;
import java.io.OutputStream;

/** The body of a streamed response: one chunk per write, sent at once. */
final class ChunkedOutput extends OutputStream {

  private final WriteGate gate;
  private final Runnable onClose;
  private volatile boolean closed;
  private volatile boolean disconnected;

  /** {@code onClose}: sends the last chunk. */
  ChunkedOutput(WriteGate gate, Runnable onClose) {
    this.gate = gate;
    this.onClose = onClose;
  }

  /** The peer has disconnected: further writes fail. */
  void disconnected() {
    disconnected = true;
    gate.signal();
  }

  @Override
  public void write(int value) throws IOException {
    write(new byte[] {(byte) value}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    if (closed) {
      throw new IOException("the response is already complete");
    }
    if (disconnected) {
      throw new IOException("the peer has closed the connection");
    }
    if (length == 0) {
      return;
    }
    gate.await();
    gate.send(new DefaultHttpContent(WriteGate.copy(bytes, offset, length)));
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    if (disconnected) {
      gate.end(); // a peer that has only half-closed must not take the response for complete
    } else {
      onClose.run();
    }
  }
}
