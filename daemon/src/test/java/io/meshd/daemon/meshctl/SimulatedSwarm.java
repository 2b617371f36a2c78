package io.meshd.daemon.meshctl;

import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.command.RaftProposer;
import io.meshd.daemon.cluster.control.Managers;
import io.meshd.daemon.cluster.orchestrate.Simulation;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.rest.TestSwarm;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.time.Duration;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The leader behind a simulation's API. Each request takes virtual time, so the state can change
 * between two requests of one poll.
 */
final class SimulatedSwarm extends TestSwarm {
  private final TestCluster cluster;
  private final Simulation simulation;
  private final Supplier<Duration> latency;
  private volatile @Nullable Throwable failure;

  /** While it is false, requests fail as they do during an election. */
  volatile boolean responds = true;

  /** The commands that are applied, although their requests fail. */
  volatile Predicate<Command> losesResponse = _ -> false;

  SimulatedSwarm(TestCluster cluster, Simulation simulation, Supplier<Duration> latency) {
    super(cluster, true, true);
    this.cluster = cluster;
    this.simulation = simulation;
    this.latency = latency;
  }

  /**
   * Runs the simulation on the request's thread, while the test's thread waits for the response.
   */
  @Override
  public Proposer proposer() {
    if (!responds) {
      throw new ApiException(503, RaftProposer.NO_LEADER);
    }
    try {
      simulation.run(latency.get());
    } catch (RuntimeException | AssertionError e) {
      failure = e;
    }
    return cluster.proposer(
        command -> {
          var outcome = cluster.apply(command);
          if (losesResponse.test(command)) {
            throw new ApiException(503, RaftProposer.NO_LEADER);
          }
          return outcome;
        });
  }

  /** Throws on the test's thread what the simulation has thrown during a request. */
  void rethrowFailure() {
    if (failure != null) {
      throw new AssertionError("the simulation failed", failure);
    }
  }

  @Override
  public Managers managers() {
    return new Managers(
        state().nodes().values().stream()
            .filter(NodeRecord::manager)
            .collect(
                Collectors.toMap(
                    NodeRecord::id, node -> node.status() == NodeRecord.NodeState.READY)));
  }

  @Override
  public Map<String, String> schedulingProblems() {
    return simulation.problems();
  }
}
