package io.meshd.daemon.rest.network;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.ApiVersion;
import io.meshd.api.FixedText;
import io.meshd.api.Json;
import io.meshd.api.Networks;
import io.meshd.api.Paths;
import io.meshd.api.settings.LabelKeys;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.host.link.DockerBridges;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Caller;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.rest.request.Filters;
import io.meshd.daemon.rest.request.Lookup;
import io.meshd.daemon.rest.request.RequestFields;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeLocalNetwork;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.machine.EndingNetworks;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.NetworkInstances;
import io.meshd.daemon.tasks.engine.NoEngineException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * {@code /networks}: the cluster's networks and the node's own networks. Reads are answered from
 * this node's copy of the state, also without a manager.
 */
final class NetworkRoutes {
  private static final Set<String> FILTERS =
      Set.of("name", "id", "driver", "type", "scope", "label", "dangling");

  /** Scopes that networks have here, and none for a request that names no scope. */
  private static final Set<String> SCOPES = Set.of("", "local", "swarm");

  /**
   * The networks of type builtin; all others are custom (moby daemon/network, IsPredefined).
   * Includes docker_gwbridge, which cannot be removed here.
   */
  private static final Set<String> BUILT_IN = Set.of("bridge", "docker_gwbridge", "host", "none");

  private final ClusterAccess cluster;
  private final Ids ids;

  /** The message of libnetwork's controller. */
  private static final String TO_WORKERS =
      "Cannot create a multi-host network from a worker node. Please create the network from a"
          + " manager node.";

  private final Engine engine;
  private final LocalNetworks localNetworks;
  private final EngineNetworkMirror mirror;
  private final NodeLocalNetworks nodeLocal;
  private final EndingNetworks ending = new EndingNetworks();
  private final PortSurvey survey;
  private final ContainerSurvey containers;
  private final PluginNetworks plugins;

  NetworkRoutes(
      ClusterAccess cluster,
      Ids ids,
      Engine engine,
      LocalNetworks localNetworks,
      EngineNetworkMirror mirror,
      PortSurvey survey,
      ContainerSurvey containers) {
    this.survey = survey;
    this.containers = containers;
    this.plugins = new PluginNetworks(engine);
    this.mirror = mirror;
    this.cluster = cluster;
    this.ids = ids;
    this.engine = engine;
    this.nodeLocal = new NodeLocalNetworks(engine);
    this.localNetworks = localNetworks;
  }

  void addTo(Routes routes) {
    routes.add(Access.LOCAL, "GET", Paths.NETWORKS, this::list);
    routes.add(Access.LOCAL, "GET", Paths.NETWORKS + "/{id}", this::inspect);
    routes.add(Access.LOCAL_AND_NODES, "POST", Paths.NETWORKS + "/create", this::passOrCreate);
    routes.add(Access.LOCAL_AND_NODES, "DELETE", Paths.NETWORKS + "/{id}", this::passOrRemove);
  }

  private void list(Exchange exchange) throws IOException {
    Filters filters = filters(exchange);
    ClusterState state = versioned(exchange);
    Boolean dangling = filters.flag("dangling");
    Set<String> byMirror = new HashSet<>();
    for (String id : filters.get("id")) {
      NetworkRecord mirrored = mirrored(state, id);
      if (mirrored != null) {
        byMirror.add(mirrored.id());
      }
    }
    List<JsonNode> networks = ofCluster(state, filters, byMirror);
    networks.addAll(
        localNetworks.list(
            exchange,
            state,
            network -> !Boolean.TRUE.equals(dangling) && matches(network, filters, Set.of())));
    exchange.respond(200, networks);
  }

  static Filters filters(Exchange exchange) {
    Filters filters = Filters.of(exchange, FILTERS);
    for (String type : filters.get("type")) {
      if (!type.equals("custom") && !type.equals("builtin")) {
        throw new ApiException(400, "invalid filter: 'type'='" + type + "'");
      }
    }
    return filters;
  }

  static List<JsonNode> ofCluster(ClusterState state, Filters filters, Set<String> byMirror) {
    Boolean dangling = filters.flag("dangling");
    List<JsonNode> networks = new ArrayList<>();
    state.networks().values().stream()
        .sorted(Comparator.comparing(NetworkRecord::createdAt))
        .filter(network -> dangling == null || dangling == isDangling(network, state))
        .map(NetworkView::listed)
        .filter(network -> matches(network, filters, byMirror))
        .forEach(network -> networks.add(Json.MAPPER.valueToTree(network)));
    state.nodeLocalNetworks().values().stream()
        .sorted(Comparator.comparing(NodeLocalNetwork::createdAt))
        .filter(network -> dangling == null || dangling != network.hasServices(state))
        .map(NetworkView::listed)
        .filter(network -> matches(network, filters, Set.of()))
        .forEach(network -> networks.add(Json.MAPPER.valueToTree(network)));
    return networks;
  }

