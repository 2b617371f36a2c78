package io.meshd.ipam;

import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * The addresses of one network. A change of the state builds a pool from the addresses in use and
 * keeps only {@link #next} of it. The network and broadcast addresses are never allocated.
 */
public final class AddressPool {
  /** Longest prefix that leaves two addresses between network and broadcast address. */
  public static final int MAX_PREFIX = 30;

  /** Shortest prefix; a network of more than 2^24 addresses is a mistake. */
  public static final int MIN_PREFIX = 8;

  private final Cidr subnet;
  private final SerialAllocator offsets;

  /**
   * @param range part of the subnet to allocate from, or null for all of it
   * @param next offset in the subnet where the search starts, from the last {@link #next}
   * @throws IllegalArgumentException when the subnet has an unusable size or the range is outside
   */
  public AddressPool(Cidr subnet, @Nullable Cidr range, long next) {
    if (subnet.prefix() < MIN_PREFIX || subnet.prefix() > MAX_PREFIX) {
      throw new IllegalArgumentException(
          "subnet is too large or too small for a network: " + subnet);
    }
    Cidr from = range == null ? subnet : range;
    if (!subnet.contains(from)) {
      throw new IllegalArgumentException(subnet + " does not contain " + from);
    }
    this.subnet = subnet;
    long first = Math.max(1, subnet.offset(from.network()));
    long last = Math.min(subnet.size() - 2, subnet.offset(from.network()) + from.size() - 1);
    this.offsets = new SerialAllocator((int) first, (int) last, (int) next);
  }

  /**
   * Reserves an address, inside or outside the range.
   *
   * @return false when it is in use, or is the network or broadcast address
   * @throws IllegalArgumentException when it is not in the subnet
   */
  public boolean reserve(int address) {
    if (!subnet.contains(address)) {
      throw new IllegalArgumentException(subnet + " does not contain " + Ipv4.format(address));
    }
    long offset = subnet.offset(address);
    return offsets.reserve((int) offset) && offset != 0 && offset != subnet.size() - 1;
  }

  /** Allocates the next free address; empty when there is none. */
  public OptionalInt allocate() {
    OptionalInt offset = offsets.allocate();
    return offset.isPresent() ? OptionalInt.of(subnet.at(offset.getAsInt())) : offset;
  }

  /** Offset in the subnet where the next search starts. */
  public long next() {
    return offsets.next();
  }
}
