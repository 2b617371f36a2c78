package io.meshd.daemon.network.ingress;

import io.meshd.dataplane.lb.MaglevTable;
import io.meshd.dataplane.sys.socket.SocketAddress;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;

/**
 * An accepted socket and its peer's address.
 *
 * @param ipv4 the IPv4 address is in the low half of {@code low}
 * @param high first eight bytes of an IPv6 address
 * @param low last eight bytes
 */
record Client(int fd, boolean ipv4, long high, long low, int port) {

  /** The same client on another descriptor. */
  Client on(int descriptor) {
    return new Client(descriptor, ipv4, high, low, port);
  }

  InetAddress address() {
    byte[] bytes = new byte[ipv4 ? 4 : 16];
    ByteBuffer buffer = ByteBuffer.wrap(bytes);
    if (ipv4) {
      buffer.putInt((int) low);
    } else {
      buffer.putLong(high).putLong(low);
    }
    try {
      return InetAddress.getByAddress(bytes);
    } catch (UnknownHostException e) {
      throw new IllegalStateException("an address has 4 or 16 bytes", e);
    }
  }

  /** Hash of a client's address, the same on every node and for all protocols. */
  static long hash(InetAddress address) {
    ByteBuffer bytes = ByteBuffer.wrap(address.getAddress());
    return bytes.capacity() == 4
        ? new Client(-1, true, 0, bytes.getInt() & 0xffffffffL, 0).hash()
        : new Client(-1, false, bytes.getLong(), bytes.getLong(), 0).hash();
  }

  /** {@link #hash(InetAddress)} of this client. */
  long hash() {
    return ipv4
        ? MaglevTable.hash((int) low)
        : MaglevTable.hash(Long.hashCode(high * 31 + Long.rotateLeft(low, 32)));
  }

  /**
   * Key for connection limits: an IPv4 address, or the first 64 bits of an IPv6 address, since one
   * machine can have any number of interface identifiers (RFC 4291, section 2.5.1).
   */
  long limitKey() {
    return ipv4 ? low : high;
  }

  /**
   * {@link #limitKey()} for an address as dual-stack sockets report it.
   *
   * @param address 16 bytes, IPv4 mapped
   */
  static long limitKey(byte[] address) {
    ByteBuffer bytes = ByteBuffer.wrap(address);
    boolean mapped = bytes.getLong(0) == 0 && bytes.getInt(8) == 0xffff;
    return mapped ? bytes.getInt(12) & 0xffffffffL : bytes.getLong(0);
  }

  static Client of(int fd, SocketAddress peer) {
    return peer.isIpv4()
        ? new Client(fd, true, 0, peer.ipv4() & 0xffffffffL, peer.port())
        : new Client(fd, false, peer.high(), peer.low(), peer.port());
  }
}