  /** This node's state, with its version as a response header: a worker may lag behind. */
  private ClusterState versioned(Exchange exchange) {
    cluster.control().catchUp();
    ClusterState state = cluster.control().state();
    exchange.setHeader(Paths.STATE_VERSION_HEADER, Long.toString(state.version()));
    return state;
  }

  /** Whether no task or endpoint is on a network that a user created, as Docker defines it. */
  static boolean isDangling(NetworkRecord network, ClusterState state) {
    boolean used =
        state.tasks().values().stream()
                .filter(task -> !task.status().state().terminal())
                .flatMap(task -> task.attachments().stream())
                .anyMatch(attachment -> attachment.networkId().equals(network.id()))
            || state.endpoints().values().stream()
                .anyMatch(end -> end.attachment().networkId().equals(network.id()));
    return !used && !network.ingress();
  }

  /**
   * @param byMirror IDs of the networks whose mirrors the filter {@code id} names
   */
  private static boolean matches(Networks.Network network, Filters filters, Set<String> byMirror) {
    boolean custom = !BUILT_IN.contains(network.name());
    return filters.found("name", network.name())
        && (filters.found("id", network.id()) || byMirror.contains(network.id()))
        && filters.any("driver", network.driver()::equals)
        && filters.any("scope", network.scope()::equals)
        && filters.any("type", type -> type.equals("custom") == custom)
        && filters.labels("label", network.labels());
  }

  private void inspect(Exchange exchange) throws IOException {
    String reference = exchange.param("id");
    String requestedScope = exchange.query("scope");
    String scope = requestedScope == null ? "" : requestedScope;
    ClusterState state = versioned(exchange);
    if (!SCOPES.contains(scope)) {
      throw notFound(reference); // "global": Docker knows it too, and no network has it
    }
    NodeLocalNetwork shared = scope.equals("local") ? null : nodeLocalNetwork(state, reference);
    if (shared != null) {
      respond(exchange, nodeLocal.inspected(shared));
      return;
    }
    NetworkRecord network = scope.equals("local") ? null : clusterNetwork(state, reference);
    if (network == null && !scope.equals("local")) {
      network = mirrored(state, reference);
    }
    JsonNode engines =
        scope.equals("swarm") || isExact(network, reference)
            ? null
            : localNetworks.ofEngine(reference);
    if (engines != null && EngineNetworkMirror.isMirror(engines, state)) {
      engines = null;
    }
    if (engines != null) {
      respond(exchange, engines);
    } else if (network != null) {
      String node = cluster.control().localStatus().nodeId();
      exchange.respond(
          200,
          NetworkView.inspected(
              network, state, node, exchange.flag("verbose"), showsUsage(exchange)));
    } else if (scope.equals("swarm")
        && (reference.equals(ServiceSpecs.HOST) || reference.equals(ServiceSpecs.BRIDGE))) {
      exchange.respond(200, NetworkView.ofServices(reference));
    } else if (scope.equals("swarm")) {
      throw notFound(reference);
    } else {
      exchange.respond(200, localNetwork(reference));
    }
  }

  private static boolean showsUsage(Exchange exchange) {
    String version = exchange.apiVersion();
    return version == null || !ApiVersion.isBefore(version, "1.52");
  }

  /** Responds with a network that the Engine described in its newest version. */
  private static void respond(Exchange exchange, JsonNode network) {
    exchange.respond(
        200,
        !showsUsage(exchange) && network instanceof ObjectNode object
            ? object.without("Status")
            : network);
  }

  /** The node-local network that a reference names, also by the Engine's ID of its instance. */
  private @Nullable NodeLocalNetwork nodeLocalNetwork(ClusterState state, String reference)
      throws IOException {
    NodeLocalNetwork found = NodeLocalNetwork.find(state, reference);
    if (state.nodeLocalNetworks().isEmpty()
        || (found != null && found.isExactly(reference))
        || isExact(clusterNetwork(state, reference), reference)) {
      return found;
    }
    JsonNode engines = localNetworks.ofEngine(reference);
    return engines == null ? found : NodeLocalNetworks.original(engines, state);
  }

  /**
   * The cluster's network that has a mirror of this ID, or null. A container's inspect shows the
   * Engine's ID, which is the mirror's.
   */
  private @Nullable NetworkRecord mirrored(ClusterState state, String reference)
      throws IOException {
    JsonNode found = localNetworks.ofEngine(reference);
    return found == null ? null : EngineNetworkMirror.original(found, state);
  }

  private static boolean isExact(@Nullable NetworkRecord network, String reference) {
    return network != null && (network.id().equals(reference) || network.name().equals(reference));
  }

