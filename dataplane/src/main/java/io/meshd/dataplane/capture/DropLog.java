package io.meshd.dataplane.capture;

import io.meshd.dataplane.wire.FrameView;
import java.lang.invoke.VarHandle;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The last {@link #KEPT} frames that a loop dropped, for each reason, so that a flood of one reason
 * displaces no other. A record is kept for a second at least; further frames are only counted.
 */
final class DropLog {
  static final int KEPT = 16;
  private static final long MIN_AGE_NANOS = 1_000_000_000L;

  private final int reasons;
  private final int[] next;
  private final long[] reported;

  /** Allocated with the first drop, since the switch of a packet trace mostly drops nothing. */
  private volatile @Nullable FrameRecords records;

  DropLog(int reasons) {
    this.reasons = reasons;
    next = new int[reasons];
    reported = new long[reasons];
  }

  /**
   * @param count frames dropped for this reason so far
   * @param frame null if a datagram without a readable frame was dropped
   */
  void add(
      int reason, long count, @Nullable FrameView frame, int vni, int slot, int vtep, int toVtep) {
    FrameRecords target = records;
    if (target == null) {
      target = new FrameRecords(reasons * KEPT);
      records = target;
    }
    int record = reason * KEPT + next[reason];
    long now = System.nanoTime();
    int version = target.version(record);
    if (version != 0 && now - target.nanos(record) < MIN_AGE_NANOS) {
      return;
    }
    next[reason] = (next[reason] + 1) % KEPT;
    target.version(record, version + 1);
    VarHandle.storeStoreFence();
    target.from(record, now, vni, slot, vtep);
    target.to(record, reason, count - reported[reason], FrameRecord.NOWHERE, toVtep, 0);
    reported[reason] = count;
    if (frame == null) {
      target.clearBefore(record);
    } else {
      target.before(record, frame);
    }
    target.clearAfter(record);
    target.version(record, version + 2);
  }

  /** All records, unordered; on any thread. */
  List<FrameRecord> read() {
    FrameRecords from = records;
    return from == null ? List.of() : from.readAll();
  }
}
