package io.meshd.daemon.host.socket;

import io.meshd.daemon.host.linux.NetworkNamespaces;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.socket.DualUdpSocket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reserves a port of the host, so that no other process can take it. The socket serves no client:
 * the kernel answers TCP with a reset and UDP with port unreachable. Packets that NAT rules lead
 * elsewhere never reach it.
 */
public final class PortReservation implements AutoCloseable {
  private static final String IN_USE = Libc.strerror(Errno.EADDRINUSE);

  private final List<AutoCloseable> sockets = new ArrayList<>();
  private final List<String> except;

  private PortReservation(List<String> except) {
    this.except = except;
  }

  /**
   * @param netns of the port, null for the daemon's own
   * @param hostIp the only address to reserve it on, dotted IPv4; null for all, IPv6 too
   * @throws IOException in words that name the process that holds the port
   */
  public static PortReservation hold(
      @Nullable Path netns, String protocol, @Nullable String hostIp, int port) throws IOException {
    PortReservation reservation = new PortReservation(List.of());
    reservation.sockets.add(NetworkNamespaces.call(netns, () -> bind(protocol, hostIp, port)));
    return reservation;
  }

  /**
   * Like {@link #hold}, but if the port is a {@link SharedPort}, reserves it on the node's other
   * present addresses.
   */
  public static PortReservation holdOrShare(
      ServersByPort servers, String protocol, @Nullable String hostIp, int port)
      throws IOException {
    Path netns = servers.netns();
    SharedPort shared = hostIp == null ? SharedPort.find(servers, protocol, port) : null;
    if (shared == null) {
      return hold(netns, protocol, hostIp, port);
    }
    PortReservation reservation = new PortReservation(shared.theirs());
    try {
      for (String address : shared.free()) {
        reservation.sockets.add(NetworkNamespaces.call(netns, () -> bind(protocol, address, port)));
      }
    } catch (IOException e) {
      reservation.close();
      throw e;
    }
    return reservation;
  }

  /** The addresses on which another program keeps the port, dotted IPv4. */
  public List<String> except() {
    return except;
  }

  private static AutoCloseable bind(String protocol, @Nullable String hostIp, int port)
      throws IOException {
    InetAddress address = hostIp == null ? null : InetAddress.ofLiteral(hostIp);
    try {
      return protocol.equals("udp")
          ? DualUdpSocket.bind(address == null ? null : address.getAddress(), port)
          : tcp(address, port);
    } catch (IOException e) {
      String name = (hostIp == null ? "" : hostIp + ":") + port + "/" + protocol;
      if (address != null && NetworkInterface.getByInetAddress(address) == null) {
        throw new IOException(
            "port " + name + " cannot be published: the node has no address " + hostIp, e);
      }
      if (!String.valueOf(e.getMessage()).contains(IN_USE)) {
        throw new IOException("port " + name + " cannot be published: " + e.getMessage(), e);
      }
      throw new IOException(
          "port "
              + name
              + " is already in use"
              + PortHolder.find(protocol, port).map(holder -> " by " + holder).orElse(""),
          e);
    }
  }

  /** {@code address}: null for all, of IPv4 alone where Java finds no IPv6. */
  private static Socket tcp(@Nullable InetAddress address, int port) throws IOException {
    try {
      return bound(address, port, false);
    } catch (IOException e) {
      if (PortHolder.serving("tcp", address == null ? null : address.getHostAddress(), port)
          .isPresent()) {
        throw e;
      }
      // Closing connections of an earlier holder block the port. SO_REUSEADDR helps, but is weaker.
      return bound(address, port, true);
    }
  }

  private static Socket bound(@Nullable InetAddress address, int port, boolean reuse)
      throws IOException {
    Socket socket = new Socket();
    try {
      socket.setReuseAddress(reuse);
      socket.bind(new InetSocketAddress(address, port));
      return socket;
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  @Override
  public void close() throws IOException {
    try {
      for (AutoCloseable socket : sockets) {
        socket.close();
      }
    } catch (IOException | RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new IOException(e);
    }
  }
}
