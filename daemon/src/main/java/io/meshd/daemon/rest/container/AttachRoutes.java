package io.meshd.daemon.rest.container;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import io.meshd.daemon.cluster.control.SwarmControl;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.JsonBody;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.rest.network.EngineNetworkMirror;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineAnswer;
import io.meshd.daemon.tasks.engine.NoEngineException;
import io.meshd.daemon.tasks.engine.UserContainer;
import java.io.IOException;
import java.util.List;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Attaches the Engine's containers to networks of the cluster: creates the mirror in the Engine
 * first, and replaces the cluster's network IDs in the request by names, which the Engine knows.
 */
final class AttachRoutes {
  private static final Logger LOG = LoggerFactory.getLogger(AttachRoutes.class);

  private final SwarmControl control;
  private final Engine engine;
  private final EngineNetworkMirror mirror;
  private final ContainerNetworks networks;
  private final EngineRoutes relay;
  private final UnaryOperator<String> mountSources;

  /** {@code mountSources}: gives the path that a new container mounts in place of another. */
  AttachRoutes(
      SwarmControl control,
      Engine engine,
      EngineNetworkMirror mirror,
      EngineRoutes relay,
      UnaryOperator<String> mountSources) {
    this.mountSources = mountSources;
    this.control = control;
    this.engine = engine;
    this.mirror = mirror;
    this.networks = new ContainerNetworks(control, engine, mirror);
    this.relay = relay;
  }

  void addTo(Routes routes) {
    routes.add(Access.LOCAL, "POST", Paths.CONTAINERS + "/create", this::create);
    routes.add(Access.LOCAL, "POST", Paths.CONTAINERS + "/{id}/start", this::start);
    routes.add(Access.LOCAL, "POST", Paths.CONTAINERS + "/{id}/restart", this::start);
    routes.add(
        Access.LOCAL, "POST", Paths.MESH + Paths.CONTAINERS + "/{id}/prepare", this::prepare);
    routes.add(
        Access.LOCAL,
        "POST",
        Paths.NETWORKS + "/{id}/connect",
        exchange -> attach(exchange, "connect"));
    routes.add(
        Access.LOCAL,
        "POST",
        Paths.NETWORKS + "/{id}/disconnect",
        exchange -> attach(exchange, "disconnect"));
  }

  /** Gives the container its networks, then passes the request on. */
  private void start(Exchange exchange) throws IOException, InterruptedException {
    Engine.JOINING_NETWORK.readLock().lock();
    try {
      UserContainer container =
          engine.answers() ? UserContainer.find(engine, exchange.param("id")) : null;
      if (container != null) {
        prepareStart(container);
      }
      relay.passOrRefuse(exchange);
    } finally {
      Engine.JOINING_NETWORK.readLock().unlock();
    }
  }

  private void prepareStart(UserContainer container) throws IOException {
    try {
      networks.prepare(container);
    } catch (ApiException e) {
      // With --rm the client waits for the removal, which follows only the Engine's own failure.
      if (!container.inspected().at("/HostConfig/AutoRemove").asBoolean()) {
        throw e;
      }
      LOG.warn("cannot attach container {} to its networks: {}", container.name(), e.text());
    }
  }

  private void prepare(Exchange exchange) throws IOException {
    Engine.JOINING_NETWORK.readLock().lock();
    try {
      UserContainer container = UserContainer.find(engine, exchange.param("id"));
      if (container != null) {
        networks.prepare(container);
      }
      exchange.respond(204, null);
    } catch (NoEngineException e) {
      throw new ApiException(503, String.valueOf(e.getMessage()));
    } finally {
      Engine.JOINING_NETWORK.readLock().unlock();
    }
  }

  private void attach(Exchange exchange, String verb) throws IOException, InterruptedException {
    control.catchUp();
    String reference = exchange.param("id");
    String path = exchange.path();
    byte[] body = exchange.body();
    Engine.JOINING_NETWORK.readLock().lock();
    try {
      String network = networks.clusterNetwork(reference, verb.equals("connect"));
      if (network != null) {
        path = Paths.NETWORKS + "/" + Engine.encoded(network) + "/" + verb;
      }
      JsonNode request = tree(body);
      JsonNode endpoint = JsonBody.field(request, "EndpointConfig");
      if (network != null) {
        networks.checkAddresses(network, endpoint);
      }
      if ((network != null || (isCopied(endpoint) && isOfPlugin(reference)))
          && removeOwn(endpoint)) {
        body = Json.bytes(request);
      }
      UserContainer container =
          verb.equals("connect")
              ? UserContainer.find(engine, JsonBody.field(request, "Container").asText())
              : null;
      if (container == null) {
        engine.pass(exchange, path, body);
      } else {
        connect(exchange, container, network == null ? reference : network, path, body);
      }
    } catch (NoEngineException e) {
      throw new ApiException(503, String.valueOf(e.getMessage()));
    } finally {
      Engine.JOINING_NETWORK.readLock().unlock();
    }
  }

