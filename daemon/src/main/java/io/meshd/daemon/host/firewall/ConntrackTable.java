package io.meshd.daemon.host.firewall;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.netlink.NetlinkAttributes;
import io.meshd.dataplane.sys.netlink.NetlinkSocket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The flows in the kernel's connection tracking, over netlink: struct nfgenmsg
 * (linux/netfilter/nfnetlink.h), then attributes of linux/netfilter/nfnetlink_conntrack.h.
 *
 * <pre>
 * 0 family (1) | 1 version (1) | 2 resource (2)
 * </pre>
 *
 * @param socket in the flows' namespace
 */
record ConntrackTable(NetlinkSocket socket) {
  private static final byte[] HEADER = {Libc.AF_INET, 0, 0, 0};

  // Message types; the high byte is the subsystem, 1 for ctnetlink.
  private static final int GET = 0x101;
  private static final int DELETE = 0x102;

  private static final int TUPLE_ORIG = 1;
  private static final int TUPLE_PROTO = 2;
  private static final int PROTO_NUM = 1;
  private static final int PROTO_DST_PORT = 3;
  private static final byte UDP = 17;

  /**
   * Deletes IPv4 UDP flows, so that their next datagrams follow the present rules.
   *
   * @param netns null for the daemon's own
   * @param ports destination ports before any translation
   */
  static void forgetUdp(@Nullable Path netns, Set<Integer> ports) throws IOException {
    NetlinkSocket.call(
        netns,
        NetlinkSocket.NETFILTER,
        "cannot delete conntrack entries",
        socket -> {
          ConntrackTable table = new ConntrackTable(socket);
          List<byte[]> flows = table.udpFlows(ports);
          for (byte[] flow : flows) {
            table.delete(flow);
          }
          return flows.size();
        });
  }

  /** The original tuple of each UDP flow to one of the ports. */
  private List<byte[]> udpFlows(Set<Integer> ports) throws IOException {
    List<byte[]> found = new ArrayList<>();
    socket.list(
        GET,
        flow -> {
          NetlinkAttributes all = NetlinkAttributes.after(HEADER.length, flow);
          if (asks(all.in(TUPLE_ORIG), ports)) {
            found.add(all.bytes(TUPLE_ORIG));
          }
        },
        HEADER);
    return found;
  }

  private static boolean asks(NetlinkAttributes tuple, Set<Integer> ports) {
    NetlinkAttributes protocol = tuple.in(TUPLE_PROTO);
    ByteBuffer number = protocol.find(PROTO_NUM);
    ByteBuffer port = protocol.find(PROTO_DST_PORT);
    return number != null
        && port != null
        && number.get(0) == UDP
        && ports.contains(port.order(ByteOrder.BIG_ENDIAN).getShort(0) & 0xffff);
  }

  private void delete(byte[] tuple) throws IOException {
    try {
      socket.change(DELETE, 0, HEADER, NetlinkAttributes.nested(TUPLE_ORIG, tuple));
    } catch (NetlinkSocket.Refusal e) {
      if (e.errno() != Errno.ENOENT) { // the flow has ended meanwhile
        throw e;
      }
    }
  }
}
