package io.meshd.daemon.state.view;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.StateListener;
import io.meshd.dataplane.sys.thread.ChangeSignal;
import java.time.Duration;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Keeps the newest state, and lets threads wait for a state that meets a condition. */
public final class StateHolder implements StateListener {
  private final ChangeSignal changed = new ChangeSignal();
  private volatile @Nullable ClusterState state;

  @Override
  public void onState(ClusterState next) {
    state = next;
    changed.signal();
  }

  /** Null before the first one. */
  public @Nullable ClusterState get() {
    return state;
  }

  /** Waits for a state that meets the condition; false after the time limit. */
  public boolean await(Predicate<ClusterState> wanted, Duration limit) throws InterruptedException {
    return changed.await(limit, () -> state != null && wanted.test(state));
  }
}
