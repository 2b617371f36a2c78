package io.meshd.gossip.transport;

import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;

/** The accepted streams of one group of senders, and their bytes; event loop only. */
final class StreamShare {
  static final int MAX_STREAMS = 128;
  static final int MAX_STREAMS_PER_ADDRESS = 32;

  private final Map<InetAddress, Integer> openByAddress = new HashMap<>();
  private final ByteBudget budget;
  private int openStreams;

  StreamShare(long bytes) {
    budget = new ByteBudget(bytes);
  }

  /** Counts a new stream, or returns false if there are too many. */
  boolean open(InetAddress from) {
    if (openStreams >= MAX_STREAMS
        || openByAddress.getOrDefault(from, 0) >= MAX_STREAMS_PER_ADDRESS) {
      return false;
    }
    openStreams++;
    openByAddress.merge(from, 1, Integer::sum);
    return true;
  }

  void closed(InetAddress from) {
    openStreams--;
    openByAddress.computeIfPresent(from, (_, count) -> count == 1 ? null : count - 1);
  }

  ByteBudget budget() {
    return budget;
  }
}
