package io.meshd.api.http;

import java.io.IOException;
import java.io.OutputStream;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.Arrays;

/**
 * One end of a forwarded TCP connection: translates between a socket and the frames that {@link
 * FrameReader} reads. Every call blocks while its receiver does not read, so no buffer grows.
 * Unless it is {@link #complete}, the socket is reset, also when this process dies: a cut stream
 * never looks like a whole one.
 */
public final class TunnelEnd implements AutoCloseable {
  /** From the node, as its last frame: both directions have ended, and it has passed on all. */
  public static final int DONE = 0;

  /** The connection's bytes. An empty frame is a heartbeat. */
  public static final int DATA = 1;

  /** A half-close: the sender has no more bytes. */
  public static final int END = 2;

  /** From the node, as its last frame: why the connection was cut. */
  public static final int ERROR = 3;

  private static final int CHUNK_BYTES = 32 << 10;

  private final SocketChannel socket;
  private final ExecFrames frames;

  /** {@code tunnel}: takes the frames for the other end. */
  public TunnelEnd(SocketChannel socket, OutputStream tunnel) throws IOException {
    this.socket = socket;
    frames = new ExecFrames(tunnel);
    socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
    socket.setOption(StandardSocketOptions.SO_LINGER, 0);
  }

  /** Reading the socket has failed, as opposed to writing to the tunnel. */
  public static final class SocketFailure extends IOException {
    private static final long serialVersionUID = 1L;

    SocketFailure(IOException cause) {
      super(cause.getMessage(), cause);
    }
  }

  /** Sends what the socket receives, until its peer closes or half-closes it. */
  public void sendAll() throws IOException {
    byte[] bytes = new byte[CHUNK_BYTES];
    ByteBuffer chunk = ByteBuffer.wrap(bytes);
    while (read(chunk.clear())) {
      frames.write(DATA, Arrays.copyOf(bytes, chunk.position()));
    }
  }

  private boolean read(ByteBuffer chunk) throws SocketFailure {
    try {
      return socket.read(chunk) >= 0;
    } catch (IOException e) {
      throw new SocketFailure(e);
    }
  }

  public void send(int kind, String text) throws IOException {
    frames.write(kind, text);
  }

  /** Applies a frame of the kind {@link #DATA} or {@link #END} to the socket. */
  public void deliver(FrameReader.Frame frame) throws IOException {
    if (frame.stream() == END) {
      socket.shutdownOutput();
    } else if (frame.stream() == DATA) {
      ByteBuffer bytes = ByteBuffer.wrap(frame.payload());
      while (bytes.hasRemaining()) {
        socket.write(bytes);
      }
    }
  }

  /** Closes the socket without a reset, so that the kernel still delivers what it has. */
  public void complete() throws IOException {
    socket.setOption(StandardSocketOptions.SO_LINGER, -1);
    socket.close();
  }

  @Override
  public void close() {
    try {
      socket.close();
    } catch (IOException _) {
      // The descriptor is released all the same.
    }
  }
}
