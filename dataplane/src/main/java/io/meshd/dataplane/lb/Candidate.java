package io.meshd.dataplane.lb;

/**
 * A backend of a service, as considered for new flows.
 *
 * @param number index within the service
 * @param weight share of new flows, 100 by default
 * @param local whether it is on this node
 * @param readySinceMillis milliseconds since the epoch
 */
public record Candidate(
    int number,
    BackendState load,
    int ip,
    int weight,
    boolean draining,
    boolean silent,
    boolean local,
    long readySinceMillis) {

  boolean takesFlows() {
    return !draining && weight > 0;
  }

  /** The backend's bit in {@link BalancedFlow#tried}. Beyond 64 backends, some share one. */
  long triedBit() {
    return 1L << number;
  }

  /** The weight that slow start allows now. */
  double weightAt(long nowMillis, long slowStartMillis) {
    return weight * SlowStart.share(nowMillis - readySinceMillis, slowStartMillis);
  }
}
