package io.meshd.daemon.host.socket;

import io.meshd.daemon.host.linux.NetworkNamespaces;
import io.meshd.ipam.Ipv6;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Listening TCP and unconnected UDP sockets of a namespace. */
public record ListeningSockets(List<Server> servers) {
  /**
   * @param protocol tcp or udp
   * @param address that the socket is bound to; 0.0.0.0 or :: for all of its family, and :: mostly
   *     for both
   */
  public record Server(String protocol, InetAddress address, int port) {
    private boolean accepts(@Nullable InetAddress destination) {
      if (address.isAnyLocalAddress()) {
        return true;
      }
      // An IPv6 address may belong to the same host as the IPv4 destination: count it as a match.
      return !address.isLoopbackAddress()
          && (destination == null
              || address instanceof Inet6Address
              || address.equals(destination));
    }
  }

  /**
   * @param netns a namespace file
   * @throws IOException when the namespace is gone
   */
  public static ListeningSockets of(Path netns) throws IOException {
    return NetworkNamespaces.call(netns, ListeningSockets::ofThisThread);
  }

  /** The listening sockets of the calling thread's network namespace. */
  public static ListeningSockets ofThisThread() throws IOException {
    List<Server> servers = new ArrayList<>();
    SocketTable table = SocketTable.ofThisThread();
    for (String protocol : List.of("tcp", "udp")) {
      for (SocketTable.Entry entry : table.servers(protocol)) {
        servers.add(new Server(protocol, entry.address(), entry.port()));
      }
    }
    return new ListeningSockets(List.copyOf(servers));
  }

  /** Whether a server has the port, on whichever address. */
  public boolean has(String protocol, int port) {
    return servers.stream().anyMatch(one -> one.port() == port && one.protocol().equals(protocol));
  }

  /**
   * Explains why a packet to that port finds no server.
   *
   * @param protocol tcp or udp
   * @param destination the packet's; null for any but loopback
   * @return in words; null when there is a server
   */
  public @Nullable String missing(String protocol, int port, @Nullable InetAddress destination) {
    List<Server> onPort =
        servers.stream()
            .filter(one -> one.port() == port && one.protocol().equals(protocol))
            .toList();
    if (onPort.stream().anyMatch(one -> one.accepts(destination))) {
      return null;
    }
    String message =
        "nothing is listening on :%d%s in this task"
            .formatted(port, protocol.equals("udp") ? "/udp" : "");
    return onPort.isEmpty()
        ? message
        : "%s, only on %s: its server must listen on 0.0.0.0"
            .formatted(
                message,
                String.join(
                    ", ",
                    onPort.stream().map(one -> Ipv6.textOf(one.address())).distinct().toList()));
  }

  /** Some of the ports that clients can reach, such as "80, 443"; empty if there are none. */
  public String ports(String protocol) {
    return servers.stream()
        .filter(one -> one.protocol().equals(protocol) && one.accepts(null))
        .map(Server::port)
        .distinct()
        .sorted()
        .limit(10)
        .map(String::valueOf)
        .collect(Collectors.joining(", "));
  }
}
