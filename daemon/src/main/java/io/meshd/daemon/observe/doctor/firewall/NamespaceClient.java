package io.meshd.daemon.observe.doctor.firewall;

import io.meshd.daemon.network.ingress.HalfOpenProbe;
import io.meshd.dataplane.sys.Netns;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Sends IPv4 packets from a network namespace, as a program in there would.
 *
 * @param netns null for the daemon's own
 * @param limit how long to wait for a response
 */
record NamespaceClient(@Nullable Path netns, Duration limit) {
  static final String REFUSED = "connection refused";

  private static final int DNS_PORT = 53;
  private static final int DNS_REFUSED = 5;
  private static final int PTR = 12;
  private static final int RESEND_MILLIS = 250;

  /** Connects and sends nothing. Returns why that failed, or null. */
  @Nullable String connect(String ip, int port) throws IOException {
    try (SocketChannel channel =
        Netns.callIo(netns, () -> SocketChannel.open(StandardProtocolFamily.INET))) {
      try {
        channel.socket().connect(address(ip, port), (int) limit.toMillis());
        return null;
      } catch (IOException e) {
        return words(e);
      }
    }
  }

  /** As {@link #connect}, for a user's server, which must see nothing. */
  @Nullable String probe(String ip, int port) {
    try {
      HalfOpenProbe.probe(netns, ip, port, limit);
      return null;
    } catch (IOException e) {
      return words(e);
    }
  }

  /**
   * Asks a name server over UDP for its own name, without recursion, so that it forwards nothing.
   * Returns why that failed, or null.
   *
   * @param hasZones false for a server that only forwards, and so responds with REFUSED
   */
  @Nullable String query(String server, boolean hasZones) throws IOException {
    byte[] query = reverseQuery(server);
    long end = System.nanoTime() + limit.toNanos();
    try (DatagramChannel channel = udp()) {
      channel.socket().setSoTimeout(RESEND_MILLIS);
      String problem;
      do {
        try {
          if (!channel.isConnected()) {
            channel.connect(address(server, DNS_PORT));
          }
          channel.socket().send(new DatagramPacket(query, query.length));
          byte[] response = new byte[512];
          channel.socket().receive(new DatagramPacket(response, response.length));
          return hasZones && (response[3] & 0xf) == DNS_REFUSED ? "query refused" : null;
        } catch (SocketTimeoutException e) {
          problem = words(e);
        } catch (IOException e) {
          return words(e);
        }
      } while (System.nanoTime() - end < 0);
      return problem;
    }
  }

  /** The source address of packets to {@code ip}; null without a route. Sends nothing. */
  @Nullable String sourceTo(String ip) throws IOException {
    try (DatagramChannel channel = udp()) {
      try {
        return channel.connect(address(ip, DNS_PORT)).socket().getLocalAddress().getHostAddress();
      } catch (IOException _) {
        return null;
      }
    }
  }

  private DatagramChannel udp() throws IOException {
    return Netns.callIo(netns, () -> DatagramChannel.open(StandardProtocolFamily.INET));
  }

  private static InetSocketAddress address(String ip, int port) {
    return new InetSocketAddress(InetAddress.ofLiteral(ip), port);
  }

  /** RFC 1035 section 4.1. */
  private static byte[] reverseQuery(String ip) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    for (int field : new int[] {1, 0, 1, 0, 0, 0}) { // ID, flags, one question, no records
      out.writeShort(field);
    }
    for (String label : List.of((".arpa.in-addr." + ip).split("\\.", -1)).reversed()) {
      out.writeByte(label.length());
      out.writeBytes(label);
    }
    out.writeShort(PTR);
    out.writeShort(1); // class IN
    return bytes.toByteArray();
  }

  private static String words(IOException e) {
    if (e instanceof SocketTimeoutException) {
      return "no response";
    }
    return e.getMessage() == null ? REFUSED : e.getMessage().toLowerCase(Locale.ROOT);
  }
}
