package io.meshd.dataplane.lb;

import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.RefusedFlows;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Counts refused flows by sender, virtual IP and port, because the flow table has them briefly or
 * never. A new key replaces the oldest of a few entries. Loops neither wait nor allocate here, so a
 * refusal is not counted while another thread has the lock.
 */
final class RefusedFlowTable {
  private static final int SIZE = 512;
  private static final int PROBES = 4;
  private static final int PERIOD_SECONDS = 10;

  private final ReentrantLock lock = new ReentrantLock();
  private final Entry[] entries = new Entry[SIZE];

  private static final class Entry {
    /** Sender and virtual IP; 0 while unused. */
    long addresses;

    /** VNI, protocol and port. */
    long target;

    int seenSeconds = Integer.MIN_VALUE;
    int period;
    long current;
    long previous;

    void advance(int nowSeconds) {
      int now = nowSeconds / PERIOD_SECONDS;
      if (now > period) {
        previous = now == period + 1 ? current : 0;
        current = 0;
        period = now;
      }
    }

    RefusedFlows read(int nowSeconds) {
      advance(nowSeconds);
      return new RefusedFlows(
          (int) (target >>> 24),
          (int) (target >>> 16) & 0xff,
          new Ipv4Address((int) (addresses >>> 32)),
          new Ipv4Address((int) addresses),
          (int) target & 0xffff,
          nowSeconds - seenSeconds,
          (previous + current) / (PERIOD_SECONDS + nowSeconds % PERIOD_SECONDS + 0.5));
    }
  }

  RefusedFlowTable() {
    Arrays.setAll(entries, _ -> new Entry());
  }

  void add(BalancedFlow flow, int nowSeconds) {
    if (!lock.tryLock()) {
      return;
    }
    try {
      Entry entry =
          entry(
              ((long) flow.sender() << 32) | Integer.toUnsignedLong(flow.vip),
              ((long) flow.vni << 24) | ((long) flow.protocol << 16) | (flow.ports & 0xffff));
      entry.advance(nowSeconds);
      entry.seenSeconds = nowSeconds;
      entry.current++;
    } finally {
      lock.unlock();
    }
  }

  private Entry entry(long addresses, long target) {
    int first = (int) (((addresses * 31 + target) * 0x9e3779b97f4a7c15L) >>> 48);
    Entry oldest = entries[first % SIZE];
    for (int i = 0; i < PROBES; i++) {
      Entry entry = entries[(first + i) % SIZE];
      if (entry.addresses == addresses && entry.target == target) {
        return entry;
      }
      if (entry.seenSeconds < oldest.seenSeconds) {
        oldest = entry;
      }
    }
    oldest.addresses = addresses;
    oldest.target = target;
    oldest.current = 0;
    oldest.previous = 0;
    return oldest;
  }

  List<RefusedFlows> read(int nowSeconds) {
    lock.lock();
    try {
      return Arrays.stream(entries)
          .filter(entry -> entry.addresses != 0)
          .map(entry -> entry.read(nowSeconds))
          .toList();
    } finally {
      lock.unlock();
    }
  }
}
