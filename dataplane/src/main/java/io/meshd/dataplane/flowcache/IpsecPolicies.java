package io.meshd.dataplane.flowcache;

import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.sys.netlink.NetlinkAttributes;
import io.meshd.dataplane.sys.netlink.NetlinkSocket;
import io.meshd.dataplane.sys.netlink.NetlinkWatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.Collection;

/**
 * Reads the host's IPsec policies (ip-xfrm(8)). The programs send and receive past them, so what a
 * policy protects would cross the network in plaintext. A policy is a struct xfrm_userpolicy_info
 * (linux/xfrm.h), then attributes.
 *
 * <pre>
 * 0 destination (16) | 16 source (16) | 32 destination port, its mask | 36 source port, its mask
 * | 40 family (2) | 42 prefix length of destination, of source | 44 protocol | 160 direction, action
 * </pre>
 */
final class IpsecPolicies {
  private static final int GET_POLICY = 0x15;
  private static final int POLICY_GROUP = 4;
  private static final int INFO_BYTES = 168;
  private static final int TEMPLATES = 5;

  /** The policy of an XFRM interface, which applies only to what is routed there. */
  private static final int INTERFACE = 31;

  private static final int AF_INET = 2;
  private static final int UDP = 17;
  private static final int IN = 0;
  private static final int OUT = 1;
  private static final int BLOCK = 1;

  /** No meshd sends VXLAN from a port below this one. */
  private static final int LOWEST_SOURCE_PORT = 32_768;

  private IpsecPolicies() {}

  /**
   * Whether a policy encrypts or blocks VXLAN between this node and one of the others. Marks and
   * priorities are ignored, so the answer errs towards yes.
   */
  static boolean cover(Path host, IpAddress local, int port, Collection<IpAddress> vteps)
      throws IOException {
    boolean[] covered = {false};
    try {
      return NetlinkSocket.call(
          host,
          NetlinkSocket.XFRM,
          "cannot read IPsec policies",
          socket -> {
            socket.list(GET_POLICY, policy -> covered[0] |= covers(policy, local, port, vteps));
            return covered[0];
          });
    } catch (NetlinkSocket.Unsupported e) {
      return false; // a kernel without IPsec
    }
  }

  /** Calls the listener when a policy is added, changed or removed. */
  static NetlinkWatch watch(Path host, Runnable listener) throws IOException {
    return NetlinkWatch.start(host, NetlinkSocket.XFRM, listener, POLICY_GROUP);
  }

  private static boolean covers(
      ByteBuffer policy, IpAddress local, int port, Collection<IpAddress> vteps) {
    NetlinkAttributes attributes = NetlinkAttributes.after(INFO_BYTES, policy);
    ByteBuffer selector = policy.duplicate().order(ByteOrder.BIG_ENDIAN);
    int direction = policy.get(160);
    boolean applies =
        (direction == IN || direction == OUT)
            && (policy.get(161) == BLOCK || attributes.find(TEMPLATES) != null)
            && attributes.number(INTERFACE, 0) == 0
            && policy.getShort(40) == AF_INET
            && (policy.get(44) == 0 || policy.get(44) == UDP)
            && ((selector.getChar(32) ^ port) & selector.getChar(34)) == 0
            && (selector.getChar(38) == 0 || selector.getChar(36) >= LOWEST_SOURCE_PORT);
    return applies
        && vteps.stream()
            .anyMatch(
                vtep ->
                    has(selector.getInt(0), policy.get(42), direction == OUT ? vtep : local)
                        && has(
                            selector.getInt(16), policy.get(43), direction == OUT ? local : vtep));
  }

  private static boolean has(int prefix, int length, IpAddress address) {
    return Integer.numberOfLeadingZeros(prefix ^ address.vtepKey()) >= length;
  }
}
