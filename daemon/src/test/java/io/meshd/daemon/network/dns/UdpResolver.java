package io.meshd.daemon.network.dns;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * A resolver that works only over UDP: over TCP it accepts connections and never answers. It
 * answers every name without records. Answers for names that begin with {@code long} are truncated;
 * names that begin with {@code absent} do not exist, and their SOA allows caching that for a day.
 */
final class UdpResolver implements AutoCloseable {
  private static final String ADDRESS = "127.53.9.3";

  /** An SOA record of the root, with two names and five numbers (RFC 1035 section 3.3.13). */
  private static final byte[] SOA =
      HexFormat.of().parseHex("0000060001000151800016" + "0000" + "00015180".repeat(5));

  private final String address;
  private final DatagramSocket udp;
  private final ServerSocket tcp;

  /** The second 16 bits of each query's header, in order of arrival. */
  final Queue<Integer> flags = new ConcurrentLinkedQueue<>();

  UdpResolver() throws IOException {
    this(ADDRESS);
  }

  /** Listens in the namespace of the calling thread. */
  UdpResolver(String address) throws IOException {
    this.address = address;
    tcp = new ServerSocket();
    tcp.bind(new InetSocketAddress(address, 0));
    udp = new DatagramSocket(new InetSocketAddress(address, tcp.getLocalPort()));
    Thread.ofVirtual().start(this::run);
  }

  /** The address in the server's notation. */
  String name() {
    return address + "#" + tcp.getLocalPort();
  }

  private void run() {
    DatagramPacket packet = new DatagramPacket(new byte[2048], 2048);
    try {
      while (true) {
        udp.receive(packet);
        byte[] message = Arrays.copyOf(packet.getData(), packet.getLength());
        flags.add((message[2] & 0xff) << 8 | (message[3] & 0xff));
        String text = new String(message, StandardCharsets.ISO_8859_1);
        message[2] |= (byte) ((DnsQuery.FLAG_RESPONSE | cut(text)) >>> 8);
        packet.setData(
            text.startsWith("absent", QueryReader.HEADER + 1) ? absent(message) : message);
        udp.send(packet);
        packet.setData(new byte[2048]);
      }
    } catch (IOException e) {
      // closed
    }
  }

  private static byte[] absent(byte[] message) {
    byte[] longer = Arrays.copyOf(message, message.length + SOA.length);
    System.arraycopy(SOA, 0, longer, message.length, SOA.length);
    longer[3] |= 3; // NXDOMAIN
    longer[9] = 1; // a record of an authority
    return longer;
  }

  private static int cut(String message) {
    return message.startsWith("long", QueryReader.HEADER + 1) ? DnsQuery.FLAG_TRUNCATED : 0;
  }

  @Override
  public void close() throws IOException {
    udp.close();
    tcp.close();
  }
}
