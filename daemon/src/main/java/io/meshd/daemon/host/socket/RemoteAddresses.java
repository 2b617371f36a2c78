package io.meshd.daemon.host.socket;

import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.netlink.NetlinkAttributes;
import io.meshd.dataplane.sys.netlink.NetlinkSocket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Lists the clients that have connections in a network namespace. */
public final class RemoteAddresses {
  /** All TCP states but TIME_WAIT, CLOSE and LISTEN (net/tcp_states.h). */
  private static final int OPEN = ~(1 << 6 | 1 << 7 | 1 << 10);

  // linux/netfilter/nfnetlink_conntrack.h and nf_conntrack_common.h. The attribute of a destination
  // follows that of its source.
  private static final int HEADER_BYTES = 4;
  private static final int ALL_FAMILIES = 0;
  private static final int GET_CONNECTIONS = 0x101;
  private static final int ORIGINAL = 1;
  private static final int ADDRESSES = 1;
  private static final int SOURCE = 1;
  private static final int SOURCE_IPV6 = 3;
  private static final int PROTOCOL = 2;
  private static final int NUMBER = 1;
  private static final int SOURCE_PORT = 2;
  private static final int STATUS = 3;
  private static final int SEEN_REPLY = 1 << 1;
  private static final int DESTINATION_NAT = 1 << 5;

  private static final int UDP = 17;

  /** The two ends of a tracked flow. */
  public record Flow(InetSocketAddress client, InetSocketAddress server) {}

  private RemoteAddresses() {}

  /** The peers of the namespace's own TCP sockets. */
  public static Set<InetAddress> ofSockets(Path netns) throws IOException {
    Set<InetAddress> peers = new HashSet<>();
    SocketTable.listTcp(netns, OPEN, message -> peers.add(SocketTable.address(message, 24)));
    return peers;
  }

  /** The IPv4 clients of the connections that the namespace passes on by destination NAT. */
  public static Set<InetAddress> ofTranslated(Path netns) throws IOException {
    Set<InetAddress> clients = new HashSet<>();
    listTracked(
        netns,
        Libc.AF_INET,
        message -> {
          NetlinkAttributes all = NetlinkAttributes.after(HEADER_BYTES, message);
          if (hasStatus(all, DESTINATION_NAT)) {
            clients.add(InetAddress.getByAddress(all.in(ORIGINAL).in(ADDRESSES).bytes(SOURCE)));
          }
        });
    return clients;
  }

  /** The tracked UDP flows that had a reply, as their first datagram had them before any NAT. */
  public static List<Flow> answeredUdpFlows(Path netns) throws IOException {
    List<Flow> flows = new ArrayList<>();
    listTracked(
        netns,
        ALL_FAMILIES,
        message -> {
          NetlinkAttributes all = NetlinkAttributes.after(HEADER_BYTES, message);
          NetlinkAttributes tuple = all.in(ORIGINAL);
          if (tuple.in(PROTOCOL).bytes(NUMBER)[0] == UDP && hasStatus(all, SEEN_REPLY)) {
            int source = message.get(0) == Libc.AF_INET ? SOURCE : SOURCE_IPV6;
            flows.add(
                new Flow(
                    endpoint(tuple, source, SOURCE_PORT),
                    endpoint(tuple, source + 1, SOURCE_PORT + 1)));
          }
        });
    return flows;
  }

  private static boolean hasStatus(NetlinkAttributes connection, int bit) {
    return (ByteBuffer.wrap(connection.bytes(STATUS)).getInt() & bit) != 0;
  }

  private static InetSocketAddress endpoint(NetlinkAttributes tuple, int address, int port)
      throws IOException {
    return new InetSocketAddress(
        InetAddress.getByAddress(tuple.in(ADDRESSES).bytes(address)),
        Short.toUnsignedInt(ByteBuffer.wrap(tuple.in(PROTOCOL).bytes(port)).getShort()));
  }

  private static void listTracked(Path netns, int family, NetlinkSocket.Sink sink)
      throws IOException {
    var _ =
        NetlinkSocket.call(
            netns,
            NetlinkSocket.NETFILTER,
            "cannot list tracked connections",
            socket -> {
              socket.list(GET_CONNECTIONS, sink, new byte[] {(byte) family, 0, 0, 0});
              return true;
            });
  }
}
