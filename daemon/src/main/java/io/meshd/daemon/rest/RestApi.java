package io.meshd.daemon.rest;

import io.meshd.api.Mesh;
import io.meshd.api.Paths;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.NodeReader;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.cluster.control.SwarmControl;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.PayloadKind;
import io.meshd.daemon.state.StateCodec;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.process.LocalTasks;
import io.meshd.daemon.tasks.reconcile.NamespaceEndpoints;
import io.meshd.daemon.tasks.runtime.TaskLogs;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.Duration;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Registers the routes of Docker's API and of meshd's additions for the cluster's objects.
 *
 * @param localTasks null while this node is in no cluster
 * @param logs of all tasks of this node; null while it is in no cluster
 * @param nodes reads from other nodes
 * @param ports finds the process that serves a port on this node
 * @param counters name to value, of the whole daemon
 * @param gossip null while this node is in no cluster
 * @param engine gets the calls that are not served here
 * @param events receives every state of the cluster
 */
public record RestApi(
    ClusterAccess cluster,
    Supplier<@Nullable LocalTasks> localTasks,
    Supplier<@Nullable TaskLogs> logs,
    NodeReader nodes,
    PortSurvey.Holders ports,
    Supplier<HostNetworks> hostNetworks,
    Supplier<Map<String, Long>> counters,
    Supplier<Mesh.@Nullable Gossip> gossip,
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

  /** {@code endpoints}: gives null while this node is in no cluster. */
  public void addTo(Routes routes, Supplier<@Nullable NamespaceEndpoints> endpoints) {
    addTo(routes, endpoints, UnaryOperator.identity());
  }

  /** {@code mountSources}: gives the path that a new container mounts in place of another. */
  public void addTo(
      Routes routes,
      Supplier<@Nullable NamespaceEndpoints> endpoints,
      UnaryOperator<String> mountSources) {
    addTo(routes, endpoints, mountSources, PortSurvey.LIMIT);
  }

  /** {@code surveyLimit}: how long nodes may take to say whether a port is free. */
  void addTo(
      Routes routes, Supplier<@Nullable NamespaceEndpoints> endpoints, Duration surveyLimit) {
    addTo(routes, endpoints, UnaryOperator.identity(), surveyLimit);
  }

  private void addTo(
      Routes routes,
      Supplier<@Nullable NamespaceEndpoints> endpoints,
      UnaryOperator<String> mountSources,
      Duration surveyLimit) {
    Ids ids = Ids.random();
    SwarmControl control = cluster.control();
    LocalContainers containers = new LocalContainers(localTasks, control, engine);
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
    LocalNetworks networks = new LocalNetworks(hostNetworks, host.hostname(), engine, mirror);
    PortSurvey survey = new PortSurvey(cluster, nodes, ports, surveyLimit);
    survey.addTo(routes);
    NetworkRoutes networkRoutes = new NetworkRoutes(cluster, ids, engine, networks, mirror, survey);
    networkRoutes.addTo(routes);
    new NetworkPruneRoutes(
            new UnusedOverlays(cluster, mirror, networkRoutes::remove), engine, clock)
        .addTo(routes);
    new AttachRoutes(control, engine, mirror, relay, mountSources).addTo(routes);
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
    new LogRoutes(cluster, logs, nodes).addTo(routes);
    new ContainerRoutes(containers, engine, mirror, clock).addTo(routes);
    new ExecRoutes(containers, engine, ids).addTo(routes);
    new EndpointRoutes(
            cluster, ids, new EndpointInterfaces(new NodeRequests(control, nodes), endpoints))
        .addTo(routes);
    new ContainerEndpointRoutes(cluster, ids).addTo(routes);
    new AdoptedNetworkRoutes(cluster, ids).addTo(routes);
    routes.add(
        Access.LOCAL,
        "GET",
        Paths.COUNTERS,
        exchange -> exchange.respond(200, new Mesh.Counters(counters.get())));
    routes.add(Access.LOCAL, "GET", Paths.GOSSIP, this::gossip);
    routes.add(Access.LOCAL, "GET", Paths.STATE, this::state);
  }

  private void state(Exchange exchange) {
    ClusterState now = cluster.control().state();
    exchange.respond(200, new Mesh.State(now.version(), StateCodec.digest(now)));
  }

  private void gossip(Exchange exchange) {
    Mesh.Gossip now = gossip.get();
    if (now == null) {
      throw new ApiException(503, ClusterAccess.NO_SWARM);
    }
    exchange.respond(200, now);
  }
}
