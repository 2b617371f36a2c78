package io.meshd.daemon.rest.network;

import io.meshd.api.Mesh;
import io.meshd.api.Paths;
import io.meshd.api.settings.LabelKeys;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.rest.request.Lookup;
import io.meshd.daemon.state.format.Command;

/** Changes an overlay's default policy. Docker's API cannot change a network. */
final class NetworkUpdateRoutes {
  private final ClusterAccess cluster;

  NetworkUpdateRoutes(ClusterAccess cluster) {
    this.cluster = cluster;
  }

  void addTo(Routes routes) {
    cluster.add(routes, "POST", Paths.OVERLAYS + "/{id}/update", this::update);
  }

  private void update(Exchange exchange, Proposer proposer) {
    Mesh.NetworkChange change = exchange.json(Mesh.NetworkChange.class);
    String policy = NetworkLabels.policy(LabelKeys.DEFAULT_POLICY, change.defaultPolicy());
    String id = Lookup.network(proposer.state(), exchange.param("id")).id();
    ClusterAccess.propose(proposer, new Command.SetDefaultPolicy(cluster.now(), id, policy));
    exchange.respond(204, null);
  }
}
