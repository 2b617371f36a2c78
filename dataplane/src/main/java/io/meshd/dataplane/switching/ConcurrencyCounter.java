package io.meshd.dataplane.switching;

import io.meshd.dataplane.wire.FrameView;

/**
 * Counts the work of a loop that a lone client or a single TCP stream would not cause, and that
 * could therefore be done in batches. Used by one thread.
 */
public final class ConcurrencyCounter {
  private int last;
  private int beforeLast;
  private boolean turnHasBegun;
  private int count;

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

  /** Also counts a datagram that has queued behind another of its flow. TCP batches by itself. */
  public void add(FrameView frame) {
    int flow = frame.flowHash();
    if (turnHasBegun && flow == last && !frame.hasTcpHeader()) {
      count++;
    }
    add(flow);
  }

  /** Returns the count of this turn. */
  public int endTurn() {
    int ofTurn = count;
    count = 0;
    turnHasBegun = false;
    return ofTurn;
  }
}
