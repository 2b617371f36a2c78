package io.meshd.dataplane.lb;

import io.meshd.dataplane.BackendFlows;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/** A backend's flows, failures and ejections on this node. Outlives changes of the spec. */
final class BackendState {
  private final int slot;
  private final AtomicInteger openFlows = new AtomicInteger();
  private final LongAdder begun = new LongAdder();
  private final LongAdder failed = new LongAdder();
  private final Ejections ejections = new Ejections();

  // Guarded by BackendRegistry.
  String id;

  /** Number of the last spec that contained the backend. */
  int spec;

  BackendState(int slot, String id) {
    this.slot = slot;
    this.id = id;
  }

  /** The backend's number in flows. */
  int slot() {
    return slot;
  }

  int openFlows() {
    return openFlows.get();
  }

  void opened() {
    openFlows.incrementAndGet();
    begun.increment();
  }

  /** Counts a connection that was refused or not answered. */
  void failed() {
    failed.increment();
  }

  BackendFlows flows(long nowMillis) {
    return new BackendFlows(
        id,
        openFlows(),
        begun.sum(),
        failed.sum(),
        ejections.isAnyEjected(nowMillis),
        ejections.failingPorts(nowMillis));
  }

  void closed() {
    openFlows.decrementAndGet();
  }

  Ejections ejections() {
    return ejections;
  }
}
