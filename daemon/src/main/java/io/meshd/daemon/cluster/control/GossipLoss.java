package io.meshd.daemon.cluster.control;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/**
 * Notices that the leader has lost gossip with most of the nodes that still call it. Then its own
 * gossip port is the likely cause. Times are those of {@link System#nanoTime}. Not thread-safe.
 */
final class GossipLoss {
  private final long hold;

  /** Since when each node has been suspect or dead. */
  private final Map<String, Long> lostSince = new HashMap<>();

  private boolean suspected;
  private long first;
  private long last;
  private boolean reported;

  /** {@code hold}: how long the suspicion outlasts its signs, as nodes return one by one. */
  GossipLoss(long hold) {
    this.hold = hold;
  }

  /**
   * Returns whether the leader should distrust its gossip.
   *
   * @param lastCalls of the nodes that are calling, by ID
   */
  boolean update(
      Map<String, Long> lastCalls, Function<String, NodeLiveness.GossipStatus> gossip, long now) {
    lostSince.keySet().retainAll(lastCalls.keySet());
    int lost = 0;
    for (Map.Entry<String, Long> call : lastCalls.entrySet()) {
      NodeLiveness.GossipStatus status = gossip.apply(call.getKey());
      if (status == NodeLiveness.GossipStatus.ALIVE
          || status == NodeLiveness.GossipStatus.UNKNOWN) {
        lostSince.remove(call.getKey());
      } else if (call.getValue() - lostSince.computeIfAbsent(call.getKey(), _ -> now) >= 0) {
        lost++; // not one that has just died
      }
    }
    if (lost >= 2 && 2 * lost > lastCalls.size()) {
      first = suspected ? first : now;
      last = now;
      suspected = true;
    } else if (suspected && now - last > hold) {
      suspected = false;
      reported = false;
    }
    return suspected;
  }

  /** True once for each lasting loss: if no node can gossip, leaders must not keep changing. */
  boolean takeLasting() {
    boolean lasting = suspected && !reported && last - first > hold;
    reported |= lasting;
    return lasting;
  }
}
