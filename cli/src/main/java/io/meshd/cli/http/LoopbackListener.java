package io.meshd.cli.http;

import io.meshd.cli.grammar.Failure;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.channels.ServerSocketChannel;
import java.util.function.Consumer;

/** A local TCP port whose connections go through {@link TaskTunnels}. */
public final class LoopbackListener implements AutoCloseable {
  private static final String LOOPBACK = "127.0.0.1";
  private static final int BACKLOG = 512;

  private final ServerSocketChannel channel;

  /** {@code port}: 0 for any free one. */
  public LoopbackListener(int port) {
    try {
      channel = bind(port);
    } catch (IOException e) {
      throw new Failure(
          "cannot listen on %s:%d: %s; choose another local port"
              .formatted(LOOPBACK, port, e.getMessage()));
    }
  }

  private static ServerSocketChannel bind(int port) throws IOException {
    ServerSocketChannel channel = ServerSocketChannel.open(StandardProtocolFamily.INET);
    try {
      return channel.bind(new InetSocketAddress(InetAddress.ofLiteral(LOOPBACK), port), BACKLOG);
    } catch (IOException e) {
      channel.close();
      throw e;
    }
  }

  /** As {@code 127.0.0.1:15432}. */
  public String address() {
    return LOOPBACK + ":" + channel.socket().getLocalPort();
  }

  /**
   * Forwards connections until the listener fails, and returns that failure.
   *
   * @param errors gets the reason for each failed connection, on any thread
   */
  public Failure serve(TaskTunnels tunnels, int taskPort, Consumer<String> errors) {
    try {
      while (true) {
        tunnels.forward(channel.accept(), taskPort, errors);
      }
    } catch (IOException e) {
      return new Failure("cannot accept connections on " + address() + ": " + e.getMessage());
    }
  }

  @Override
  public void close() {
    try {
      channel.close();
    } catch (IOException _) {
      // meshctl is about to exit.
    }
  }
}
