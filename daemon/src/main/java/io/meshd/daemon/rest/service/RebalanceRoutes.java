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
import io.meshd.daemon.state.ServiceRecord;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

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
    exchange.respond(200, move(proposer, name, exchange));
  }

  /** One at a time, so that a second client sees the moves of the first. */
  private synchronized Rebalance move(Proposer proposer, String name, Exchange exchange) {
    boolean dryRun = exchange.flag("dry-run");
    ClusterState state = proposer.state();
    Rebalancing plan =
        new Rebalancing(state, Lookup.service(state, name), !exchange.flag("spread-only"));
    String obstacle = plan.obstacle(exchange.flag("force"));
    List<ServiceRecord> earlier =
        Stream.ofNullable(dryRun ? exchange.query("after") : null)
            .flatMap(references -> Stream.of(references.split(",", -1)))
            .distinct()
            .map(reference -> Lookup.service(state, reference))
            .toList();
    List<Rebalancing.Move> moves =
        obstacle == null ? plan.moves(Instant.parse(cluster.now()), earlier) : List.of();
    if (!dryRun && !moves.isEmpty()) {
      moves = plan.batch(moves);
      plan.release(moves, cluster.now())
          .ifPresent(release -> ClusterAccess.propose(proposer, release));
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
