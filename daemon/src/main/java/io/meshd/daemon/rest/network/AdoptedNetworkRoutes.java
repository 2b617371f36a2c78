package io.meshd.daemon.rest.network;

import io.meshd.api.Mesh;
import io.meshd.api.Paths;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.state.AdoptedNetwork;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.check.AdoptionCheck;
import io.meshd.daemon.state.format.Command;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Networks that a Docker Swarm created. The network plugin of any node where that Swarm has a
 * manager calls these routes.
 */
final class AdoptedNetworkRoutes {
  private final ClusterAccess cluster;
  private final Ids ids;

  AdoptedNetworkRoutes(ClusterAccess cluster, Ids ids) {
    this.cluster = cluster;
    this.ids = ids;
  }

  void addTo(Routes routes) {
    String one = Paths.SWARM_NETWORKS + "/{id}";
    cluster.addForNodes(routes, "POST", Paths.SWARM_NETWORKS, this::adopt);
    cluster.addForNodes(routes, "POST", one + "/services", this::follow);
    cluster.addForNodes(routes, "DELETE", one, this::remove);
  }

  private void adopt(Exchange exchange, Proposer proposer) {
    Mesh.AdoptedNetwork request = exchange.json(Mesh.AdoptedNetwork.class);
    Command.AdoptNetwork command =
        new Command.AdoptNetwork(
            cluster.now(),
            ids.next(),
            request.id(),
            request.name(),
            request.subnet(),
            request.gateway(),
            Objects.requireNonNullElse(request.options(), Map.of()));
    if (adopted(proposer.state(), request.id()) == null) {
      refuse(AdoptionCheck.refusal(proposer.state(), command));
    }
    exchange.respond(200, Map.of("ID", EndpointRoutes.propose(proposer, command)));
  }

  private static void refuse(Outcome.@Nullable Refused refused) {
    if (refused != null) {
      throw ClusterAccess.error(refused, false);
    }
  }

  private void follow(Exchange exchange, Proposer proposer) {
    NetworkRecord network = adopted(proposer.state(), exchange.param("id"));
    if (network == null) {
      throw new ApiException(404, "network " + exchange.param("id") + " not found");
    }
    var services =
        exchange.json(Mesh.AdoptedServices.class).services().stream()
            .map(
                s ->
                    new AdoptedNetwork.Service(
                        s.id(), s.name(), s.virtualIp(), s.backends(), s.draining()))
            .toList();
    var command = new Command.FollowServices(cluster.now(), network.id(), services);
    refuse(AdoptionCheck.refusal(command));
    var _ = EndpointRoutes.propose(proposer, command);
    exchange.respond(204, null);
  }

  /** Succeeds also without the network. */
  private void remove(Exchange exchange, Proposer proposer) {
    NetworkRecord network = adopted(proposer.state(), exchange.param("id"));
    if (network != null) {
      var _ =
          EndpointRoutes.propose(proposer, new Command.RemoveNetwork(cluster.now(), network.id()));
    }
    exchange.respond(204, null);
  }

  private static @Nullable NetworkRecord adopted(ClusterState state, String swarmId) {
    return state.networks().values().stream()
        .filter(network -> network.swarm() != null && network.swarm().id().equals(swarmId))
        .findAny()
        .orElse(null);
  }
}