  /**
   * Connects a container. If it is on the network already, Docker Swarm refuses a running one and
   * replaces the settings of a stopped one. For a mirror, the Engine would ignore the new settings.
   */
  private void connect(
      Exchange exchange, UserContainer container, String network, String path, byte[] body)
      throws IOException, InterruptedException {
    JsonNode joined = container.networks().contains(network) ? mirror.find(network) : null;
    boolean again = joined != null && ContainerNetworks.isMadeHere(joined);
    if (again && container.isAttached(network)) {
      throw new ApiException(
          409, "%s is already attached to network %s".formatted(container.name(), network));
    }
    if (container.isRunning()) {
      // Engine 28 would fail too, but keep the network in the container's settings.
      if (mirror.isRemoved(network, control.state())) {
        throw new ApiException(404, "network " + network + " not found");
      }
      networks.prepare(container);
    }
    if (!again || container.isRunning()) {
      engine.pass(exchange, path, body);
      return;
    }
    container.disconnect(network);
    try (EngineAnswer answer = engine.call("POST", exchange.apiVersion(), path, body)) {
      if (!answer.ok()) {
        container.connectByName(network);
      }
      answer.answer(exchange);
    }
  }

  /** Whether a reference is the Engine's ID of a mirror, which the Engine's own socket shows. */
  private boolean isOfPlugin(String reference) throws IOException {
    JsonNode found = mirror.find(reference);
    return found != null && EngineNetworkMirror.isOfPlugin(found);
  }

  /** Whether a client took the settings from a running container, as Portainer's Recreate does. */
  private static boolean isCopied(JsonNode endpoint) {
    return !endpoint.path("EndpointID").asText("").isEmpty();
  }

  /**
   * Removes what a client has taken from the inspect of a container: the network's ID, which the
   * Engine does not know, and the MAC address of a running container. The plugin would refuse that,
   * because a MAC address follows from the IP address.
   *
   * @return whether there was something to remove
   */
  private static boolean removeOwn(JsonNode endpoint) {
    int before = endpoint.size();
    if (endpoint instanceof ObjectNode settings) {
      settings.remove("NetworkID");
      if (isCopied(endpoint)) {
        settings.remove("MacAddress");
      }
    }
    return endpoint.size() < before;
  }

  private void create(Exchange exchange) throws IOException, InterruptedException {
    control.catchUp();
    Engine.JOINING_NETWORK.readLock().lock();
    try {
      byte[] body = exchange.body();
      JsonNode request = tree(body);
      JsonNode hostConfig = JsonBody.field(request, "HostConfig");
      boolean changed = renameInMode(hostConfig);
      changed |= BindMounts.replaceSources(hostConfig, mountSources);
      changed |=
          editEndpoints(
              JsonBody.field(JsonBody.field(request, "NetworkingConfig"), "EndpointsConfig"));
      ContainerWarnings.create(engine, exchange, request, changed ? Json.bytes(request) : body);
    } catch (NoEngineException e) {
      throw new ApiException(503, String.valueOf(e.getMessage()));
    } finally {
      Engine.JOINING_NETWORK.readLock().unlock();
    }
  }

  /** The body as JSON, or an empty object: the Engine itself refuses an invalid body. */
  private static JsonNode tree(byte[] body) throws IOException {
    try {
      return Json.MAPPER.readTree(body);
    } catch (JsonProcessingException _) {
      return Json.MAPPER.createObjectNode();
    }
  }

  private boolean renameInMode(JsonNode hostConfig) throws IOException {
    String mode = JsonBody.field(hostConfig, "NetworkMode").asText();
    String network = networks.clusterNetwork(mode, true);
    if (network == null) {
      return false;
    }
    if (mode.equals(network) || !(hostConfig instanceof ObjectNode object)) {
      return false;
    }
    object.put("NetworkMode", network);
    return true;
  }

  private boolean editEndpoints(JsonNode config) throws IOException {
    boolean changed = false;
    if (config instanceof ObjectNode object) {
      for (String reference : List.copyOf(object.propertyStream().map(e -> e.getKey()).toList())) {
        String network = networks.clusterNetwork(reference, true);
        if (network != null) {
          JsonNode endpoint = object.path(reference);
          networks.checkAddresses(network, endpoint);
          changed |= removeOwn(endpoint);
          if (!reference.equals(network)) {
            object.set(network, object.remove(reference));
            changed = true;
          }
        }
      }
    }
    return changed;
  }
}
