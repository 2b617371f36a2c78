package io.meshd.daemon.cluster.orchestrate;

import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.format.Command;
import java.time.Instant;
import java.util.List;

/** The leader's decisions without a thread. */
public final class SimulatedLeader {
  private final TaskStarts starts = new TaskStarts();
  private final RemovedPorts removedPorts = new RemovedPorts();
  private final ServiceProblems problems = new ServiceProblems();
  private final Decisions decisions;

  public SimulatedLeader(Ids ids) {
    decisions = new Decisions(ids, starts, removedPorts, new RecentFailures(), problems);
  }

  /** Takes every version of the state. */
  public StateListener listener() {
    return state -> {
      starts.onState(state);
      removedPorts.onState(state);
    };
  }

  /** The commands that the leader proposes for this state; none when it has nothing to do. */
  public List<Command> decide(ClusterState state, Instant now) {
    return decisions.decide(state, now).commands();
  }

  /** Whether the last decision on a service met an exception. */
  public boolean failed(String serviceId) {
    return problems.has(serviceId, Step.DECIDE) || problems.has(serviceId, Step.CHECK_NODE);
  }
}
