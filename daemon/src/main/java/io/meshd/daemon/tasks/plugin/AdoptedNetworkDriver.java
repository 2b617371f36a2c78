package io.meshd.daemon.tasks.plugin;

import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.plugin.PluginMessages.EndpointRequest;
import io.meshd.daemon.tasks.plugin.PluginMessages.JoinRequest;
import io.meshd.daemon.tasks.plugin.PluginMessages.NetworkRequest;
import io.meshd.daemon.tasks.plugin.PluginMessages.Reference;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Docker's NetworkDriver protocol for a Docker Swarm, which assigns the addresses itself:
 *
 * <pre>
 *   AllocateNetwork   on a manager, for a new network and after each restart: makes the cluster's
 *   CreateNetwork     on a node with its first task there: checks that the cluster has the network
 *   CreateEndpoint    takes the address for this node in the cluster
 *   Join, Leave       as for containers that a user runs ({@link NetworkDriver})
 *   DeleteEndpoint    returns the address
 *   FreeNetwork       on a manager: removes the network; if it is in use, {@link AdoptedServiceWatch} does later
 * </pre>
 */
final class AdoptedNetworkDriver {
  private static final Logger LOG = LoggerFactory.getLogger(AdoptedNetworkDriver.class);

  private final NetworkDriver endpoints;
  private final Bindings bindings;
  private final OverlayLookup overlays;
  private final ClusterCalls cluster;
  private final EndpointRemovals removals;
  private final Engine engine;

  AdoptedNetworkDriver(
      NetworkDriver endpoints,
      Bindings bindings,
      OverlayLookup overlays,
      ClusterCalls cluster,
      EndpointRemovals removals,
      Engine engine) {
    this.endpoints = endpoints;
    this.bindings = bindings;
    this.overlays = overlays;
    this.cluster = cluster;
    this.removals = removals;
    this.engine = engine;
  }

  /** Creates the server with all calls. */
  PluginServer server() {
    PluginServer server = new PluginServer();
    server.add("Plugin.Activate", Map.of("Implements", List.of("NetworkDriver")));
    server.add(
        "NetworkDriver.GetCapabilities", Map.of("Scope", "global", "ConnectivityScope", "global"));
    server.add("NetworkDriver.AllocateNetwork", NetworkRequest.class, this::allocate);
    server.run("NetworkDriver.FreeNetwork", Reference.class, this::free);
    server.run(
        "NetworkDriver.CreateNetwork",
        NetworkRequest.class,
        request -> overlays.ofSwarm(request.networkId()));
    server.add(
        "NetworkDriver.CreateEndpoint",
        EndpointRequest.class,
        request -> endpoints.createAt(overlays.ofSwarm(request.networkId()), request));
    server.add("NetworkDriver.EndpointOperInfo", Reference.class, endpoints::info);
    server.add("NetworkDriver.Join", JoinRequest.class, endpoints::join);
    server.run("NetworkDriver.Leave", Reference.class, endpoints::leave);
    server.run("NetworkDriver.DeleteEndpoint", Reference.class, this::delete);
    server.ignore(
        "NetworkDriver.DeleteNetwork",
        "NetworkDriver.DiscoverNew",
        "NetworkDriver.DiscoverDelete",
        "NetworkDriver.ProgramExternalConnectivity",
        "NetworkDriver.RevokeExternalConnectivity");
    return server;
  }

  private Map<String, Object> allocate(NetworkRequest request) throws IOException {
    if (request.ipv6() != null && !request.ipv6().isEmpty()) {
      throw new IOException("meshd networks in a Docker Swarm support only IPv4: omit --ipv6");
    }
    if (request.ipv4() == null || request.ipv4().size() != 1) {
      throw new IOException("a meshd network in a Docker Swarm must have exactly one subnet");
    }
    PluginMessages.IpamData data = request.ipv4().getFirst();
    if (data.pool() == null) {
      throw new IOException("a meshd network in a Docker Swarm must have exactly one subnet");
    }
    Map<String, String> options = new HashMap<>();
    if (request.options() != null) {
      request.options().forEach((key, value) -> options.put(key, String.valueOf(value)));
    }
    String gateway = data.gateway();
    cluster.adopt(
        request.networkId(),
        name(request.networkId()),
        data.pool(),
        gateway == null || gateway.isEmpty() ? null : IpamDriver.withoutPrefix(gateway),
        options);
    return Map.of("Options", options);
  }

  /** The Swarm's name for a network; its ID while the Swarm's manager does not answer yet. */
  private String name(String id) {
    try {
      String name = engine.document("/networks/" + id).path("Name").asText();
      return name.isEmpty() ? id : name;
    } catch (IOException | ApiException e) {
      LOG.debug("cannot look up the name of network {}: {}", id, e.getMessage());
      return id;
    }
  }

  private void free(Reference request) throws IOException {
    try {
      cluster.drop(request.networkId());
    } catch (IOException e) {
      LOG.info("network {} will be removed later: {}", request.networkId(), e.getMessage());
    }
  }

  private void delete(Reference request) throws IOException {
    BoundEndpoint endpoint = bindings.endpoint(Objects.requireNonNull(request.endpointId()));
    if (endpoint != null) {
      endpoints.delete(endpoint.id());
      if (endpoint.endpointId() != null) {
        removals.remove(endpoint.endpointId());
      }
    }
  }
}
