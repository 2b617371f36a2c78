package io.meshd.daemon.rest.network;

import io.meshd.api.Mesh;
import io.meshd.api.Paths;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.NodeInput;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.format.Command;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Endpoints of containers that a user runs on a node's Docker Engine. The node's network plugin
 * calls these routes; a node can change only the endpoints of its own containers.
 */
final class ContainerEndpointRoutes {
  private final ClusterAccess cluster;
  private final Ids ids;

  ContainerEndpointRoutes(ClusterAccess cluster, Ids ids) {
    this.cluster = cluster;
    this.ids = ids;
  }

  void addTo(Routes routes) {
    cluster.addForNodes(routes, "POST", Paths.CONTAINER_ENDPOINTS, this::attach);
    cluster.addForNodes(routes, "POST", Paths.CONTAINER_ENDPOINTS + "/names", this::name);
    cluster.addForNodes(routes, "DELETE", Paths.CONTAINER_ENDPOINTS + "/{id}", this::detach);
  }

  private void attach(Exchange exchange, Proposer proposer) {
    Mesh.ContainerAttachRequest request = exchange.json(Mesh.ContainerAttachRequest.class);
    String former = request.id();
    if (former != null) {
      ClusterState state = proposer.state();
      EndpointRecord kept = state.endpoints().get(former);
      if (kept != null && kept.nodeId().equals(cluster.requestingNode(exchange))) {
        exchange.respond(200, EndpointRoutes.view(kept, state)); // the node's state lags
        return;
      }
      requireUnused(former, state);
    }
    String id =
        EndpointRoutes.propose(
            proposer,
            new Command.AttachContainer(
                cluster.now(),
                former == null ? ids.next() : former,
                cluster.requestingNode(exchange),
                request.network(),
                request.address()));
    EndpointRecord created = Objects.requireNonNull(proposer.state().endpoints().get(id));
    exchange.respond(201, EndpointRoutes.view(created, proposer.state()));
  }

  /** Gossip and DNS know tasks and endpoints by ID alone, and in lookups an ID hides a name. */
  private static void requireUnused(String id, ClusterState state) {
    if (!id.matches("[0-9a-z]{25}")
        || Stream.of(
                state.endpoints().keySet(),
                state.tasks().keySet(),
                state.services().keySet(),
                state.networks().keySet(),
                state.nodes().keySet())
            .anyMatch(used -> used.contains(id))
        || state.endpoints().values().stream().anyMatch(other -> other.name().equals(id))) {
      throw new ApiException(400, "the endpoint's ID is invalid or in use");
    }
  }

  private void name(Exchange exchange, Proposer proposer) {
    Mesh.ContainerNames sent = exchange.json(Mesh.ContainerNames.class);
    var containers =
        NodeInput.names(sent, Mesh.ContainerNames.class).containers().stream()
            .map(
                named ->
                    new Command.ContainerName(
                        named.endpoint(), named.container(), named.name(), named.aliases()))
            .toList();
    var _ =
        EndpointRoutes.propose(
            proposer,
            new Command.NameContainers(
                cluster.now(), cluster.requestingNode(exchange), containers));
    exchange.respond(204, null);
  }

  /** Succeeds also without the endpoint: a retry may follow a lost response. */
  private void detach(Exchange exchange, Proposer proposer) {
    EndpointRecord endpoint = proposer.state().endpoints().get(exchange.param("id"));
    if (endpoint != null) {
      if (endpoint.container() == null
          || !endpoint.nodeId().equals(cluster.requestingNode(exchange))) {
        throw new ApiException(
            403, "endpoint " + endpoint.name() + " does not belong to a container on this node");
      }
      var _ =
          EndpointRoutes.propose(
              proposer, new Command.DetachEndpoint(cluster.now(), endpoint.id()));
    }
    exchange.respond(204, null);
  }
}
