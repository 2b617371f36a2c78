package io.meshd.daemon.tasks.engine;

import io.meshd.dataplane.sys.thread.PeriodicCheck;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** A connection to the Engine, whose two directions can be used by different virtual threads. */
final class EngineSocket implements AutoCloseable {
  static final String SILENT = "the Docker Engine did not respond in time";

  private final SocketChannel channel;

  /** When the Engine last sent something, or accepted the connection (System.nanoTime). */
  private volatile long heard = System.nanoTime();

  /** Open as long as the connection, if the Engine must not be silent for long. */
  private volatile @Nullable PeriodicCheck silence;

  private EngineSocket(SocketChannel channel) {
    this.channel = channel;
  }

  /**
   * @param own meshd's socket; some nodes have a link to it in place of the Engine's
   * @throws NoEngineException in a sentence
   */
  static EngineSocket connect(Path path, Path own) throws NoEngineException {
    try {
      if (Files.exists(own) && Files.isSameFile(path, own)) {
        throw new NoEngineException(
            ("this needs a Docker Engine, but %s is meshd's own socket: set docker-socket in"
                    + " meshd.yaml to the Engine's socket")
                .formatted(path));
      }
      SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX);
      try {
        channel.connect(UnixDomainSocketAddress.of(path));
        return new EngineSocket(channel);
      } catch (IOException e) {
        channel.close();
        throw e;
      }
    } catch (NoEngineException e) {
      throw e;
    } catch (IOException e) {
      throw noEngine(path);
    }
  }

  static NoEngineException noEngine(Path path) {
    return new NoEngineException(
        "this needs a Docker Engine, but none is listening on "
            + path
            + " on this node: images and containers require one, process tasks and networks do"
            + " not");
  }

  InputStream in() {
    return new FilterInputStream(Channels.newInputStream(channel)) {
      @Override
      public int read(byte[] bytes, int offset, int length) throws IOException {
        try {
          int count = super.read(bytes, offset, length);
          heard = System.nanoTime();
          return count;
        } catch (ClosedChannelException e) {
          throw new IOException(SILENT, e);
        }
      }

      @Override
      public void close() {
        EngineSocket.this.close();
      }
    };
  }

  OutputStream out() {
    return Channels.newOutputStream(channel);
  }

  /**
   * Closes the connection when the Engine has sent nothing for a time, even in a call; up to a
   * second later. To be called once.
   */
  void closeAfterSilence(Duration limit) {
    silence =
        PeriodicCheck.start(
            () -> {
              if (System.nanoTime() - heard >= limit.toNanos()) {
                close();
              }
            });
  }

  /** Ends this side's output; the Engine can still send. */
  void endOutput() throws IOException {
    channel.shutdownOutput();
  }

  @Override
  public void close() {
    PeriodicCheck check = silence;
    if (check != null) {
      check.close();
    }
    try {
      channel.close();
    } catch (IOException _) {
      // nothing can be done about it
    }
  }
}
