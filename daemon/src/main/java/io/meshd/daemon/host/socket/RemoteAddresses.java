package io.meshd.daemon.host.socket;

import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.netlink.NetlinkAttributes;
import io.meshd.dataplane.sys.netlink.NetlinkSocket;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;

/** Lists the clients that have connections in a network namespace. */
public final class RemoteAddresses {
  /** All TCP states but TIME_WAIT, CLOSE and LISTEN (net/tcp_states.h). */
  private static final int OPEN = ~(1 << 6 | 1 << 7 | 1 << 10);

  // linux/netfilter/nfnetlink_conntrack.h and nf_conntrack_common.h.
  private static final int GET_CONNECTIONS = 0x101;
  private static final int ORIGINAL = 1;
  private static final int ADDRESSES = 1;
  private static final int SOURCE = 1;
  private static final int STATUS = 3;
  private static final int DESTINATION_NAT = 1 << 5;

  private RemoteAddresses() {}

  /** The peers of the namespace's own TCP sockets. */
  public static Set<InetAddress> ofSockets(Path netns) throws IOException {
    Set<InetAddress> peers = new HashSet<>();
    SocketTable.listTcp(netns, OPEN, message -> peers.add(SocketTable.address(message, 24)));
    return peers;
  }

  /** The IPv4 clients of the connections that the namespace passes on by destination NAT. */
  public static Set<InetAddress> ofTranslated(Path netns) throws IOException {
    return NetlinkSocket.call(
        netns,
        NetlinkSocket.NETFILTER,
        "cannot list tracked connections",
        socket -> {
          Set<InetAddress> clients = new HashSet<>();
          byte[] header = {Libc.AF_INET, 0, 0, 0};
          socket.list(
              GET_CONNECTIONS,
              message -> {
                NetlinkAttributes all = NetlinkAttributes.after(header.length, message);
                if ((ByteBuffer.wrap(all.bytes(STATUS)).getInt() & DESTINATION_NAT) != 0) {
                  clients.add(
                      InetAddress.getByAddress(all.in(ORIGINAL).in(ADDRESSES).bytes(SOURCE)));
                }
              },
              header);
          return clients;
        });
  }
}
