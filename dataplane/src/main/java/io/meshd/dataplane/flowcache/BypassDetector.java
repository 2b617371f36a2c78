package io.meshd.dataplane.flowcache;

/**
 * Notices that the switch receives datagrams which the underlay's program has not seen. A list of
 * the interface's filters would not tell: an earlier tc filter or tcx program may pass packets on
 * to the next filter, or straight to the network stack.
 */
final class BypassDetector {
  /** One round is not enough, as a datagram may wait in the socket from one round to the next. */
  private static final int ROUNDS = 3;

  private long received;
  private int missed;

  /**
   * To be called every second.
   *
   * @param explained whether the program has seen a datagram in this round, or need not see all
   * @param total a number that grows when the switch receives datagrams
   */
  void round(boolean explained, long total) {
    if (explained) {
      missed = 0;
    } else if (total != received && missed < ROUNDS) {
      missed++;
    }
    received = total;
  }

  boolean isBypassed() {
    return missed == ROUNDS;
  }
}