  /** Whether the reference names one of the Engine's own networks and not the cluster's. */
  private boolean isEngines(Exchange exchange, ClusterState state) throws IOException {
    String reference = exchange.param("id");
    NetworkRecord overlay = clusterNetwork(state, reference);
    if (isExact(overlay, reference)) {
      return false;
    }
    JsonNode found = localNetworks.ofEngine(reference);
    if (found == null || EngineNetworkMirror.isMirror(found, state)) {
      return false;
    }
    if (overlay != null && !found.path("Name").asText().equals(reference)) {
      throw new ApiException(400, "network %s is ambiguous (2 matches found)".formatted(reference));
    }
    return true;
  }

  private static @Nullable NetworkRecord clusterNetwork(ClusterState state, String reference) {
    try {
      return Lookup.network(state, reference);
    } catch (ApiException e) {
      if (e.status() == 404) {
        return null;
      }
      throw e;
    }
  }

  private Networks.Network localNetwork(String reference) {
    Map<String, Networks.Network> byId =
        localNetworks.own().stream()
            .collect(Collectors.toMap(Networks.Network::id, Function.identity()));
    return Lookup.find("network", byId, Networks.Network::name, reference);
  }

  private static ApiException notFound(String reference) {
    return new ApiException(404, "network " + reference + " not found");
  }

  /** Creates networks of the scope swarm in the cluster, and all others in the Engine. */
  private void passOrCreate(Exchange exchange) throws Exception {
    if (exchange.peer() instanceof Caller.Local) {
      Networks.CreateRequest request =
          new RequestFields().read(exchange, Networks.CreateRequest.class);
      boolean ofCluster =
          request.nodeLocal()
              ? cluster.active()
              : "overlay".equals(request.driver()) && !Boolean.TRUE.equals(request.configOnly());
      NetworkLabels.refuseUnlessOverlay(request);
      if (ofCluster) {
        ClusterAccess.requireSupportedManagers(cluster.control().state());
      }
      if (!ofCluster && engine.answers()) {
        ClusterState state = versioned(exchange);
        boolean taken = names(state).anyMatch(request.name()::equals);
        if (taken && !EngineNetworkMirror.DRIVER.equals(request.driver())) {
          throw nameTaken(request.name());
        }
        mirror.dropRemoved(request.name(), state);
        if (cluster.active() && plugins.handles(request)) {
          plugins.create(exchange, request);
        } else {
          engine.pass(exchange);
        }
        return;
      }
      JsonNode found = ofCluster ? localNetworks.ofEngine(request.name()) : null;
      if (found != null
          && !EngineNetworkMirror.isOfPlugin(found)
          && NetworkInstances.clusterId(found).isEmpty()
          && found.path("Name").asText().equals(request.name())) {
        throw nameTaken(request.name());
      }
    }
    cluster.onManager(exchange, this::create, TO_WORKERS);
  }

  private void passOrRemove(Exchange exchange) throws Exception {
    boolean local = exchange.peer() instanceof Caller.Local;
    ClusterState state = local ? versioned(exchange) : ClusterState.empty();
    NodeLocalNetwork shared = nodeLocalNetwork(state, exchange.param("id"));
    if (shared != null) {
      exchange.replaceParam("id", shared.id());
      if (cluster.control().localStatus().manager() && !shared.hasServices(state)) {
        ApiException inUse = containers.refusal(shared, state);
        if (inUse != null) {
          throw inUse;
        }
        nodeLocal.dropInstance(shared);
      }
      cluster.onManager(exchange, this::remove, ClusterAccess.WORKER);
    } else if (local && isEngines(exchange, state)) {
      engine.pass(exchange);
    } else {
      NetworkRecord network = local ? clusterNetwork(state, exchange.param("id")) : null;
      if (network == null && local) {
        network = mirrored(state, exchange.param("id"));
        if (network != null) {
          exchange.replaceParam("id", network.id());
        }
      }
      if (network != null) {
        mirror.drop(network);
      }
      cluster.onManager(exchange, this::remove, ClusterAccess.WORKER);
    }
  }

  private static Stream<String> names(ClusterState state) {
    return Stream.concat(
        state.networks().values().stream().map(NetworkRecord::name),
        state.nodeLocalNetworks().values().stream().map(NodeLocalNetwork::name));
  }

  private static ApiException nameTaken(String name) {
    return new ApiException(409, FixedText.NETWORK_NAME_TAKEN.text(name));
  }

