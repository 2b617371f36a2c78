package io.meshd.gossip.wire;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Arrays;

/**
 * Address of a node, for packets and streams.
 *
 * @param ip 4 or 16 bytes; shortened to 4 for an IPv4-mapped address, so that it equals the other
 *     form
 */
public record Address(Bytes ip, int port) {
  private static final byte[] MAPPED = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, -1, -1};

  public Address {
    if (ip.length() != 4 && ip.length() != 16) {
      throw new IllegalArgumentException("an address must be 4 or 16 bytes, not " + ip.length());
    }
    if (ip.length() == 16 && Arrays.equals(ip.array(), 0, 12, MAPPED, 0, 12)) {
      ip = Bytes.owning(Arrays.copyOfRange(ip.array(), 12, 16));
    }
  }

  /** Converts a resolved socket address. */
  public static Address of(InetSocketAddress address) {
    return new Address(Bytes.owning(address.getAddress().getAddress()), address.getPort());
  }

  public InetSocketAddress toSocketAddress() {
    return new InetSocketAddress(inet(), port);
  }

  private InetAddress inet() {
    try {
      return InetAddress.getByAddress(ip.array());
    } catch (UnknownHostException e) {
      throw new IllegalStateException("the length was checked", e);
    }
  }

  /** Formats as {@code 10.0.0.1:7946} or {@code [fd00::1]:7946}. */
  @Override
  public String toString() {
    String host = inet().getHostAddress();
    return (ip.length() == 16 ? "[" + host + "]" : host) + ":" + port;
  }
}
