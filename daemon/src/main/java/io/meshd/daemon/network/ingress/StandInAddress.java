package io.meshd.daemon.network.ingress;

import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.zip.CRC32;

/**
 * Source addresses for clients whose own address cannot be preserved. They are in the reserved
 * block 240.0.0.0/4 (RFC 1112, section 4), which Linux routes like any other, and which no rule for
 * a LAN or an overlay includes.
 */
public final class StandInAddress {
  /** The block of the nodes' own stand-ins. */
  public static final String NODES_BLOCK = "248.0.0.0/8";

  private static final int CLIENTS = 0xf0000000;
  private static final int CLIENTS_PREFIX = 5;
  private static final int NODES = 0xf8000000;

  private StandInAddress() {}

  /**
   * The address in 240.0.0.0/5 for a client, the same on every node. Like the client's own, it is
   * used with the ports of the node's slice. An IPv6 client is its /64, in which one machine can
   * have any number of addresses.
   */
  public static InetAddress ofClient(InetAddress client) {
    byte[] bytes = client.getAddress();
    CRC32 hash = new CRC32();
    hash.update(bytes, 0, Math.min(bytes.length, Long.BYTES));
    return address(CLIENTS | (int) (hash.getValue() >>> CLIENTS_PREFIX));
  }

  /**
   * The address in 248.0.0.0/8 of the node with this number. No other node uses it, so it needs no
   * slice.
   */
  public static InetAddress ofNode(int number) {
    return address(NODES + 1 + number);
  }

  private static InetAddress address(int bits) {
    return UdpSession.address(ByteBuffer.allocate(Integer.BYTES).putInt(bits).array());
  }
}
