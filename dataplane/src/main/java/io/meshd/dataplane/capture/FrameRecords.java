package io.meshd.dataplane.capture;

import io.meshd.dataplane.wire.FrameView;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.VarHandle;
import java.util.ArrayList;
import java.util.List;

/**
 * Memory for {@link FrameRecord}s, so that a loop need not allocate. A record:
 *
 * <pre>
 *   0 version      4 reason       8 count       16 time, ns     24 VNI         28 slot
 *  32 VTEP        36 to slot     40 to VTEP     44 length       48 before, bytes  52 after, bytes
 *  56 new source  60 policy group
 *  64 headers on arrival        160 headers on departure
 * </pre>
 */
final class FrameRecords {
  /** Bytes kept of each frame: room for Ethernet, IPv6 with an extension header, and TCP. */
  static final int HEADERS = 96;

  private static final int READ_ATTEMPTS = 1000;
  private static final int RECORD = 256;
  private static final long VERSION = 0;
  private static final long REASON = 4;
  private static final long COUNT = 8;
  private static final long NANOS = 16;
  private static final long VNI = 24;
  private static final long SLOT = 28;
  private static final long VTEP = 32;
  private static final long TO_SLOT = 36;
  private static final long TO_VTEP = 40;
  private static final long LENGTH = 44;
  private static final long BEFORE_LENGTH = 48;
  private static final long AFTER_LENGTH = 52;
  private static final long NEW_SOURCE = 56;
  private static final long POLICY_GROUP = 60;
  private static final long BEFORE = 64;
  private static final long AFTER = 160;

  private static final ValueLayout.OfInt INT = ValueLayout.JAVA_INT;
  private static final ValueLayout.OfLong LONG = ValueLayout.JAVA_LONG;

  private final MemorySegment m;

  FrameRecords(int records) {
    m = Arena.ofAuto().allocate((long) records * RECORD, 64);
  }

  /** The record's version, odd during a write. A reader discards a record whose version changed. */
  int version(int record) {
    return (int) INT.varHandle().getAcquire(m, at(record) + VERSION);
  }

  void version(int record, int version) {
    INT.varHandle().setRelease(m, at(record) + VERSION, version);
  }

  long nanos(int record) {
    return m.get(LONG, at(record) + NANOS);
  }

  void from(int record, long nanos, int vni, int slot, int vtep) {
    long at = at(record);
    m.set(LONG, at + NANOS, nanos);
    m.set(INT, at + VNI, vni);
    m.set(INT, at + SLOT, slot);
    m.set(INT, at + VTEP, vtep);
  }

  void to(int record, int reason, long count, int slot, int vtep, int newSource) {
    long at = at(record);
    m.set(INT, at + REASON, reason);
    m.set(LONG, at + COUNT, count);
    m.set(INT, at + TO_SLOT, slot);
    m.set(INT, at + TO_VTEP, vtep);
    m.set(INT, at + NEW_SOURCE, newSource);
  }

  void policyGroup(int record, int id) {
    m.set(INT, at(record) + POLICY_GROUP, id);
  }

  void before(int record, FrameView frame) {
    m.set(INT, at(record) + LENGTH, frame.length());
    m.set(INT, at(record) + BEFORE_LENGTH, copy(frame, at(record) + BEFORE));
  }

  void after(int record, FrameView frame) {
    m.set(INT, at(record) + AFTER_LENGTH, copy(frame, at(record) + AFTER));
  }

  void clearBefore(int record) {
    m.set(INT, at(record) + LENGTH, 0);
    m.set(INT, at(record) + BEFORE_LENGTH, 0);
  }

  void clearAfter(int record) {
    m.set(INT, at(record) + AFTER_LENGTH, 0);
  }

  private int copy(FrameView frame, long to) {
    int length = Math.min(frame.length(), HEADERS);
    MemorySegment.copy(frame.memory(), frame.at(), m, to, length);
    return length;
  }

  /** The records that have been written, without those that change at every attempt to read. */
  List<FrameRecord> readAll() {
    List<FrameRecord> found = new ArrayList<>();
    for (int i = 0; at(i) < m.byteSize(); i++) {
      for (int attempt = 0; attempt < READ_ATTEMPTS && version(i) != 0; attempt++) {
        int version = version(i);
        FrameRecord record = read(i);
        VarHandle.acquireFence();
        if ((version & 1) == 0 && version(i) == version) {
          found.add(record);
          break;
        }
      }
    }
    return found;
  }

  FrameRecord read(int record) {
    long at = at(record);
    return new FrameRecord(
        m.get(LONG, at + COUNT),
        m.get(LONG, at + NANOS),
        m.get(INT, at + REASON),
        m.get(INT, at + VNI),
        m.get(INT, at + SLOT),
        m.get(INT, at + VTEP),
        m.get(INT, at + TO_SLOT),
        m.get(INT, at + TO_VTEP),
        m.get(INT, at + NEW_SOURCE),
        m.get(INT, at + POLICY_GROUP),
        m.get(INT, at + LENGTH),
        bytes(at + BEFORE, m.get(INT, at + BEFORE_LENGTH)),
        bytes(at + AFTER, m.get(INT, at + AFTER_LENGTH)));
  }

  private MemorySegment bytes(long at, int length) {
    long clamped = Math.clamp(length, 0, HEADERS); // the record may be half written
    return MemorySegment.ofArray(m.asSlice(at, clamped).toArray(ValueLayout.JAVA_BYTE));
  }

  private static long at(int record) {
    return (long) record * RECORD;
  }
}
