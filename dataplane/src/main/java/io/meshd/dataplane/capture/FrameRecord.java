package io.meshd.dataplane.capture;

import java.lang.foreign.MemorySegment;

/**
 * One recorded frame: where it came from, where it went, and its first bytes.
 *
 * @param count for a dropped frame: frames with its reason since the previous record, this one
 *     included; for a policy's drop: all frames of its sender to its port; for a watched frame:
 *     frames that the watch has matched
 * @param nanos time by {@link System#nanoTime}
 * @param reason number of the drop reason, or {@link #FORWARDED}
 * @param slot slot of the TAP that it came from, or {@link #NOWHERE}
 * @param vtep key of the VTEP that it came from; 0 for none
 * @param toSlot slot of the first TAP that it goes to, or {@link #NOWHERE}
 * @param toVtep key of the first VTEP that it goes to; 0 for none
 * @param newSource IPv4 address that replaces the source in {@code after}; 0 if it stays
 * @param policyGroup number of the protected group, if a policy is the reason
 * @param length of the frame in bytes
 * @param before first bytes on arrival; empty if there was no readable frame
 * @param after first bytes on departure; empty if it was dropped
 */
public record FrameRecord(
    long count,
    long nanos,
    int reason,
    int vni,
    int slot,
    int vtep,
    int toSlot,
    int toVtep,
    int newSource,
    int policyGroup,
    int length,
    MemorySegment before,
    MemorySegment after) {
  public static final int FORWARDED = -1;
  public static final int NOWHERE = -1;
}
