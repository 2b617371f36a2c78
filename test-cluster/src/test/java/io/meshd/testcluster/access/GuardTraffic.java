package io.meshd.testcluster.access;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.meshd.dataplane.sys.Netns;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Sends text datagrams from network namespaces in rounds, and collects those that arrive. The
 * rounds never pause, so they also find a gap in the middle of a daemon's start or stop.
 */
final class GuardTraffic implements AutoCloseable {
  /** A socket with its destination. {@code wrap} adds headers to the text. */
  record Sender(
      DatagramChannel socket, Supplier<InetSocketAddress> to, UnaryOperator<byte[]> wrap) {
    void send(String text) {
      try {
        socket.send(ByteBuffer.wrap(wrap.apply(text.getBytes(ISO_8859_1))), to.get());
      } catch (IOException e) {
        // That is how a rule in the sender's own namespace drops a datagram.
        if (!text.startsWith("forbidden: allow-to")
            || !String.valueOf(e.getMessage()).contains("not permitted")) {
          throw new UncheckedIOException("cannot send " + text, e);
        }
      }
    }
  }

  private final List<DatagramChannel> sockets = new CopyOnWriteArrayList<>();
  private final List<DatagramChannel> servers = new CopyOnWriteArrayList<>();
  private final Set<String> received = ConcurrentHashMap.newKeySet();
  private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
  private @Nullable ScheduledFuture<?> rounds;

  DatagramChannel open(Path namespace, String address, int port) throws IOException {
    DatagramChannel socket =
        Netns.callIo(namespace, () -> DatagramChannel.open(StandardProtocolFamily.INET));
    sockets.add(socket);
    socket.configureBlocking(false);
    return socket.bind(at(address, port));
  }

  static InetSocketAddress at(String address, int port) {
    return new InetSocketAddress(InetAddress.ofLiteral(address), port);
  }

  void listen(Path namespace, int... ports) throws IOException {
    for (int port : ports) {
      servers.add(open(namespace, "0.0.0.0", port));
    }
  }

  void repeat(Runnable round, long pauseMillis) {
    Runnable both =
        () -> {
          receive();
          round.run();
        };
    rounds = thread.scheduleWithFixedDelay(both, 0, pauseMillis, MILLISECONDS);
  }

  private synchronized void receive() {
    ByteBuffer buffer = ByteBuffer.allocate(256);
    try {
      for (DatagramChannel server : servers) {
        while (server.receive(buffer.clear()) != null) {
          received.add(new String(buffer.array(), 0, buffer.position(), ISO_8859_1));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** All texts that have arrived. Fails if a datagram could not be sent. */
  Set<String> received() {
    if (rounds != null && rounds.isDone()) {
      throw new AssertionError(rounds.exceptionNow());
    }
    receive();
    return Set.copyOf(received);
  }

  @Override
  public void close() throws IOException {
    thread.close();
    for (DatagramChannel socket : sockets) {
      socket.close();
    }
  }
}
