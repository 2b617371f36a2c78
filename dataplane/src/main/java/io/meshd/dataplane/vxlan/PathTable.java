package io.meshd.dataplane.vxlan;

import io.meshd.dataplane.Underlay;
import io.meshd.dataplane.wire.SealedHeader;
import java.util.Arrays;

/**
 * Path MTUs as the loops look them up. Immutable; replaced as a whole.
 *
 * <p>If a path's MTU is unknown, the loops cut frames for an ordinary underlay. But they refuse a
 * frame that the sender made larger only if it exceeds this node's interface, because a sender
 * remembers an ICMP "too big" for minutes.
 */
public final class PathTable {
  private static final int ORDINARY = 1500;

  private final int[] vteps;
  private final int[] frames;
  private final boolean[] acceptsPadding;
  private final int[] losingBatches;
  private final int unknownFrame;
  private final int deviceFrame;
  private final int smallestFrame;

  /**
   * @param vteps sorted
   * @param mtus path MTUs, in the order of {@code vteps}; 0 if unknown
   * @param acceptsPadding whether each VTEP has announced that, in the same order
   * @param losingBatches the VTEPs that must get single datagrams, sorted
   */
  public PathTable(
      int[] vteps, int[] mtus, boolean[] acceptsPadding, int[] losingBatches, Underlay underlay) {
    this.losingBatches = losingBatches.clone();
    this.acceptsPadding = acceptsPadding.clone();
    this.vteps = vteps.clone();
    boolean ipv6 = underlay.ipv6();
    deviceFrame = VxlanOverhead.largestFrame(underlay.mtu(), ipv6);
    unknownFrame = VxlanOverhead.largestFrame(Math.min(underlay.mtu(), ORDINARY), ipv6);
    frames = new int[mtus.length];
    int smallest = unknownFrame;
    for (int i = 0; i < mtus.length; i++) {
      frames[i] = mtus[i] == 0 ? 0 : VxlanOverhead.largestFrame(mtus[i], ipv6);
      smallest = mtus[i] == 0 ? smallest : Math.min(smallest, frames[i]);
    }
    smallestFrame = smallest;
  }

  /** A table in which every path is unknown. */
  public static PathTable unknown(Underlay underlay) {
    return new PathTable(new int[0], new int[0], new boolean[0], new int[0], underlay);
  }

  /** Size up to which frames to this VTEP are cut, in bytes with the Ethernet header. */
  public int largestFrame(int vtep) {
    int known = known(vtep);
    return known == 0 ? unknownFrame : known;
  }

  /**
   * Size above which a frame to this VTEP is refused: as {@link #largestFrame}, or what passes this
   * node's interface if the path is unknown.
   */
  public int largestToRefuse(int vtep) {
    int known = known(vtep);
    return known == 0 ? deviceFrame : known;
  }

  /**
   * Size up to which frames to this VTEP may be padded; 0 if not at all, as on an unknown path. The
   * eBPF fast path leaves padded frames to the switch, so that others of their flow overtake them.
   * Plain frames are therefore padded only for VTEPs that accept it. Sealed ones all go to the
   * switch.
   */
  public int largestPadded(int vtep, boolean sealed) {
    int i = Arrays.binarySearch(vteps, vtep);
    if (i < 0 || frames[i] == 0) {
      return 0;
    }
    if (sealed) {
      return frames[i] - SealedHeader.OVERHEAD;
    }
    return acceptsPadding[i] ? frames[i] : 0;
  }

  /** Whether datagrams to this VTEP may leave in batches: unless probes show that they are lost. */
  public boolean carriesBatches(int vtep) {
    return losingBatches.length == 0 || Arrays.binarySearch(losingBatches, vtep) < 0;
  }

  private int known(int vtep) {
    int i = Arrays.binarySearch(vteps, vtep);
    return i < 0 ? 0 : frames[i];
  }

  /** Visits the VTEPs whose path is known, each with {@link #largestFrame}. */
  public void forEachKnown(PathVisitor visitor) {
    for (int i = 0; i < vteps.length; i++) {
      if (frames[i] != 0) {
        visitor.visit(vteps[i], frames[i]);
      }
    }
  }

  /** Takes a VTEP's key and a size in bytes. */
  @FunctionalInterface
  public interface PathVisitor {
    void visit(int vtep, int largestFrame);
  }

  /** Size of a frame that passes on every path, in bytes. */
  public int smallestFrame() {
    return smallestFrame;
  }
}
