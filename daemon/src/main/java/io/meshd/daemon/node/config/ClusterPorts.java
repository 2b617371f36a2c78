package io.meshd.daemon.node.config;

import io.meshd.daemon.host.socket.PortConflict;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** Binds or probes the TCP ports that {@code listen-addr} and {@code gossip-port} select. */
public final class ClusterPorts {
  /**
   * How long to try a port that is taken. A program that this process is starting has copies of all
   * its sockets until the exec, also of a listener that was closed since.
   */
  private static final Duration UNTIL_FREE = Duration.ofSeconds(1);

  private static final Duration PAUSE = Duration.ofMillis(20);

  private ClusterPorts() {}

  /** Checks that a port can be bound, and throws as {@link #bindWhenFree} does. */
  public static void requireFree(InetSocketAddress address) throws IOException {
    bindWhenFree(
        address,
        () -> {
          try (ServerSocketChannel probe = ServerSocketChannel.open()) {
            probe.bind(address);
          } catch (IOException e) {
            throw new IOException(
                "port " + address.getPort() + "/tcp cannot be bound: " + e.getMessage(), e);
          }
        });
  }

  /** One attempt to bind a port. */
  @FunctionalInterface
  public interface Bind {
    void run() throws IOException;
  }

  /**
   * Repeats the attempt for a moment while the port is taken.
   *
   * @throws IOException in one sentence, which names the program that has the port
   */
  public static void bindWhenFree(InetSocketAddress address, Bind bind) throws IOException {
    long until = System.nanoTime() + UNTIL_FREE.toNanos();
    while (true) {
      try {
        bind.run();
        return;
      } catch (IOException e) {
        if (!PortConflict.isCauseOf(e)) {
          throw e;
        }
        if (System.nanoTime() - until >= 0) {
          String setting = "listen-addr or gossip-port in meshd.yaml";
          String text = PortConflict.explain(e, address.getPort(), setting, "tcp").getMessage();
          // Docker's clients match the system's words.
          throw new IOException(text + " (address already in use)", e);
        }
        LockSupport.parkNanos(PAUSE.toNanos());
      }
    }
  }
}
