package io.meshd.dataplane.sys.socket;

import java.nio.ByteBuffer;
import java.util.List;

/**
 * Addresses of a datagram on a {@link DualUdpSocket}: the client's, and the local one it was sent
 * to, IPv4 as ::ffff:a.b.c.d (RFC 4291 section 2.5.5.2). Mutable, so that one object serves all
 * look-ups of a loop; use a {@link #copy} as key of a map.
 */
public final class DatagramPeer {
  long remoteHigh;
  long remoteLow;
  int remotePort;
  int scope;
  long localHigh;
  long localLow;

  /** Whether the socket is an IPv4 one, so that the kernel wants struct sockaddr_in. */
  boolean ipv4Socket;

  public DatagramPeer copy() {
    DatagramPeer copy = new DatagramPeer();
    copy.remoteHigh = remoteHigh;
    copy.remoteLow = remoteLow;
    copy.remotePort = remotePort;
    copy.scope = scope;
    copy.localHigh = localHigh;
    copy.localLow = localLow;
    copy.ipv4Socket = ipv4Socket;
    return copy;
  }

  /** All fields, for another process; the order never changes. */
  public List<Long> toList() {
    return List.of(
        remoteHigh,
        remoteLow,
        (long) remotePort,
        (long) scope,
        localHigh,
        localLow,
        ipv4Socket ? 1L : 0L);
  }

  /** The reverse of {@link #toList}. */
  public static DatagramPeer of(List<Long> fields) {
    DatagramPeer peer = new DatagramPeer();
    peer.remoteHigh = fields.get(0);
    peer.remoteLow = fields.get(1);
    peer.remotePort = fields.get(2).intValue();
    peer.scope = fields.get(3).intValue();
    peer.localHigh = fields.get(4);
    peer.localLow = fields.get(5);
    peer.ipv4Socket = fields.get(6) != 0;
    return peer;
  }

  public int port() {
    return remotePort;
  }

  /** The local address that the client sent to, in network order. */
  public byte[] askedAddress() {
    return bytes(localHigh, localLow);
  }

  /** The client's address without its port, in network order. */
  public byte[] remoteAddress() {
    return bytes(remoteHigh, remoteLow);
  }

  private static byte[] bytes(long high, long low) {
    return ByteBuffer.allocate(16).putLong(high).putLong(low).array();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof DatagramPeer that
        && remoteLow == that.remoteLow
        && remotePort == that.remotePort
        && localLow == that.localLow
        && remoteHigh == that.remoteHigh
        && localHigh == that.localHigh
        && scope == that.scope;
  }

  @Override
  public int hashCode() {
    long mixed = (remoteLow ^ Long.rotateLeft(remoteHigh, 32) ^ localLow) * 0x9E3779B97F4A7C15L;
    mixed = (mixed ^ (mixed >>> 32) ^ remotePort) * 0x9E3779B97F4A7C15L;
    return (int) (mixed >>> 32);
  }
}
