package io.meshd.daemon.rest;

import io.meshd.api.DryRuns;
import io.meshd.api.Mesh;
import io.meshd.api.Paths;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.SwarmControl;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.rest.container.ContainerApi;
import io.meshd.daemon.rest.container.LocalContainers;
import io.meshd.daemon.rest.logs.LogRoutes;
import io.meshd.daemon.rest.move.MoveRoutes;
import io.meshd.daemon.rest.network.NetworkApi;
import io.meshd.daemon.rest.network.PortSurvey;
import io.meshd.daemon.rest.request.SpecVersions;
import io.meshd.daemon.rest.service.ServiceApi;
import io.meshd.daemon.rest.swarm.KeyRoutes;
import io.meshd.daemon.rest.swarm.NodeRoutes;
import io.meshd.daemon.rest.swarm.SwarmRoutes;
import io.meshd.daemon.rest.system.ClusterEvents;
import io.meshd.daemon.rest.system.EventRoutes;
import io.meshd.daemon.rest.system.HostFacts;
import io.meshd.daemon.rest.system.SystemRoutes;
import io.meshd.daemon.rest.volume.ClusterVolumeRoutes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.PayloadKind;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.daemon.tasks.engine.Engine;
import java.time.Clock;
import java.time.Duration;
import java.util.Map;

/**
 * Registers the routes of Docker's API and of meshd's additions for the cluster's objects.
 *
 * @param engine gets the calls that are not served here
 * @param events receives every state of the cluster
 */
public record RestApi(
    ClusterAccess cluster,
    LocalNode local,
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
    addTo(routes, PortSurvey.LIMIT, Ids.random());
  }

  /** {@code surveyLimit}: how long nodes may take to say whether a port is free. */
  void addTo(Routes routes, Duration surveyLimit, Ids ids) {
    SwarmControl control = cluster.control();
    new SwarmRoutes(cluster, ids).addTo(routes);
    new KeyRoutes(cluster).addTo(routes);
    SpecVersions versions = new SpecVersions();
    NodeRoutes nodes = new NodeRoutes(cluster, versions);
    nodes.addTo(routes);

    PortSurvey survey = new PortSurvey(cluster, local.ports(), surveyLimit);
    NetworkApi networks = new NetworkApi(cluster, engine, local.bridges(), host.hostname(), survey);
    networks.addTo(routes, ids, local.endpoints(), local.plugin(), clock);
    ServiceApi services = new ServiceApi(cluster, survey, versions, engine::answers);
    services.addTo(routes, ids);
    new MoveRoutes(cluster, ids).addTo(routes);
    new DiscoveryRoutes(cluster).addTo(routes, services, nodes, ids);
    new DryRunRoutes(
            cluster,
            host,
            Map.of(
                Paths.NETWORKS + "/create",
                networks::create,
                Paths.CONFIGS + "/create",
                own -> services.createPayload(own, PayloadKind.CONFIG),
                Paths.SECRETS + "/create",
                own -> services.createPayload(own, PayloadKind.SECRET),
                Paths.SERVICES + "/create",
                services::createService,
                DryRuns.UPDATE_SERVICE,
                _ -> services.updateService(),
                DryRuns.UNDO_SERVICE,
                _ -> services.undoService(),
                DryRuns.REMOVE_SERVICE,
                services::removeService,
                Paths.CONFIGS + DryRuns.UPDATE,
                own -> services.updatePayload(own, PayloadKind.CONFIG),
                Paths.SECRETS + DryRuns.UPDATE,
                own -> services.updatePayload(own, PayloadKind.SECRET)))
        .addTo(routes);
    new ClusterVolumeRoutes(cluster, engine).addTo(routes);
    new LogRoutes(cluster, local.logs()).addTo(routes);

    LocalContainers containers = new LocalContainers(local.processes(), control, engine);
    new ContainerApi(control, engine, containers)
        .addTo(routes, ids, networks.mirror(), local.mountSources(), clock);

    new SystemRoutes(control, host, engine, containers).addTo(routes);
    new EventRoutes(control, events, engine, clock).addTo(routes);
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
