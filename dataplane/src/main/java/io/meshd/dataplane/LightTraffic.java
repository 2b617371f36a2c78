package io.meshd.dataplane;

/**
 * What senders and receivers of light traffic agree on. Light traffic is ICMP, and TCP flows
 * without large frames. One loop of each node forwards it, so that it forms large batches and does
 * not wait behind bulk flows.
 */
public final class LightTraffic {
  /** The UDP source port of the light loop. The other loops use higher ports. */
  public static final int SOURCE_PORT = 65_400;

  /**
   * The parts in which a saturated light loop leaves traffic to the main loops. A frame from a TAP
   * has its flow's bucket, and a datagram that of the last four bits of its sender's address.
   */
  public static final int BUCKETS = 16;

  /** A longer frame makes its flow bulk. TCP's initial window is smaller. */
  public static final int LARGE_FRAME = 16 * 1024;

  private LightTraffic() {}
}
