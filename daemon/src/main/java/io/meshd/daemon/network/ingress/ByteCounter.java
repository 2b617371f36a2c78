package io.meshd.daemon.network.ingress;

import java.util.concurrent.atomic.LongAdder;

/** Counts bytes in both directions; any thread. */
final class ByteCounter {
  private final LongAdder received = new LongAdder();
  private final LongAdder sent = new LongAdder();

  void addReceived(long bytes) {
    received.add(bytes);
  }

  void addSent(long bytes) {
    sent.add(bytes);
  }

  /** Bytes from clients. */
  long received() {
    return received.sum();
  }

  /** Bytes to clients. */
  long sent() {
    return sent.sum();
  }
}
