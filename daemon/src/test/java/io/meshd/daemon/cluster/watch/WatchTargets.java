package io.meshd.daemon.cluster.watch;

import io.meshd.daemon.state.ClusterState;

/** The requests of a {@link StateWatch}, for tests in other packages. */
public final class WatchTargets {
  private WatchTargets() {}

  /** The path and query with which a node that has this state asks for the changes. */
  public static String after(ClusterState state) {
    return WatchRequest.of(state, state.version()).target();
  }
}
