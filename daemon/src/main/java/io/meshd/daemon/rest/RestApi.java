package io.meshd.daemon.rest;

import io.meshd.api.Mesh;
import io.meshd.api.Paths;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.NodeReader;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.cluster.control.SwarmControl;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.PayloadKind;
import io.meshd.daemon.state.StateCodec;
import io.meshd.daemon.tasks.engine.Engine;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.Duration;
import java.util.Map;

/**
 * Registers the routes of Docker's API and of meshd's additions for the cluster's objects.
 *
 * @param nodes reads from other nodes
 * @param engine gets the calls that are not served here
 * @param events receives every state of the cluster
 */
public record RestApi(
    ClusterAccess cluster,
    LocalNode local,
    NodeReader nodes,
    HostFacts host,
    Engine engine,
    ClusterEvents events,
    Clock clock) {

  /** The server's settings: Docker's response headers and the range of API versions. */
  public static ApiServer.Settings serverSettings(HostFacts host) {
    return new ApiServer.Settings(
        Map.of(
            "Api-Version",
            Paths.API_VERSION,
            "Docker-Experimental",
            "false",
            "Ostype",
            "linux",
            "Server",
            "Meshd/%s (linux)".formatted(host.engineVersion())),
        Paths.MIN_API_VERSION,
        Paths.API_VERSION,
        Duration.ofMinutes(5));
  }

  public void addTo(Routes routes) {
    addTo(routes, PortSurvey.LIMIT);
  }

  /** {@code surveyLimit}: how long nodes may take to say whether a port is free. */
  void addTo(Routes routes, Duration surveyLimit) {
    Ids ids = Ids.random();
    SwarmControl control = cluster.control();
    LocalContainers containers = new LocalContainers(local.processes(), control, engine);
    new SystemRoutes(control, host, engine, containers).addTo(routes);
    new EventRoutes(control, events, engine, clock).addTo(routes);
    EngineRoutes relay = new EngineRoutes(engine, containers);
    relay.addTo(routes);
    new SwarmRoutes(cluster, ids).addTo(routes);
    new KeyRoutes(cluster).addTo(routes);
    new NetworkUpdateRoutes(cluster).addTo(routes);
    SpecVersions versions = new SpecVersions();
    new NodeRoutes(cluster, versions).addTo(routes);
    EngineNetworkMirror mirror = new EngineNetworkMirror(engine);
    LocalNetworks networks = new LocalNetworks(local.bridges(), host.hostname(), engine, mirror);
    PortSurvey survey = new PortSurvey(cluster, nodes, local.ports(), surveyLimit);
    survey.addTo(routes);
    NetworkRoutes networkRoutes = new NetworkRoutes(cluster, ids, engine, networks, mirror, survey);
    networkRoutes.addTo(routes);
    new NetworkPruneRoutes(
            new UnusedOverlays(cluster, mirror, networkRoutes::remove), engine, clock)
        .addTo(routes);
    new AttachRoutes(control, engine, mirror, relay, local.mountSources()).addTo(routes);
    RandomNames names = new RandomNames(new SecureRandom());
    new ServiceRoutes(cluster, survey, versions, ids, names).addTo(routes);
    new TaskRoutes(cluster).addTo(routes);
    for (PayloadKind kind : PayloadKind.values()) {
      new PayloadRoutes(cluster, ids, kind).addTo(routes);
    }
    PortSurvey expected = survey.afterDockerSwarm();
    new DryRunRoutes(
            cluster,
            host,
            Map.of(
                Paths.NETWORKS,
                own -> new NetworkRoutes(cluster, own, engine, networks, mirror, survey)::create,
                Paths.CONFIGS,
                own -> new PayloadRoutes(cluster, own, PayloadKind.CONFIG)::create,
                Paths.SECRETS,
                own -> new PayloadRoutes(cluster, own, PayloadKind.SECRET)::create,
                Paths.SERVICES,
                own -> new ServiceRoutes(cluster, expected, versions, own, names)::create))
        .addTo(routes);
    new LogRoutes(cluster, local.logs(), nodes).addTo(routes);
    new ContainerRoutes(containers, engine, mirror, clock).addTo(routes);
    new ExecRoutes(containers, engine, ids).addTo(routes);
    new EndpointRoutes(
            cluster,
            ids,
            new EndpointInterfaces(new NodeRequests(control, nodes), local.endpoints()))
        .addTo(routes);
    new ContainerEndpointRoutes(cluster, ids).addTo(routes);
    new ManagedPluginRoutes(local.plugin()).addTo(routes);
    AccessRoutes.register(routes, cluster);
    new AdoptedNetworkRoutes(cluster, ids).addTo(routes);
    routes.add(
        Access.LOCAL,
        "GET",
        Paths.COUNTERS,
        exchange -> exchange.respond(200, new Mesh.Counters(local.counters().get())));
    routes.add(
        Access.LOCAL,
        "GET",
        Paths.GOSSIP,
        exchange -> exchange.respond(200, local.gossip().require()));
    routes.add(Access.LOCAL, "GET", Paths.STATE, this::state);
  }

  private void state(Exchange exchange) {
    ClusterState now = cluster.control().state();
    exchange.respond(200, new Mesh.State(now.version(), StateCodec.digest(now)));
  }
}
