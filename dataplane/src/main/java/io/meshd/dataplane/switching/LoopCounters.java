package io.meshd.dataplane.switching;

import io.meshd.dataplane.capture.FrameLog;
import java.util.Map;

/** Counters of one loop, written without fences by its thread; others may read them late. */
@SuppressWarnings("EnumOrdinal") // an index into an array of this process, never stored
public final class LoopCounters {
  private static final DropReason[] REASONS = DropReason.values();
  private static final TrafficCounter[] TRAFFIC = TrafficCounter.values();

  /** The reason in {@link #frames} of a frame that passed only because of audit mode. */
  public static final int AUDITED = REASONS.length;

  private final long[] drops = new long[REASONS.length];
  private final long[] traffic = new long[TRAFFIC.length];
  private final FrameLog frames = new FrameLog(REASONS.length);
  private final ConcurrencyCounter concurrency = new ConcurrencyCounter();

  /** Counts and records the current frame as dropped. */
  public void drop(DropReason reason) {
    int index = reason.ordinal();
    frames.dropped(index, ++drops[index]);
  }

  /** Counts and records the current frame as dropped by a policy. */
  void deny(int policyGroup) {
    int index = DropReason.POLICY_DENIED.ordinal();
    drops[index]++;
    frames.denied(index, policyGroup);
  }

  /** Records the current frame as one that a policy would drop. */
  void audit(int policyGroup) {
    frames.audited(AUDITED, policyGroup);
  }

  /** Counts and records a datagram from a VTEP that was dropped before its frame was read. */
  public void dropFrom(int vtep, int vni, DropReason reason) {
    int index = reason.ordinal();
    frames.droppedFrom(vtep, vni, index, ++drops[index]);
  }

  /** Counts and records datagrams that the kernel dropped before the loop could read them. */
  public void dropUnread(DropReason reason, int datagrams) {
    int index = reason.ordinal();
    drops[index] += datagrams;
    frames.droppedFrom(0, 0, index, drops[index]);
  }

  /** Counts and records datagrams to a VTEP that were dropped after their frames. */
  public void dropTo(int vtep, DropReason reason, int datagrams) {
    int index = reason.ordinal();
    drops[index] += datagrams;
    frames.droppedTo(vtep, index, drops[index]);
  }

  /** Records of single frames. */
  public FrameLog frames() {
    return frames;
  }

  public void count(TrafficCounter counter, long amount) {
    traffic[counter.ordinal()] += amount;
  }

  public ConcurrencyCounter concurrency() {
    return concurrency;
  }

  public long counted(TrafficCounter counter) {
    return traffic[counter.ordinal()];
  }

  public long dropped(DropReason reason) {
    return drops[reason.ordinal()];
  }

  /** The drop reason with this number in {@link #frames}. */
  public static DropReason reason(int number) {
    return REASONS[number];
  }

  /** Adds every counter under its public name, zeros included. */
  public void addTo(Map<String, Long> totals) {
    for (TrafficCounter counter : TRAFFIC) {
      totals.merge(counter.label(), traffic[counter.ordinal()], Long::sum);
    }
    for (DropReason reason : REASONS) {
      totals.merge("dropped." + reason.label(), drops[reason.ordinal()], Long::sum);
    }
  }
}
