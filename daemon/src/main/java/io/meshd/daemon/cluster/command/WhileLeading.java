package io.meshd.daemon.cluster.command;

import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.ClusterState;
import org.jspecify.annotations.Nullable;

/** A handle to a manager's proposer, for work that only the leader does. */
@FunctionalInterface
public interface WhileLeading {
  /** Null while this manager does not lead. */
  @Nullable Proposer find();

  /** Throws an {@link ApiException} with status 503 while this manager does not lead. */
  default Proposer require() {
    Proposer leading = find();
    if (leading == null) {
      throw new ApiException(503, RaftProposer.NO_LEADER);
    }
    return leading;
  }

  /** The leader's state; empty while this manager does not lead. */
  default ClusterState state() {
    Proposer leading = find();
    return leading == null ? ClusterState.empty() : leading.state();
  }
}
