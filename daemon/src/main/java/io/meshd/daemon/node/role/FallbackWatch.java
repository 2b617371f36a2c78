package io.meshd.daemon.node.role;

import io.meshd.daemon.cluster.control.ClusterClient;
import io.meshd.daemon.cluster.control.ManagerAddresses;
import io.meshd.daemon.cluster.watch.StateWatch;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.format.StateSize;
import io.meshd.dataplane.sys.thread.PeriodicCheck;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Gets the state from another manager, as a worker does, while this one cannot apply the Raft log.
 * So a manager with a full disk, or without a link to the leader, still receives new rules and
 * keys.
 */
final class FallbackWatch implements AutoCloseable {
  /** Longer than an election. */
  private static final int AFTER_SECONDS = 5;

  /**
   * The state machine's, the streamed one, and a snapshot at the recovery; and one as a reserve.
   */
  private static final int STATES_IN_HEAP = 4;

  private final StateRelay states;
  private final ClusterClient client;
  private final BooleanSupplier needed;
  private @Nullable PeriodicCheck check;
  private @Nullable StateWatch watch;
  private int seconds;

  FallbackWatch(StateRelay states, ClusterClient client, BooleanSupplier needed) {
    this.states = states;
    this.client = client;
    this.needed = needed;
  }

  synchronized void start() {
    check = PeriodicCheck.start(this::tick);
  }

  private synchronized void tick() {
    if (check == null || !needed.getAsBoolean()) {
      stopWatching();
    } else if (++seconds == AFTER_SECONDS
        && StateSize.inHeap(states.state()) < Runtime.getRuntime().maxMemory() / STATES_IN_HEAP) {
      var managers = new ManagerAddresses(ManagerAddresses.inState(states.state()), _ -> {});
      watch = new StateWatch(managers, client, null);
      watch.subscribe(this::onState);
      watch.start();
    }
  }

  /** Once the log works again, it must be able to catch up with the last streamed state. */
  private void onState(ClusterState state) {
    if (state.version() > 0 && needed.getAsBoolean()) {
      states.onStreamed(state);
    }
  }

  private void stopWatching() {
    seconds = 0;
    if (watch != null) {
      watch.close();
      watch = null;
    }
  }

  @Override
  public synchronized void close() {
    if (check != null) {
      check.close();
      check = null;
    }
    stopWatching();
  }
}
