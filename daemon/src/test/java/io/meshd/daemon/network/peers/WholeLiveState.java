package io.meshd.daemon.network.peers;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.TaskRecord;
import java.util.HashMap;
import java.util.Map;

/** Corrects every record of a state anew: the slow form of what {@link LocalStateView} does. */
public final class WholeLiveState {
  private final String self;
  private Map<String, LiveState.Heard> heard = Map.of();

  private boolean first = true;

  public WholeLiveState(String self) {
    this.self = self;
  }

  /** Corrects the first state that a node sees. */
  public static ClusterState of(ClusterState state, PeerFacts facts, String self) {
    return new WholeLiveState(self).next(state, facts);
  }

  /** The same for a node that gets every change from the leader. */
  public static ClusterState withLeader(ClusterState state, PeerFacts facts, String self) {
    return of(state, new OverruledNodes().correct(facts, state, true), self);
  }

  public ClusterState next(ClusterState state, PeerFacts facts) {
    LiveState live = new LiveState(state, facts, self);
    Map<String, LiveState.Heard> before = heard;
    heard = new HashMap<>();
    var tasks = state.tasks();
    for (TaskRecord task : state.tasks().values()) {
      LiveState.Heard now = live.heard(task, before.get(task.id()), first);
      if (now != null) {
        heard.put(task.id(), now);
      }
      TaskRecord corrected = live.task(task, now);
      if (!corrected.equals(task)) {
        tasks = tasks.plus(task.id(), corrected);
      }
    }
    first = state.version() == 0;
    return state.with(live.nodes(), tasks, live.endpoints());
  }
}
