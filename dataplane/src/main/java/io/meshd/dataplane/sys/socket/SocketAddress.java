package io.meshd.dataplane.sys.socket;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import io.meshd.dataplane.sys.Libc;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteOrder;

/**
 * A struct sockaddr_in or sockaddr_in6 (ip(7), ipv6(7)) and its length behind it, for calls that
 * return an address. An IPv4 address that an IPv6 socket reports as ::ffff:a.b.c.d (RFC 4291
 * section 2.5.5.2) counts as IPv4.
 */
public final class SocketAddress {
  private static final int SIZE_4 = 16;
  private static final int SIZE_6 = 28;
  private static final int PORT_OFFSET = 2;
  private static final int ADDRESS_4_OFFSET = 4;
  private static final int ADDRESS_6_OFFSET = 8;
  private static final int LENGTH_OFFSET = 32;
  private static final ValueLayout.OfShort PORT = JAVA_SHORT.withOrder(ByteOrder.BIG_ENDIAN);
  private static final ValueLayout.OfInt BITS = JAVA_INT.withOrder(ByteOrder.BIG_ENDIAN);
  private static final ValueLayout.OfLong LONG_BITS =
      ValueLayout.JAVA_LONG.withOrder(ByteOrder.BIG_ENDIAN);

  private final MemorySegment memory = Arena.ofAuto().allocate(LENGTH_OFFSET + 4, 8);

  /** Creates memory for an address that a call returns. */
  public SocketAddress() {
    prepare();
  }

  public SocketAddress(InetAddress ip, int port) {
    byte[] bytes = ip.getAddress();
    boolean v6 = ip instanceof Inet6Address;
    memory.set(JAVA_SHORT, 0, (short) (v6 ? Libc.AF_INET6 : Libc.AF_INET));
    memory.set(PORT, PORT_OFFSET, (short) port);
    MemorySegment.copy(
        bytes,
        0,
        memory,
        ValueLayout.JAVA_BYTE,
        v6 ? ADDRESS_6_OFFSET : ADDRESS_4_OFFSET,
        bytes.length);
    memory.set(JAVA_INT, LENGTH_OFFSET, v6 ? SIZE_6 : SIZE_4);
  }

  /** Resets the length before a call returns an address; the previous call may have lowered it. */
  public void prepare() {
    memory.set(JAVA_INT, LENGTH_OFFSET, SIZE_6);
  }

  public long address() {
    return memory.address();
  }

  public long lengthAddress() {
    return memory.address() + LENGTH_OFFSET;
  }

  public int length() {
    return memory.get(JAVA_INT, LENGTH_OFFSET);
  }

  /** AF_INET or AF_INET6, as the socket sees it. */
  public int family() {
    return memory.get(JAVA_SHORT, 0);
  }

  public boolean isIpv4() {
    return family() == Libc.AF_INET
        || (high() == 0 && memory.get(BITS, ADDRESS_6_OFFSET + 8) == 0xffff);
  }

  /** The IPv4 address, first byte highest. */
  public int ipv4() {
    return memory.get(BITS, family() == Libc.AF_INET ? ADDRESS_4_OFFSET : ADDRESS_6_OFFSET + 12);
  }

  /** The first half of an IPv6 address; first byte highest. */
  public long high() {
    return memory.get(LONG_BITS, ADDRESS_6_OFFSET);
  }

  /** The second half of an IPv6 address. */
  public long low() {
    return memory.get(LONG_BITS, ADDRESS_6_OFFSET + 8);
  }

  /** The IP address: IPv4 also if an IPv6 socket reported it. */
  public InetAddress ip() {
    byte[] bytes = new byte[isIpv4() ? 4 : 16];
    int at =
        family() == Libc.AF_INET
            ? ADDRESS_4_OFFSET
            : isIpv4() ? ADDRESS_6_OFFSET + 12 : ADDRESS_6_OFFSET;
    MemorySegment.copy(memory, ValueLayout.JAVA_BYTE, at, bytes, 0, bytes.length);
    try {
      return InetAddress.getByAddress(bytes);
    } catch (UnknownHostException e) {
      throw new IllegalStateException("an IP address has 4 or 16 bytes", e);
    }
  }

  public int port() {
    return memory.get(PORT, PORT_OFFSET) & 0xffff;
  }
}
