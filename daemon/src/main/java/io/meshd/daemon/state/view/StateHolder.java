package io.meshd.daemon.state.view;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.StateListener;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Keeps the newest state, and lets threads wait for a state that meets a condition. */
public final class StateHolder implements StateListener {
  private volatile @Nullable ClusterState state;

  @Override
  public synchronized void onState(ClusterState next) {
    state = next;
    notifyAll();
  }

  /** Null before the first one. Takes no lock. */
  public @Nullable ClusterState get() {
    return state;
  }

  /** Waits for a state that meets the condition; false after the time limit. */
  public synchronized boolean await(Predicate<ClusterState> wanted, Duration limit)
      throws InterruptedException {
    long until = System.nanoTime() + limit.toNanos();
    for (ClusterState now = state; now == null || !wanted.test(now); now = state) {
      long left = until - System.nanoTime();
      if (left <= 0) {
        return false;
      }
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
    return true;
  }
}
