package io.meshd.dataplane.sys.netlink;

import io.meshd.dataplane.sys.Libc;
import io.meshd.ipam.Ipv4;
import io.meshd.ipam.Ipv6;
import java.nio.ByteBuffer;

/**
 * An IPv4 or IPv6 address with a prefix length, converted between text and the kernel's messages.
 * Host bits are kept: the address can be an interface's.
 *
 * @param address 10.1.2.3 or fd00:9::1, in canonical form
 */
public record IpPrefix(String address, int length) {
  private static final int BITS = 32;
  private static final int BITS_IPV6 = 128;

  /** Parses a prefix; 10.1.2.3 without a length is 10.1.2.3/32. */
  public static IpPrefix parse(String text) {
    int slash = text.indexOf('/');
    String address = slash < 0 ? text : text.substring(0, slash);
    boolean ipv6 = address.indexOf(':') >= 0;
    return new IpPrefix(
        ipv6 ? Ipv6.parse(address).toString() : Ipv4.format(Ipv4.parse(address)),
        slash >= 0 ? Integer.parseInt(text.substring(slash + 1)) : ipv6 ? BITS_IPV6 : BITS);
  }

  /**
   * Reads a prefix from the kernel's response.
   *
   * @param address empty for 0.0.0.0 or ::, which the kernel leaves out
   */
  static IpPrefix read(int family, byte[] address, int length) {
    if (family == Libc.AF_INET6) {
      ByteBuffer bytes = ByteBuffer.wrap(address.length == 0 ? new byte[16] : address);
      return new IpPrefix(new Ipv6(bytes.getLong(), bytes.getLong()).toString(), length);
    }
    int bits = address.length == 0 ? 0 : ByteBuffer.wrap(address).getInt();
    return new IpPrefix(Ipv4.format(bits), length);
  }

  /** Whether it is a /32 or /128. */
  public boolean isSingle() {
    return length == (ipv6() ? BITS_IPV6 : BITS);
  }

  public boolean ipv6() {
    return address.indexOf(':') >= 0;
  }

  byte family() {
    return (byte) (ipv6() ? Libc.AF_INET6 : Libc.AF_INET);
  }

  /** The address in network byte order. */
  byte[] bytes() {
    if (ipv6()) {
      Ipv6 all = Ipv6.parse(address);
      return ByteBuffer.allocate(16).putLong(all.high()).putLong(all.low()).array();
    }
    return ByteBuffer.allocate(4).putInt(Ipv4.parse(address)).array();
  }

  /** Leaves out the length of a single address. */
  @Override
  public String toString() {
    return isSingle() ? address : address + "/" + length;
  }
}
