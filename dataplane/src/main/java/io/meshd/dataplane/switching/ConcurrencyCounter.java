package io.meshd.dataplane.switching;

import io.meshd.dataplane.LightTraffic;
import io.meshd.dataplane.wire.FrameView;

/**
 * Counts the work of a loop that a lone client's requests would not cause, and that could therefore
 * be done in batches. Used by one thread.
 */
public final class ConcurrencyCounter {
  private int last;
  private int beforeLast;
  private boolean turnHasBegun;
  private int count;
  private int largeFrames;
  private boolean hasDatagrams;

  /**
   * Counts a change to a flow other than the last two, which may be the two directions of one
   * client. That shows concurrent flows even if the loop wakes up for every single frame.
   *
   * @param flow a hash, or another number that identifies it
   */
  public void add(int flow) {
    if (flow != last) {
      if (flow != beforeLast) {
        count++;
      }
      beforeLast = last;
      last = flow;
    }
    turnHasBegun = true;
  }

  /**
   * Also counts a datagram that has queued behind another of its flow. TCP batches by itself, in
   * large frames.
   */
  public void add(FrameView frame) {
    int flow = frame.flowHash();
    if (frame.length() > LightTraffic.LARGE_FRAME) {
      largeFrames++;
    } else if (!frame.hasTcpHeader()) {
      hasDatagrams |= !frame.isArp();
      count += turnHasBegun && flow == last ? 1 : 0;
    }
    add(flow);
  }

  /** Counts a large frame that was coalesced, or a large piece of a proxied stream. */
  public void addLargeFrame() {
    largeFrames++;
  }

  public void endTurn() {
    turnHasBegun = false;
  }

  /** The work of concurrent flows since the last {@link #reset}. */
  public int concurrent() {
    return count;
  }

  public int largeFrames() {
    return largeFrames;
  }

  /** Whether there was a small frame that is not TCP. */
  public boolean hasDatagrams() {
    return hasDatagrams;
  }

  public void reset() {
    count = 0;
    largeFrames = 0;
    hasDatagrams = false;
  }
}
