package io.meshd.dataplane.capture;

import io.meshd.dataplane.wire.FrameView;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Records single frames of one loop: the last drops, and the frames of each {@link FrameWatch}. It
 * keeps the current frame, so that code that drops it gives only the reason. Without a watch a
 * forwarded frame costs a few field writes.
 */
public final class FrameLog {
  private final DropLog drops;
  private final DenialLog denials = new DenialLog();
  private FrameWatch[] watches = {};

  // The current frame.
  private @Nullable FrameView frame;
  private boolean readable;
  private int vni;
  private int slot;
  private int vtep;

  /**
   * @param reasons number of drop reasons
   */
  public FrameLog(int reasons) {
    drops = new DropLog(reasons);
  }

  /**
   * Sets the current frame.
   *
   * @param readable whether its headers were parsed
   * @param slot slot of the TAP that it came from, or {@link FrameRecord#NOWHERE}
   * @param vtep key of the VTEP that it came from, or 0
   */
  public void begin(FrameView frame, boolean readable, int vni, int slot, int vtep) {
    this.frame = frame;
    this.readable = readable;
    this.vni = vni;
    this.slot = slot;
    this.vtep = vtep;
    if (readable) {
      for (FrameWatch watch : watches) {
        watch.begin(frame, vni, slot, vtep);
      }
    }
  }

  public boolean isWatched() {
    return watches.length != 0;
  }

  /**
   * The current frame, or one sent in its place, is forwarded to a port, a VTEP or both.
   *
   * @param newSource as in {@link FrameRecord}
   */
  public void forwarded(FrameView leaving, int toSlot, int toVtep, int newSource) {
    for (FrameWatch watch : watches) {
      watch.forwarded(leaving, toSlot, toVtep, newSource);
    }
  }

  /**
   * The current frame is dropped.
   *
   * @param count frames dropped for this reason so far
   */
  public void dropped(int reason, long count) {
    drops.add(reason, count, frame, vni, slot, vtep, 0);
    reportDrop(reason, 0);
  }

  private void reportDrop(int reason, int policyGroup) {
    FrameView dropped = frame;
    if (dropped != null && readable) {
      for (FrameWatch watch : watches) {
        watch.dropped(dropped, reason, vni, slot, vtep, policyGroup);
      }
    }
  }

  /** A policy drops the current frame. */
  public void denied(int reason, int policyGroup) {
    audited(reason, policyGroup);
    reportDrop(reason, policyGroup);
  }

  /** Records the current frame among a policy's drops, although it is forwarded. */
  public void audited(int reason, int policyGroup) {
    if (frame != null) {
      denials.add(reason, frame, vni, slot, vtep, policyGroup);
    }
  }

  /** A datagram from a VTEP is dropped before its frame was read. */
  public void droppedFrom(int vtep, int vni, int reason, long count) {
    drops.add(reason, count, null, vni, FrameRecord.NOWHERE, vtep, 0);
  }

  /** Datagrams to a VTEP are dropped instead of sent. */
  public void droppedTo(int vtep, int reason, long count) {
    drops.add(reason, count, null, 0, FrameRecord.NOWHERE, 0, vtep);
  }

  /** Adds a watch; on the loop's thread. */
  public void add(FrameWatch watch) {
    FrameWatch[] more = Arrays.copyOf(watches, watches.length + 1);
    more[watches.length] = watch;
    watches = more;
  }

  /** Removes a watch; on the loop's thread. */
  @SuppressWarnings("ReferenceEquality") // watches have no equals
  public void remove(FrameWatch watch) {
    watches = Arrays.stream(watches).filter(other -> other != watch).toArray(FrameWatch[]::new);
  }

  /** The frames dropped last for each reason, unordered; on any thread. */
  public List<FrameRecord> drops() {
    return Stream.concat(drops.read().stream(), denials.read().stream()).toList();
  }
}
