package io.meshd.daemon.peers;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.TaskRecord;

/** Corrects every record of a state anew: the slow form of what {@link OwnState} does. */
public final class WholeLiveState {
  private WholeLiveState() {}

  public static ClusterState of(ClusterState state, PeerFacts facts, String self) {
    LiveState live = new LiveState(state, facts, self);
    var tasks = state.tasks();
    for (TaskRecord task : state.tasks().values()) {
      TaskRecord corrected = live.task(task);
      if (!corrected.equals(task)) {
        tasks = tasks.plus(task.id(), corrected);
      }
    }
    return state.with(live.nodes(), tasks, live.endpoints());
  }
}
