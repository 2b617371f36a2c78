package io.meshd.daemon.host.firewall;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.netlink.NetlinkAttributes;
import io.meshd.dataplane.sys.netlink.NetlinkSocket;
import io.meshd.ipam.Ipv4;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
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
public record ConntrackTable(NetlinkSocket socket) {
  private static final byte[] HEADER = {Libc.AF_INET, 0, 0, 0};

  // Message types; the high byte is the subsystem, 1 for ctnetlink.
  private static final int GET = 0x101;
  private static final int DELETE = 0x102;

  private static final int TUPLE_ORIG = 1;
  private static final int TUPLE_REPLY = 2;
  private static final int TUPLE_IP = 1;
  private static final int IP_SOURCE = 1;
  private static final int IP_DESTINATION = 2;
  private static final int PROTO_SRC_PORT = 2;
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
    forgetUdp(netns, flow -> ports.contains(flow.port()));
  }

  /** A flow as its client sends it, and the port that it is translated to. */
  public record UdpFlow(String source, String destination, int port, int translatedPort) {}

  /** Deletes the chosen IPv4 UDP flows. */
  public static void forgetUdp(@Nullable Path netns, Predicate<UdpFlow> which) throws IOException {
    NetlinkSocket.call(
        netns,
        NetlinkSocket.NETFILTER,
        "cannot delete conntrack entries",
        socket -> {
          ConntrackTable table = new ConntrackTable(socket);
          List<byte[]> flows = table.udpFlows(which);
          for (byte[] flow : flows) {
            table.delete(flow);
          }
          return flows.size();
        });
  }

  /** The original tuple of each chosen UDP flow. */
  private List<byte[]> udpFlows(Predicate<UdpFlow> which) throws IOException {
    List<byte[]> found = new ArrayList<>();
    socket.list(
        GET,
        flow -> {
          NetlinkAttributes all = NetlinkAttributes.after(HEADER.length, flow);
          ByteBuffer protocol = all.in(TUPLE_ORIG).in(TUPLE_PROTO).find(PROTO_NUM);
          if (protocol != null && protocol.get(0) == UDP && which.test(read(all))) {
            found.add(all.bytes(TUPLE_ORIG));
          }
        },
        HEADER);
    return found;
  }

  private static UdpFlow read(NetlinkAttributes flow) {
    NetlinkAttributes sent = flow.in(TUPLE_ORIG);
    return new UdpFlow(
        address(sent, IP_SOURCE),
        address(sent, IP_DESTINATION),
        port(sent, PROTO_DST_PORT),
        port(flow.in(TUPLE_REPLY), PROTO_SRC_PORT));
  }

  private static String address(NetlinkAttributes tuple, int type) {
    return Ipv4.format(ByteBuffer.wrap(tuple.in(TUPLE_IP).bytes(type)).getInt());
  }

  private static int port(NetlinkAttributes tuple, int type) {
    return ByteBuffer.wrap(tuple.in(TUPLE_PROTO).bytes(type)).getChar();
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