  /** Creates a network, on the leader. */
  void create(Exchange exchange, Proposer proposer) {
    RequestFields fields = new RequestFields();
    Networks.CreateRequest request =
        NetworkLabels.checked(fields.read(exchange, Networks.CreateRequest.class));
    ClusterAccess.requireSupportedManagers(proposer.state());
    String driver = request.driverOrBridge();
    if (!driver.equals("overlay") && !request.nodeLocal()) {
      throw new ApiException(
          400,
          ("network driver \"%s\" is not supported by meshd: create the network with --driver"
                  + " overlay")
              .formatted(driver));
    }
    if (localNetworks.own().stream().anyMatch(network -> network.name().equals(request.name()))) {
      throw nameTaken(request.name());
    }
    // DNS ignores case, but the state refuses only an equal name.
    for (String name : names(proposer.state()).toList()) {
      if (name.equalsIgnoreCase(request.name()) && !name.equals(request.name())) {
        throw nameTaken(name);
      }
    }
    List<String> warnings = new ArrayList<>(fields.warnings());
    Networks.Ipam ipam = request.ipam();
    if (request.nodeLocal()) {
      warnings.addAll(NodeLocalNetworks.warnings(request));
    } else if (ipam != null && ipam.options() != null && !ipam.options().isEmpty()) {
      warnings.add("IPAM options are stored, but have no effect on an overlay network");
    }
    warnings.addAll(LabelKeys.wrongPrefixes(request.labels()));
    warnings.addAll(LabelKeys.wrongPrefixes(request.options()));
    Networks.CreateRequest stored = request.nodeLocal() ? request : IpamOptions.stored(request);
    switch (ImpliedIpv6.create(stored, one -> propose(one, proposer), warnings::add)) {
      case Outcome.Done done ->
          exchange.respond(
              201, new Networks.CreateResponse(done.id(), String.join("; ", warnings)));
      case Outcome.Refused refused ->
          // Docker's daemon checks the name itself, so this message has no gRPC prefix.
          throw ClusterAccess.error(
              refused, !FixedText.NETWORK_NAME_TAKEN.matches(refused.message()));
    }
  }

  /** Proposes a network; an overlay on a subnet that no task still uses, and no bridge has. */
  private Outcome propose(Networks.CreateRequest request, Proposer proposer) {
    if (request.nodeLocal()) {
      return proposer.propose(
          new Command.CreateNodeLocalNetwork(cluster.now(), ids.next(), request));
    }
    List<String> bridges = ownBridges();
    Networks.CreateRequest chosen = ending.withSubnet(request, proposer.state(), bridges);
    while (true) {
      Outcome outcome =
          proposer.propose(new Command.CreateNetwork(cluster.now(), ids.next(), chosen));
      if (chosen.equals(request)
          || !(outcome instanceof Outcome.Refused refused
              && refused.reason() == Outcome.Reason.INVALID_ARGUMENT)) {
        return outcome;
      }
      // Another network may have got that subnet meanwhile.
      Networks.CreateRequest next = ending.withSubnet(request, proposer.state(), bridges);
      chosen = next.equals(chosen) ? request : next;
    }
  }

  private static List<String> ownBridges() {
    try {
      return DockerBridges.withNodeBridges();
    } catch (IOException _) {
      return List.of(); // the state has those that this node has reported
    }
  }

  /** Removes a network, on the leader. */
  void remove(Exchange exchange, Proposer proposer) throws InterruptedException {
    String reference = exchange.param("id");
    ClusterState before = proposer.state();
    if (before.nodeLocalNetworks().containsKey(reference)) {
      ClusterAccess.propose(proposer, new Command.RemoveNodeLocalNetwork(cluster.now(), reference));
      exchange.respond(204, null);
      return;
    }
    NetworkRecord network = clusterNetwork(before, reference);
    if (network == null) {
      Networks.Network local = localNetwork(reference);
      throw new ApiException(
          403, "%s is a pre-defined network and cannot be removed".formatted(local.name()));
    }
    if (network.swarm() != null && mayHaveDockerSwarm(proposer.state())) {
      throw new ApiException(
          403, "network %s belongs to the Docker Swarm: remove it there".formatted(network.name()));
    }
    ClusterAccess.propose(
        proposer,
        network.ingress()
            ? new Command.RemoveIngress(cluster.now(), network.id())
            : new Command.RemoveNetwork(cluster.now(), network.id()));
    ending.removed(network, before);
    exchange.respond(204, null);
  }

  /**
   * Whether an Engine is in a Docker Swarm, or the leader's may be. A Docker Swarm removes its
   * networks itself; those of one that has ended are removed here.
   */
  private boolean mayHaveDockerSwarm(ClusterState state) throws InterruptedException {
    try {
      JsonNode swarm = engine.document(Paths.INFO).path("Swarm");
      if (!swarm.path("LocalNodeState").asText().equals("inactive")) {
        return true;
      }
    } catch (NoEngineException _) {
      // then only other nodes can be in one
    } catch (IOException | ApiException _) {
      return true;
    }
    return survey.findsDockerSwarm(state);
  }
}
