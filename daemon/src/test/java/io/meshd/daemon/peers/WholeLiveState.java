package io.meshd.daemon.peers;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.TaskRecord;
import java.util.Set;
import java.util.stream.Collectors;

/** Corrects every record of a state anew: the slow form of what {@link LocalStateView} does. */
public final class WholeLiveState {
  private final String self;
  private Set<String> awaited = Set.of();

  public WholeLiveState(String self) {
    this.self = self;
  }

  /** Corrects the first state that a node sees. */
  public static ClusterState of(ClusterState state, PeerFacts facts, String self) {
    return new WholeLiveState(self).next(state, facts);
  }

  public ClusterState next(ClusterState state, PeerFacts facts) {
    LiveState live = new LiveState(state, facts, self);
    awaited =
        state.tasks().values().stream()
            .filter(task -> live.isAwaited(task, awaited.contains(task.id())))
            .map(TaskRecord::id)
            .collect(Collectors.toSet());
    var tasks = state.tasks();
    for (TaskRecord task : state.tasks().values()) {
      TaskRecord corrected = live.task(task, awaited.contains(task.id()));
      if (!corrected.equals(task)) {
        tasks = tasks.plus(task.id(), corrected);
      }
    }
    return state.with(live.nodes(), tasks, live.endpoints());
  }
}
