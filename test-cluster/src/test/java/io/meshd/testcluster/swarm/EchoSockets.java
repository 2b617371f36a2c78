package io.meshd.testcluster.swarm;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.meshd.dataplane.sys.Netns;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.nio.channels.DatagramChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A TCP listener and a UDP socket on one IPv4 port, which the test opens in another network
 * namespace. Both are servers and clients. The UDP socket is not connected and does not use
 * IP_PKTINFO, so on the wildcard address the routes choose the source of its replies.
 *
 * <p>A request is {@code ? ID}, padded with spaces. Its reply has the same size, and is {@code ! ID
 * NAME SOURCE}: the server's name and the address that it sees. With the PROXY protocol, the
 * client's address from the header follows.
 */
final class EchoSockets implements Closeable {
  /** The size of a message that fits into one packet on every path. */
  static final int SMALL = 100;

  private final String name;
  private final Path namespace;
  private final boolean proxyProtocol;
  private final DatagramSocket udp;
  private final ServerSocketChannel tcp;

  /** What follows the ID, for each datagram that was received and is no request. */
  private final Map<String, CompletableFuture<String>> received = new ConcurrentHashMap<>();

  /**
   * @param local with port 0, the two sockets may get different ports
   * @param proxyProtocol whether accepted connections begin with a header of version 2
   */
  EchoSockets(String name, Path namespace, InetSocketAddress local, boolean proxyProtocol)
      throws IOException {
    this.name = name;
    this.namespace = namespace;
    this.proxyProtocol = proxyProtocol;
    udp = Netns.callIo(namespace, () -> DatagramChannel.open(StandardProtocolFamily.INET)).socket();
    udp.bind(local);
    tcp = Netns.callIo(namespace, () -> ServerSocketChannel.open(StandardProtocolFamily.INET));
    tcp.setOption(StandardSocketOptions.SO_REUSEPORT, true).bind(local);
    Thread.startVirtualThread(this::receive);
    Thread.startVirtualThread(this::accept);
  }

  /** Returns the reply after its ID, or the reason why there is none. */
  String requestByUdp(InetSocketAddress server, int bytes, Duration limit)
      throws InterruptedException {
    String id = UUID.randomUUID().toString();
    try {
      udp.send(new DatagramPacket(padded("? " + id, bytes), bytes, server));
      return arrival(id).get(limit.toMillis(), TimeUnit.MILLISECONDS);
    } catch (IOException | ExecutionException | TimeoutException e) {
      return e.toString();
    }
  }

  /** The same on a new connection, which comes from the listener's own port. */
  String requestByTcp(InetSocketAddress server, int bytes, Duration limit) {
    try (Socket socket =
        Netns.callIo(namespace, () -> SocketChannel.open(StandardProtocolFamily.INET)).socket()) {
      socket.setOption(StandardSocketOptions.SO_REUSEPORT, true);
      // A reset instead of TIME_WAIT, so that the next connection can have the same ports.
      socket.setSoLinger(true, 0);
      socket.setSoTimeout((int) limit.toMillis());
      socket.bind(tcp.getLocalAddress());
      socket.connect(server, (int) limit.toMillis());
      socket.getOutputStream().write(padded("? -", bytes));
      socket.getOutputStream().write('\n');
      byte[] reply = new byte[bytes];
      new DataInputStream(socket.getInputStream()).readFully(reply);
      return words(new String(reply, US_ASCII))[2].strip();
    } catch (IOException e) {
      return e.toString();
    }
  }

  /** Sends a datagram that gets no reply. A route or a firewall may refuse it. */
  void send(InetSocketAddress to, String id) {
    try {
      udp.send(new DatagramPacket(padded("! " + id, SMALL), SMALL, to));
    } catch (IOException ignored) {
      // The test asks the receivers where the datagram has arrived.
    }
  }

  boolean hasReceived(String id) {
    return arrival(id).isDone();
  }

  private CompletableFuture<String> arrival(String id) {
    return received.computeIfAbsent(id, _ -> new CompletableFuture<>());
  }

  private void receive() {
    byte[] buffer = new byte[65_536];
    while (!udp.isClosed()) {
      try {
        DatagramPacket packet = new DatagramPacket(buffer, buffer.length);
        udp.receive(packet);
        String message = new String(buffer, 0, packet.getLength(), US_ASCII);
        String[] words = words(message);
        if (words[0].equals("?")) {
          packet.setData(reply(message, packet.getAddress().getHostAddress()));
          udp.send(packet);
        } else {
          arrival(words[1]).complete(words[2].strip());
        }
      } catch (IOException ignored) {
        // The socket is closed, or the reply has no route, which its client notices.
      }
    }
  }

  private void accept() {
    try {
      while (true) {
        Socket client = tcp.accept().socket();
        Thread.startVirtualThread(() -> serve(client));
      }
    } catch (IOException ignored) {
      // The listener is closed.
    }
  }

  private void serve(Socket client) {
    try (client) {
      DataInputStream in = new DataInputStream(client.getInputStream());
      String source = client.getInetAddress().getHostAddress();
      if (proxyProtocol) {
        source += " " + readProxyHeader(in);
      }
      StringBuilder request = new StringBuilder();
      for (byte next = in.readByte(); next != '\n'; next = in.readByte()) {
        request.append((char) next);
      }
      client.getOutputStream().write(reply(request.toString(), source));
      var _ = in.read(); // until the client resets the connection
    } catch (IOException ignored) {
      // The client has its reply, or has given up.
    }
  }

  /** Returns the source address of a header for IPv4 (HAProxy's proxy-protocol.txt, 2.2). */
  private static String readProxyHeader(DataInputStream in) throws IOException {
    in.skipNBytes(14);
    int length = in.readUnsignedShort();
    InetAddress source = InetAddress.getByAddress(in.readNBytes(4));
    in.skipNBytes(length - 4);
    return source.getHostAddress();
  }

  private byte[] reply(String request, String source) {
    return padded("! " + words(request)[1] + " " + name + " " + source, request.length());
  }

  private static String[] words(String message) {
    return message.split(" ", 3);
  }

  private static byte[] padded(String text, int bytes) {
    return (text + " ".repeat(bytes - text.length())).getBytes(US_ASCII);
  }

  @Override
  public void close() throws IOException {
    udp.close();
    tcp.close();
  }
}
