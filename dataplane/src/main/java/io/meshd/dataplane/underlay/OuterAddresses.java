package io.meshd.dataplane.underlay;

import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.Ipv6Address;
import io.meshd.dataplane.sys.socket.MessageHeaders;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;

/**
 * Maps the keys of VTEPs in the tables ({@link IpAddress#vtepKey}) to underlay addresses and back.
 * Over IPv4 both are the same. Over IPv6 this is a table of all VTEPs that were ever in the tables,
 * so that frames still reach a VTEP that has just left. Whether a sender is trusted is not decided
 * here.
 *
 * <p>Used by all loops.
 */
final class OuterAddresses {
  /** The key of no VTEP. */
  private static final int UNKNOWN = 0;

  private final boolean ipv6;
  private volatile Table known = Table.EMPTY;

  /** An immutable table, sorted by key. */
  @SuppressWarnings("ArrayRecordComponent") // never compared or changed
  private record Table(int[] keys, long[] high, long[] low) {
    static final Table EMPTY = new Table(new int[0], new long[0], new long[0]);

    int find(int key) {
      int from = 0;
      int to = keys.length - 1;
      while (from <= to) {
        int middle = (from + to) >>> 1;
        if (keys[middle] == key) {
          return middle;
        }
        if (keys[middle] < key) {
          from = middle + 1;
        } else {
          to = middle - 1;
        }
      }
      return -1;
    }
  }

  OuterAddresses(boolean ipv6) {
    this.ipv6 = ipv6;
  }

  boolean ipv6() {
    return ipv6;
  }

  /** Adds VTEPs; to be called before a loop uses tables with them, by one thread at a time. */
  void add(Collection<IpAddress> vteps) {
    if (!ipv6) {
      return;
    }
    Table old = known;
    Map<Integer, Ipv6Address> all = new TreeMap<>();
    for (int i = 0; i < old.keys.length; i++) {
      all.put(old.keys[i], new Ipv6Address(old.high[i], old.low[i]));
    }
    for (IpAddress vtep : vteps) {
      if (vtep instanceof Ipv6Address address) {
        all.put(address.vtepKey(), address);
      }
    }
    known =
        new Table(
            all.keySet().stream().mapToInt(Integer::intValue).toArray(),
            all.values().stream().mapToLong(Ipv6Address::high).toArray(),
            all.values().stream().mapToLong(Ipv6Address::low).toArray());
  }

  /** Sets the destination of a message to a VTEP of the tables. */
  void destination(MessageHeaders messages, int index, int vtep, int port) {
    if (!ipv6) {
      messages.destination(index, vtep, port);
      return;
    }
    Table table = known;
    int i = table.find(vtep);
    if (i < 0) {
      throw new IllegalStateException("not a known VTEP: " + vtep);
    }
    messages.destination(index, table.high[i], table.low[i], port);
  }

  /** The sender's key as a VTEP; a key that is in no table if the sender is unknown. */
  int source(MessageHeaders messages, int index) {
    return ipv6
        ? key(messages.sourceHigh(index), messages.sourceLow(index))
        : messages.source(index);
  }

  /** The sender's address, also if it is unknown. */
  IpAddress sourceAddress(MessageHeaders messages, int index) {
    return ipv6
        ? new Ipv6Address(messages.sourceHigh(index), messages.sourceLow(index))
        : new Ipv4Address(messages.source(index));
  }

  /** The key that {@link #source} returns for a message from this address. */
  int key(IpAddress sender) {
    return sender instanceof Ipv6Address address
        ? key(address.high(), address.low())
        : sender.vtepKey();
  }

  /** The key of an IPv6 address, or {@link #UNKNOWN}. All 128 bits are compared. */
  int key(long high, long low) {
    int key = Ipv6Address.vtepKey(high, low);
    Table table = known;
    int i = table.find(key);
    return i >= 0 && table.high[i] == high && table.low[i] == low ? key : UNKNOWN;
  }
}
