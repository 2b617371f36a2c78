package io.meshd.dataplane;

import io.meshd.ipam.Ipv4;
import java.nio.ByteBuffer;

/** An IPv4 address in an int, first byte highest. */
public record Ipv4Address(int bits) implements IpAddress {

  /** Parses dotted decimal, 10.0.1.3. */
  public static Ipv4Address parse(String text) {
    return new Ipv4Address(Ipv4.parse(text));
  }

  @Override
  public byte[] bytes() {
    return ByteBuffer.allocate(Integer.BYTES).putInt(bits).array();
  }

  @Override
  public int vtepKey() {
    return bits;
  }

  @Override
  public String toString() {
    return Ipv4.format(bits);
  }
}
