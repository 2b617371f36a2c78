package io.meshd.dataplane.capture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.meshd.dataplane.FrameFilter;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.wire.FrameView;
import io.meshd.dataplane.wire.TestFrames;
import java.lang.foreign.MemorySegment;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class FrameLogTest {
  private static final long MAC_A = 0x02420a000103L;
  private static final long MAC_B = 0x02420a000104L;
  private static final int A = 0x0a000103;
  private static final int B = 0x0a000104;
  private static final int FLOOD = 0;
  private static final int RARE = 1;

  private final FrameLog log = new FrameLog(2);
  private final FrameView frame = new FrameView();

  private void begin(int source, int destination) {
    byte[] bytes = TestFrames.udp(MAC_A, MAC_B, source, destination, 10);
    assertEquals(FrameView.Verdict.OK, frame.parse(MemorySegment.ofArray(bytes), 0, bytes.length));
    log.begin(frame, true, 4097, 3, 0);
  }

  private List<FrameRecord> drops(int reason) {
    return log.drops().stream().filter(one -> one.reason() == reason).toList();
  }

  @Test
  void floodOfOneReasonKeepsRecordsOfOthers() {
    begin(A, B);
    log.dropped(RARE, 1);
    for (int i = 1; i <= 100_000; i++) {
      log.dropped(FLOOD, i);
    }
    assertEquals(1, drops(RARE).size());
    assertTrue(drops(FLOOD).size() <= DropLog.KEPT, drops(FLOOD).toString());
    FrameRecord rare = drops(RARE).getFirst();
    assertEquals(4097, rare.vni());
    assertEquals(3, rare.slot());
    assertEquals(frame.length(), rare.before().byteSize());
  }

  @Test
  void deniedClientThatKeepsTryingHasOneRecordAndDisplacesNoOther() {
    for (int i = 0; i <= 1000; i++) {
      byte[] bytes = TestFrames.udp(i == 0 ? MAC_A : MAC_A + 2, MAC_B, A, B, 10);
      bytes[35] = (byte) i; // the source port
      assertEquals(
          FrameView.Verdict.OK, frame.parse(MemorySegment.ofArray(bytes), 0, bytes.length));
      log.begin(frame, true, 4097, 3, 0);
      log.denied(FLOOD, 1);
    }
    assertEquals(List.of(1L, 1000L), drops(FLOOD).stream().map(FrameRecord::count).toList());
  }

  @Test
  void watchRecordsOnlyItsPairInBothDirections() {
    FrameWatch watch = watch();
    log.add(watch);
    for (int[] pair : new int[][] {{A, B}, {B, A}, {A, 0x0a000105}, {0x0a000105, B}}) {
      begin(pair[0], pair[1]);
      log.forwarded(frame, 7, 0, 0);
    }
    begin(A, B);
    log.dropped(RARE, 1);
    List<FrameRecord> seen = watch.poll();
    assertEquals(
        List.of(FrameRecord.FORWARDED, FrameRecord.FORWARDED, RARE),
        seen.stream().map(FrameRecord::reason).toList());
    assertEquals(7, seen.getFirst().toSlot());
    log.remove(watch);
    begin(A, B);
    log.forwarded(frame, 7, 0, 0);
    assertEquals(List.of(), watch.poll());
  }

  private static FrameWatch watch() {
    return new FrameWatch(
        new FrameFilter(Set.of(new Ipv4Address(A)), Set.of(new Ipv4Address(B)), 0, 0));
  }

  /** Nobody reads the watch, so its queue is full and further frames are only counted. */
  @Test
  @Tag("slow") // needs the optimizing compiler
  void recordingAllocatesNothing() {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    log.add(watch());
    begin(A, B);
    long bytes = Long.MAX_VALUE;
    // Warm up: interpreted code allocates, and a busy machine compiles late.
    long end = System.nanoTime() + Duration.ofMinutes(3).toNanos();
    while (bytes > 10_000 && System.nanoTime() < end) {
      long before = threads.getCurrentThreadAllocatedBytes();
      for (int i = 0; i < 100_000; i++) {
        log.begin(frame, true, 4097, 3, 0);
        log.forwarded(frame, 7, 0, 0);
        log.dropped(FLOOD, i);
      }
      bytes = threads.getCurrentThreadAllocatedBytes() - before;
    }
    assertTrue(bytes <= 10_000, bytes + " bytes for 100,000 frames");
  }
}
