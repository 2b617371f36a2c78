package io.meshd.dataplane;

import io.meshd.ipam.Ipv6;
import java.nio.ByteBuffer;

/** An IPv6 address in two longs, first byte highest. */
public record Ipv6Address(long high, long low) implements IpAddress {
  /** Parses any form of RFC 4291 section 2.2 without a zone; names are not looked up. */
  public static Ipv6Address parse(String text) {
    Ipv6 address = Ipv6.parse(text);
    return new Ipv6Address(address.high(), address.low());
  }

  @Override
  public byte[] bytes() {
    return ByteBuffer.allocate(2 * Long.BYTES).putLong(high).putLong(low).array();
  }

  @Override
  public int vtepKey() {
    return vtepKey(high, low);
  }

  /**
   * {@link #vtepKey()} without an object. The last 32 bits enter unmixed, since the addresses of
   * nodes on one link mostly differ only there.
   */
  public static int vtepKey(long high, long low) {
    long mixed = (high ^ Long.rotateLeft(low >>> 32, 32)) * 0x9E3779B97F4A7C15L;
    int key = (int) low ^ (int) (mixed >>> 32);
    return key == 0 ? 1 : key;
  }

  /** The canonical form of RFC 5952 section 4: lower case, the longest run of zeros left out. */
  @Override
  public String toString() {
    return new Ipv6(high, low).toString();
  }
}
