package io.meshd.daemon.node.role;

import io.meshd.daemon.cluster.watch.StateCache;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.History;
import io.meshd.daemon.state.StateListener;
import io.meshd.dataplane.sys.thread.Failures;
import java.util.ArrayList;
import java.util.List;

/**
 * Passes a manager's states on to its node: first the one on disk, then those of the state machine.
 * A restarted machine replays the log and is behind the state on disk at first; its states are held
 * back until they have caught up.
 *
 * <p>Listeners are called under this object's lock and take locks of their own. So reading the
 * state takes no lock: the reader may hold one that a listener waits for.
 */
final class StateRelay implements StateListener, AutoCloseable {

  private final StateCache cache;
  private final List<StateListener> listeners = new ArrayList<>();
  private final History.Position loaded;
  private volatile ClusterState newest;
  private ClusterState heldBack = ClusterState.empty();
  private volatile boolean live;
  private long streamedVersion;

  /** Loads the state on disk; {@code cache} is closed with this. */
  StateRelay(StateCache cache) {
    this.cache = cache;
    this.newest = cache.load();
    this.loaded = History.of(newest).end();
  }

  /** The position of the state that was on disk. */
  History.Position loaded() {
    return loaded;
  }

  @Override
  public synchronized void onState(ClusterState state) {
    if ((live && state.version() >= streamedVersion) || state.version() >= newest.version()) {
      publish(state);
      heldBack = ClusterState.empty();
    } else {
      heldBack = state;
    }
  }

  /**
   * Passes on a state of {@link FallbackWatch}. The machine's states wait until they reach it,
   * which they never would if it were of another history.
   */
  synchronized void onStreamed(ClusterState state) {
    if (state.version() > newest.version()
        && History.of(state).mayContain(History.of(newest).end())) {
      streamedVersion = state.version();
      publish(state);
    }
  }

  /** Passes on every state from now on: the machine has applied all that was acknowledged. */
  synchronized void goLive() {
    if (!live) {
      live = true;
      if (heldBack.version() > 0 && heldBack.version() < newest.version()) {
        publish(heldBack);
      } else {
        keep(newest);
      }
    }
  }

  boolean live() {
    return live;
  }

  ClusterState state() {
    return newest;
  }

  /** Tells the listener the newest state at once, on this thread, and every later one. */
  synchronized void subscribe(StateListener listener) {
    listeners.add(listener);
    if (newest.version() > 0) {
      listener.onState(newest);
    }
  }

  private void publish(ClusterState state) {
    newest = state;
    keep(state);
    for (StateListener listener : listeners) {
      Failures.isolate("a cluster state listener", () -> listener.onState(state));
    }
  }

  /** Only a current state is kept: the next daemon starts tasks by it without asking a leader. */
  private void keep(ClusterState state) {
    if (live && state.version() > 0) {
      cache.keep(state.cached());
    }
  }

  @Override
  public void close() {
    cache.close();
  }
}
