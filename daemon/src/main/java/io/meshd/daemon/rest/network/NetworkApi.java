package io.meshd.daemon.rest.network;

import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.WhileActive;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.plugin.ManagedPlugin;
import io.meshd.daemon.tasks.reconcile.NamespaceEndpoints;
import java.time.Clock;
import java.util.List;
import java.util.Set;

/** The routes of networks and of the endpoints on them. */
public final class NetworkApi {
  private final ClusterAccess cluster;
  private final Engine engine;
  private final EngineNetworkMirror mirror;
  private final LocalNetworks localNetworks;
  private final PortSurvey survey;
  private final ContainerSurvey containers;

  public NetworkApi(
      ClusterAccess cluster,
      Engine engine,
      WhileActive<HostNetworks> bridges,
      String hostname,
      PortSurvey survey) {
    this.cluster = cluster;
    this.engine = engine;
    this.survey = survey;
    containers = new ContainerSurvey(cluster, new NodeLocalNetworks(engine));
    mirror = new EngineNetworkMirror(engine);
    localNetworks = new LocalNetworks(bridges, hostname, engine, mirror);
  }

  public void addTo(
      Routes routes,
      Ids ids,
      WhileActive<NamespaceEndpoints> endpoints,
      WhileActive<ManagedPlugin> plugin,
      Clock clock) {
    NetworkRoutes networks = networks(ids);
    networks.addTo(routes);
    new NetworkUpdateRoutes(cluster).addTo(routes);
    new NetworkPruneRoutes(
            new UnusedOverlays(cluster, mirror, containers, networks::remove), engine, clock)
        .addTo(routes);
    new EndpointRoutes(cluster, ids, new EndpointInterfaces(cluster, endpoints)).addTo(routes);
    new ContainerEndpointRoutes(cluster, ids).addTo(routes);
    new AdoptedNetworkRoutes(cluster, ids).addTo(routes);
    new ManagedPluginRoutes(plugin).addTo(routes);
    survey.addTo(routes);
    containers.addTo(routes);
  }

  /** The handler that creates a network, for dry runs. */
  public ClusterAccess.OnLeader create(Ids ids) {
    return networks(ids)::create;
  }

  /** The response of {@code GET /networks} without the Engine's networks. */
  public static List<?> listOfCluster(Exchange exchange, Proposer proposer) {
    return NetworkRoutes.ofCluster(proposer.state(), NetworkRoutes.filters(exchange), Set.of());
  }

  public EngineNetworkMirror mirror() {
    return mirror;
  }

  private NetworkRoutes networks(Ids ids) {
    return new NetworkRoutes(cluster, ids, engine, localNetworks, mirror, survey, containers);
  }
}
