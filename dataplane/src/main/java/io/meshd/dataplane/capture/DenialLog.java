package io.meshd.dataplane.capture;

import io.meshd.dataplane.wire.EthernetHeader;
import io.meshd.dataplane.wire.FrameView;
import java.lang.invoke.VarHandle;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The last frame that a policy refused, and their number, for each sender and destination port. So
 * a client that keeps trying displaces no other. The {@link #KEPT} newest are kept.
 */
final class DenialLog {
  static final int KEPT = 64;
  private static final long HASH_FACTOR = 0x9e37_79b9_7f4a_7c15L;

  private final long[] keys = new long[KEPT];
  private final long[] counts = new long[KEPT];
  private final long[] lastUses = new long[KEPT];
  private long uses;

  /** Allocated with the first frame. */
  private volatile @Nullable FrameRecords records;

  void add(int reason, FrameView frame, int vni, int slot, int vtep, int policyGroup) {
    FrameRecords target = records;
    if (target == null) {
      target = new FrameRecords(KEPT);
      records = target;
    }
    int record = find(key(reason, frame, policyGroup));
    lastUses[record] = ++uses;
    int version = target.version(record);
    target.version(record, version + 1);
    VarHandle.storeStoreFence();
    target.from(record, System.nanoTime(), vni, slot, vtep);
    target.to(record, reason, ++counts[record], FrameRecord.NOWHERE, 0, 0);
    target.policyGroup(record, policyGroup);
    target.before(record, frame);
    target.version(record, version + 2);
  }

  private static long key(int reason, FrameView frame, int policyGroup) {
    long key = EthernetHeader.source(frame.memory(), frame.at());
    key = key * HASH_FACTOR + EthernetHeader.destination(frame.memory(), frame.at());
    key = key * HASH_FACTOR + (frame.isIpv6() ? 1 : 0);
    key = key * HASH_FACTOR + frame.protocol();
    key = key * HASH_FACTOR + (frame.hasPorts() ? frame.ports() & 0xffff : 0);
    return (key * HASH_FACTOR + policyGroup) * HASH_FACTOR + reason;
  }

  /** The key's record, which replaces the oldest if it is new. */
  private int find(long key) {
    int oldest = 0;
    for (int i = 0; i < KEPT; i++) {
      if (keys[i] == key) {
        return i;
      }
      if (lastUses[i] < lastUses[oldest]) {
        oldest = i;
      }
    }
    keys[oldest] = key;
    counts[oldest] = 0;
    return oldest;
  }

  /** All records, unordered; on any thread. */
  List<FrameRecord> read() {
    FrameRecords from = records;
    return from == null ? List.of() : from.readAll();
  }
}
