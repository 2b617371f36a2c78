package io.meshd.daemon.node;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.StateListener;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds states back until one is the cluster's current one, or no manager can be reached: a task
 * that was replaced while this node was away must not start again. After a boot or a long stop,
 * forwarding waits for this too, so that two tasks never serve one slot.
 */
final class StateGate implements StateListener {
  private static final Logger LOG = LoggerFactory.getLogger(StateGate.class);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

  private final StateListener listener;
  private final BooleanSupplier upToDate;
  private final LongConsumer current;
  private final ControlLoop loop;
  private BooleanSupplier worksAlone = () -> false;
  private ClusterState newest = ClusterState.empty();
  private boolean open;
  private volatile boolean closed;

  /** {@code current}: told the versions that are known to be the cluster's current ones. */
  StateGate(StateListener listener, BooleanSupplier upToDate, LongConsumer current) {
    this.listener = listener;
    this.upToDate = upToDate;
    this.current = current;
    loop = new ControlLoop("state-gate", "pass on the cluster state", this::check).when(upToDate);
  }

  @Override
  public synchronized void onState(ClusterState state) {
    newest = state;
    open |= confirm();
    if (open && !closed) {
      listener.onState(state);
    }
  }

  /** Passes no further state on. */
  synchronized void close() {
    closed = true;
    loop.stop();
  }

  /** Opens the gate by these conditions alone: a new state may never come. */
  void openWhen(Predicate<Duration> worksAlone) {
    long start = System.nanoTime();
    this.worksAlone = () -> worksAlone.test(Duration.ofNanos(System.nanoTime() - start));
    loop.start();
  }

  private void check() {
    if (!isOpen() && !upToDate.getAsBoolean() && !worksAlone.getAsBoolean()) {
      loop.repeatIn(POLL_INTERVAL);
    } else if (open()) {
      loop.stop();
    } else {
      LOG.info(
          "no cluster state received from a manager yet: only tasks that have run since boot"
              + " may restart");
    }
  }

  private synchronized boolean isOpen() {
    return open;
  }

  /** Returns whether nothing is left to wait for. */
  private synchronized boolean open() {
    boolean confirmed = confirm();
    if (!open && !closed) {
      open = true;
      listener.onState(newest);
    }
    return confirmed || closed;
  }

  private boolean confirm() {
    boolean confirmed = !closed && upToDate.getAsBoolean();
    if (confirmed) {
      current.accept(newest.version());
    }
    return confirmed;
  }
}
