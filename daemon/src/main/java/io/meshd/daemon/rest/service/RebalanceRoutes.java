package io.meshd.daemon.rest.service;

import io.meshd.api.Paths;
import io.meshd.api.Rebalance;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.orchestrate.Rebalancing;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.rest.request.Lookup;
import io.meshd.daemon.state.ClusterState;
import java.time.Instant;
import java.util.List;

/** Begins a service's next moves. The client waits for them, and asks again. */
record RebalanceRoutes(ClusterAccess cluster, Ids ids) {
  void addTo(Routes routes) {
    cluster.add(routes, "POST", Paths.REBALANCE, this::rebalance);
  }

  private void rebalance(Exchange exchange, Proposer proposer) {
    String name = exchange.query("service");
    if (name == null || name.isEmpty()) {
      throw new ApiException(400, "the parameter service is required");
    }
    exchange.respond(200, move(proposer, name, exchange.flag("force"), exchange.flag("dry-run")));
  }

  /** One at a time, so that a second client sees the moves of the first. */
  private synchronized Rebalance move(
      Proposer proposer, String name, boolean force, boolean dryRun) {
    ClusterState state = proposer.state();
    Rebalancing plan = new Rebalancing(state, Lookup.service(state, name));
    String obstacle = plan.obstacle(force);
    List<Rebalancing.Move> moves =
        obstacle == null ? plan.moves(Instant.parse(cluster.now())) : List.of();
    if (!dryRun && !moves.isEmpty()) {
      moves = plan.batch(moves);
      ClusterAccess.propose(proposer, plan.begin(moves, cluster.now(), ids));
    }
    return new Rebalance(
        moves.stream()
            .map(
                move ->
                    new Rebalance.Move(
                        move.task().id(),
                        move.task().slot(),
                        move.from().hostname(),
                        move.to().hostname()))
            .toList(),
        obstacle);
  }
}
