package io.meshd.daemon.host.socket;

import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.netlink.NetlinkSocket;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * Lists the TCP and UDP sockets of both address families in the network namespace of a process.
 *
 * <p>The kernel keeps the TCP connections of all namespaces in one hash table, and {@code
 * /proc/PID/net/tcp} walks all of it: some milliseconds, even without a connection. So TCP servers
 * come from sock_diag(7), which can leave that table out.
 */
public final class SocketTable {
  // net/tcp_states.h. An unconnected UDP socket has the state CLOSE.
  private static final int CLOSE = 7;
  private static final int LISTEN = 10;

  private static final int SOCK_DIAG_BY_FAMILY = 20;
  private static final byte IPPROTO_TCP = 6;

  /** Size of struct inet_diag_req_v2. */
  private static final int REQUEST_BYTES = 56;

  /**
   * @param address the local one; 0.0.0.0 or :: for all of its family, and :: mostly for both
   * @param port the local one
   * @param state a number of net/tcp_states.h
   * @param inode 0 if no process has the socket
   */
  public record Entry(InetAddress address, int port, int state, long inode) {}

  private final Path process;

  private SocketTable(Path process) {
    this.process = process;
  }

  public static SocketTable ofProcess(long pid) {
    return new SocketTable(Path.of("/proc/" + pid));
  }

  /** The table of the calling thread's namespace. */
  public static SocketTable ofThisThread() throws IOException {
    return new SocketTable(Path.of("/proc/thread-self").toRealPath());
  }

  /**
   * Lists listening TCP sockets, or unconnected UDP sockets.
   *
   * @param protocol tcp or udp
   * @throws IOException when the process is gone
   */
  public List<Entry> servers(String protocol) throws IOException {
    if (protocol.equals("tcp")) {
      try {
        return tcpServersByNetlink();
      } catch (IOException _) {
        // A kernel may lack the module tcp_diag. The whole table gives the same answer.
      }
    }
    int state = protocol.equals("tcp") ? LISTEN : CLOSE;
    return all(protocol).stream().filter(entry -> entry.state() == state).toList();
  }

  List<Entry> tcpServersByNetlink() throws IOException {
    List<Entry> entries = new ArrayList<>();
    listTcp(process.resolve("ns/net"), 1 << LISTEN, answer -> entries.add(parse(answer)));
    return entries;
  }

  /** Gives the sink a struct inet_diag_msg for each TCP socket whose state is in the bit mask. */
  static void listTcp(Path netns, int states, NetlinkSocket.Sink sink) throws IOException {
    var _ =
        NetlinkSocket.call(
            netns,
            NetlinkSocket.SOCK_DIAG,
            "cannot list TCP sockets",
            socket -> {
              for (byte family : new byte[] {Libc.AF_INET, Libc.AF_INET6}) {
                ByteBuffer request =
                    ByteBuffer.allocate(REQUEST_BYTES).order(ByteOrder.nativeOrder());
                request.put(0, family).put(1, IPPROTO_TCP).putInt(4, states);
                socket.list(SOCK_DIAG_BY_FAMILY, sink, request.array());
              }
              return true;
            });
  }

  /** Reads the address at an offset of a struct inet_diag_msg. */
  static InetAddress address(ByteBuffer message, int offset) throws IOException {
    byte[] address = new byte[message.get(0) == Libc.AF_INET ? 4 : 16];
    message.get(offset, address);
    return InetAddress.getByAddress(address);
  }

  /**
   * Parses a struct inet_diag_msg.
   *
   * <pre>
   *  0 family | 1 state | 4 port (2, big-endian) | 8 address (4 or 16) | 24 peer | 68 inode (4)
   * </pre>
   */
  private static Entry parse(ByteBuffer message) throws IOException {
    return new Entry(
        address(message, 8),
        (Byte.toUnsignedInt(message.get(4)) << 8) | Byte.toUnsignedInt(message.get(5)),
        message.get(1),
        Integer.toUnsignedLong(message.getInt(68)));
  }

  /**
   * Parses a line of proc_pid_net(5). Address, port and state are hexadecimal; the address is in
   * little-endian words of 32 bits.
   *
   * <pre>
   *  sl local:port remote:port state tx:rx timer retransmits uid timeout inode ...
   * </pre>
   */
  private static Entry parse(String line) throws IOException {
    String[] fields = line.strip().split(" +", 11);
    int colon = fields[1].indexOf(':');
    byte[] listed = HexFormat.of().parseHex(fields[1], 0, colon);
    byte[] address = new byte[listed.length];
    for (int i = 0; i < listed.length; i++) {
      address[i] = listed[i ^ 3];
    }
    return new Entry(
        InetAddress.getByAddress(address),
        Integer.parseInt(fields[1].substring(colon + 1), 16),
        Integer.parseInt(fields[3], 16),
        Long.parseUnsignedLong(fields[9]));
  }

  /**
   * Lists the sockets in every state. This is slow for TCP. A TCP socket that is only bound is in
   * no table.
   *
   * @param protocol tcp or udp
   * @throws IOException when the process is gone
   */
  public List<Entry> all(String protocol) throws IOException {
    List<Entry> entries = new ArrayList<>();
    for (String family : List.of("", "6")) {
      List<String> lines = lines(process.resolve("net/" + protocol + family));
      for (int i = 1; i < lines.size(); i++) {
        entries.add(parse(lines.get(i)));
      }
    }
    return entries;
  }

  private static List<String> lines(Path table) throws IOException {
    try {
      return Files.readAllLines(table);
    } catch (NoSuchFileException e) {
      if (table.toString().endsWith("6")) {
        return List.of(); // a kernel without IPv6
      }
      throw e;
    }
  }
}
