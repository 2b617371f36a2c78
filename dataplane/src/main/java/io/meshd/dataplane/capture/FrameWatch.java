package io.meshd.dataplane.capture;

import io.meshd.dataplane.FrameFilter;
import io.meshd.dataplane.wire.EthernetHeader;
import io.meshd.dataplane.wire.FrameView;
import io.meshd.dataplane.wire.Ipv4Header;
import io.meshd.dataplane.wire.Ipv6Header;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Records the frames of one loop that match a {@link FrameFilter}, in a queue that the loop writes
 * and one other thread reads. Frames that find the queue full are only counted.
 */
public final class FrameWatch {
  private static final int CAPACITY = 256;

  private final int[] ones;
  private final int[] others;
  private final int protocol;
  private final int port;
  private final FrameRecords records = new FrameRecords(CAPACITY);
  private volatile int written;
  private volatile int read;

  // Used by the loop only.
  private long seen;
  private boolean pending;

  public FrameWatch(FrameFilter filter) {
    ones = filter.ones().stream().mapToInt(address -> address.bits()).sorted().toArray();
    others = filter.others().stream().mapToInt(address -> address.bits()).sorted().toArray();
    protocol = filter.protocol();
    port = filter.port();
  }

  /** A frame arrives; on the loop's thread. */
  void begin(FrameView frame, int vni, int slot, int vtep) {
    pending = matches(frame);
    if (!pending) {
      return;
    }
    seen++;
    if (written - read == CAPACITY) {
      pending = false;
      return;
    }
    int record = written & CAPACITY - 1;
    records.from(record, System.nanoTime(), vni, slot, vtep);
    records.before(record, frame);
  }

  /** The last frame, or {@code frame} in its place, is forwarded; on the loop's thread. */
  void forwarded(FrameView frame, int toSlot, int toVtep, int newSource) {
    if (pending) {
      records.after(written & CAPACITY - 1, frame);
      finish(FrameRecord.FORWARDED, toSlot, toVtep, newSource);
    }
  }

  /** The frame is dropped, possibly after {@link #forwarded}; on the loop's thread. */
  void dropped(FrameView frame, int reason, int vni, int slot, int vtep, int policyGroup) {
    if (!pending && matches(frame) && written - read < CAPACITY) {
      int record = written & CAPACITY - 1;
      records.from(record, System.nanoTime(), vni, slot, vtep);
      records.before(record, frame);
      pending = true;
    }
    if (pending) {
      records.clearAfter(written & CAPACITY - 1);
      records.policyGroup(written & CAPACITY - 1, policyGroup);
      finish(reason, FrameRecord.NOWHERE, 0, 0);
    }
  }

  @SuppressWarnings("NonAtomicVolatileUpdate") // only the loop writes it
  private void finish(int reason, int toSlot, int toVtep, int newSource) {
    pending = false;
    records.to(written & CAPACITY - 1, reason, seen, toSlot, toVtep, newSource);
    written++;
  }

  private boolean matches(FrameView frame) {
    if (frame.isArp() || (protocol != 0 && !isProtocol(frame))) {
      return false;
    }
    int source = source(frame);
    int destination = destination(frame);
    int ports = port != 0 && frame.hasPorts() ? frame.ports() : 0;
    return (has(ones, source)
            && has(others, destination)
            && (ports == 0 || (ports & 0xffff) == port))
        || (has(others, source) && has(ones, destination) && (ports == 0 || ports >>> 16 == port));
  }

  /** ICMP matches every protocol, since it carries their errors. */
  private boolean isProtocol(FrameView frame) {
    return frame.protocol() == protocol
        || frame.protocol()
            == (frame.isIpv6() ? Ipv6Header.PROTOCOL_ICMPV6 : Ipv4Header.PROTOCOL_ICMP);
  }

  private static boolean has(int[] addresses, int address) {
    return Arrays.binarySearch(addresses, address) >= 0;
  }

  /** The source's IPv4 address. An IPv6 endpoint's is in the low bits of its MAC. */
  private static int source(FrameView frame) {
    return frame.isIpv6()
        ? (int) EthernetHeader.source(frame.memory(), frame.at())
        : Ipv4Header.source(frame.memory(), frame.network());
  }

  private static int destination(FrameView frame) {
    return frame.isIpv6()
        ? (int) EthernetHeader.destination(frame.memory(), frame.at())
        : Ipv4Header.destination(frame.memory(), frame.network());
  }

  /** Removes and returns all recorded frames; on one thread at a time, never the loop's. */
  @SuppressWarnings("NonAtomicVolatileUpdate") // only the reader writes it
  public List<FrameRecord> poll() {
    List<FrameRecord> found = new ArrayList<>();
    for (int end = written; read != end; read++) {
      found.add(records.read(read & CAPACITY - 1));
    }
    return found;
  }
}
