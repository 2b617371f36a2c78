package io.meshd.ipam;

import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * A set of IPv4 and IPv6 addresses, given as CIDR blocks. A lookup is a binary search. Immutable.
 *
 * <p>An IPv4-mapped address (::ffff:192.0.2.1, RFC 4291 section 2.5.5.2) is its IPv4 address, in an
 * entry and in a lookup. Wider IPv6 blocks, such as ::/0, contain no IPv4 address.
 */
public final class AddressSet {
  private static final Cidr6 MAPPED = new Cidr6(new Ipv6(0, 0xffffL << 32), 96);
  private static final Comparator<Cidr6> BY_START =
      Comparator.comparingLong((Cidr6 block) -> block.network().high() + Long.MIN_VALUE)
          .thenComparingLong(block -> block.network().low() + Long.MIN_VALUE);

  // Sorted and disjoint; IPv4 blocks are mapped.
  private final List<Cidr6> ipv4;
  private final List<Cidr6> ipv6;

  private AddressSet(List<Cidr6> ipv4, List<Cidr6> ipv6) {
    this.ipv4 = disjoint(ipv4);
    this.ipv6 = disjoint(ipv6);
  }

  /**
   * Parses CIDR blocks and single addresses. Host bits are cleared.
   *
   * @throws IllegalArgumentException with the first entry that is neither
   */
  public static AddressSet parse(Collection<String> entries) {
    List<Cidr6> ipv4 = new ArrayList<>();
    List<Cidr6> ipv6 = new ArrayList<>();
    for (String entry : entries) {
      Cidr6 block = block(entry);
      (MAPPED.contains(block) ? ipv4 : ipv6).add(block);
    }
    return new AddressSet(ipv4, ipv6);
  }

  private static Cidr6 block(String entry) {
    int slash = entry.indexOf('/');
    String text = slash < 0 ? entry : entry.substring(0, slash);
    String length = entry.substring(slash + 1);
    boolean ipv6 = text.contains(":");
    try {
      if (text.matches("[0-9a-fA-F:.]+") && (slash < 0 || length.matches("[0-9]{1,3}"))) {
        return new Cidr6(
            ipv6 ? bits(InetAddress.ofLiteral(text)) : mapped(Ipv4.parse(text)),
            slash < 0 ? 128 : Integer.parseInt(length) + (ipv6 ? 0 : MAPPED.prefix()));
      }
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(invalid(entry), e);
    }
    throw new IllegalArgumentException(invalid(entry));
  }

  private static String invalid(String entry) {
    return "\"" + entry + "\" is not an IP address or a CIDR block";
  }

  private static Ipv6 mapped(int ipv4) {
    return MAPPED.at(Integer.toUnsignedLong(ipv4));
  }

  private static Ipv6 bits(InetAddress address) {
    ByteBuffer bytes = ByteBuffer.wrap(address.getAddress());
    return bytes.capacity() == Integer.BYTES
        ? mapped(bytes.getInt())
        : new Ipv6(bytes.getLong(), bytes.getLong());
  }

  /** Two blocks are disjoint or one contains the other, so it is enough to drop the inner ones. */
  private static List<Cidr6> disjoint(List<Cidr6> blocks) {
    blocks.sort(BY_START.thenComparingInt(Cidr6::prefix));
    List<Cidr6> outer = new ArrayList<>();
    for (Cidr6 block : blocks) {
      if (outer.isEmpty() || !outer.getLast().contains(block)) {
        outer.add(block);
      }
    }
    return List.copyOf(outer);
  }

  public boolean contains(InetAddress address) {
    Cidr6 single = new Cidr6(bits(address), 128);
    List<Cidr6> blocks = MAPPED.contains(single) ? ipv4 : ipv6;
    int found = Collections.binarySearch(blocks, single, BY_START);
    int before = -found - 2;
    return found >= 0 || (before >= 0 && blocks.get(before).contains(single));
  }

  /** The IPv4 blocks, sorted and disjoint. */
  public List<Cidr> ipv4() {
    return ipv4.stream()
        .map(block -> new Cidr((int) block.network().low(), block.prefix() - MAPPED.prefix()))
        .toList();
  }

  /** The IPv6 blocks, sorted and disjoint. */
  public List<Cidr6> ipv6() {
    return ipv6;
  }
}
