package io.meshd.daemon.rest.service;

import io.meshd.api.Paths;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.observe.access.AccessReport;
import io.meshd.daemon.rest.request.Lookup;
import io.meshd.daemon.state.ClusterState;
import java.util.List;

/** {@code GET /mesh/v1/access}, answered on the leader. */
final class AccessRoutes {
  private AccessRoutes() {}

  static void register(Routes routes, ClusterAccess cluster) {
    cluster.add(routes, "GET", Paths.ACCESS, AccessRoutes::respond);
  }

  private static void respond(Exchange exchange, Proposer proposer) {
    ClusterState state = proposer.state();
    String service = exchange.query("service");
    exchange.respond(
        200,
        AccessReport.of(
            state,
            service == null ? state.services().values() : List.of(Lookup.service(state, service))));
  }
}
