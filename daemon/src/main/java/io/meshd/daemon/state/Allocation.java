package io.meshd.daemon.state;

import java.util.Map;

/**
 * Where each allocator continues its serial search. The addresses, VNIs and ports in use are in the
 * records.
 *
 * @param nextHost by network ID, and for subnets after a network's first by ID and subnet ({@code
 *     net/10.2.0.0/24}): offset in the subnet at which the next search starts
 * @param nextVni next VNI to try
 * @param nextPort by protocol (tcp, udp): next dynamic published port to try
 */
public record Allocation(Map<String, Long> nextHost, int nextVni, Map<String, Integer> nextPort) {

  /** Before the first network: every search starts at its beginning. */
  public static final Allocation EMPTY = new Allocation(Map.of(), 0, Map.of());

  public Allocation {
    nextHost = RecordMap.of(nextHost);
  }
}
