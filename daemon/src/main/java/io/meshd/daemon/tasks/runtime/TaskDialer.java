package io.meshd.daemon.tasks.runtime;

import io.meshd.daemon.host.linux.NetworkNamespaces;
import io.meshd.daemon.host.socket.SocketTable;
import java.io.IOException;
import java.net.ConnectException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Connects to a task's TCP server from inside its network namespace, whatever address it has. */
public final class TaskDialer {
  /** Only a server with a full backlog makes a local connection wait. */
  private static final int CONNECT_MILLIS = 5_000;

  private static final InetAddress LOOPBACK_4 = InetAddress.ofLiteral("127.0.0.1");
  private static final InetAddress LOOPBACK_6 = InetAddress.ofLiteral("::1");

  /** The Engine's resolver listens there in every container, and is no part of the task. */
  private static final InetAddress ENGINE_RESOLVER = InetAddress.ofLiteral("127.0.0.11");

  private TaskDialer() {}

  /** Returns a blocking channel. The message of an exception says why there is none. */
  public static SocketChannel connect(Path netns, int port) throws IOException {
    IOException failure = new ConnectException("connection refused, because nothing listens there");
    for (InetAddress address : addresses(netns, port)) {
      try {
        return connect(netns, new InetSocketAddress(address, port));
      } catch (IOException e) {
        failure = e;
      }
    }
    throw failure;
  }

  private static List<InetAddress> addresses(Path netns, int port) throws IOException {
    return NetworkNamespaces.call(netns, () -> SocketTable.ofThisThread().servers("tcp")).stream()
        .filter(server -> server.port() == port && !server.address().equals(ENGINE_RESOLVER))
        .map(SocketTable.Entry::address)
        .flatMap(bound -> bound.isAnyLocalAddress() ? loopbacks(bound) : Stream.of(bound))
        .distinct()
        .sorted(Comparator.comparing(address -> !address.isLoopbackAddress()))
        .toList();
  }

  /** A server on {@code ::} mostly takes IPv4 too, and a task may have IPv6 disabled. */
  private static Stream<InetAddress> loopbacks(InetAddress wildcard) {
    return wildcard instanceof Inet4Address
        ? Stream.of(LOOPBACK_4)
        : Stream.of(LOOPBACK_4, LOOPBACK_6);
  }

  private static SocketChannel connect(Path netns, InetSocketAddress server) throws IOException {
    StandardProtocolFamily family =
        server.getAddress() instanceof Inet4Address
            ? StandardProtocolFamily.INET
            : StandardProtocolFamily.INET6;
    SocketChannel channel = NetworkNamespaces.call(netns, () -> SocketChannel.open(family));
    try {
      // With IP_FREEBIND a server can listen on another host's address. This fails for those.
      channel.bind(new InetSocketAddress(server.getAddress(), 0));
      channel.socket().connect(server, CONNECT_MILLIS);
      return channel;
    } catch (IOException | RuntimeException e) {
      channel.close();
      throw e;
    }
  }
}
