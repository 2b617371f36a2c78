package io.meshd.daemon.network.peers;

import io.meshd.daemon.state.ClusterState;
import org.jspecify.annotations.Nullable;

/**
 * Keeps forwarding from going back to older rules. A role that starts without a leader brings the
 * state on disk, which may be older than what this daemon or the previous one has applied. Only a
 * state that a manager confirms replaces a newer one, as after a restore. Not thread-safe.
 */
final class NewestState {
  private @Nullable ClusterState newest;
  private @Nullable ClusterState given;
  private long confirmed = -1;

  /** Begins with the state of the previous daemon. */
  void resume(ClusterState stored) {
    newest = stored;
  }

  void give(ClusterState state) {
    given = state;
    if (newest == null || state.version() >= newest.version() || state.version() == confirmed) {
      newest = state;
    }
  }

  /** Notes that a manager confirms the last given state, or the next one. */
  void confirm(long version) {
    confirmed = version;
    if (given != null && given.version() == version) {
      newest = given;
    }
  }

  @Nullable ClusterState newest() {
    return newest;
  }

  /** The state that the role gave last. */
  @Nullable ClusterState given() {
    return given;
  }
}
