package io.meshd.daemon.rest;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import io.meshd.daemon.control.SwarmControl;
import io.meshd.daemon.docker.engine.Engine;
import io.meshd.daemon.docker.engine.NoEngineException;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.JsonBody;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeLocalNetwork;
import java.io.IOException;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Attaches the Engine's containers to networks of the cluster: creates the mirror in the Engine
 * first, and replaces the cluster's network IDs in the request by names, which the Engine knows.
 */
final class AttachRoutes {
  /** The length of IDs in tables. Shorter ones could be names of the Engine's networks. */
  private static final int SHORT_ID = 12;

  private final SwarmControl control;
  private final Engine engine;
  private final EngineNetworkMirror mirror;
  private final NodeLocalNetworks nodeLocal;
  private final UnaryOperator<String> mountSources;

  /** {@code mountSources}: gives the path that a new container mounts in place of another. */
  AttachRoutes(
      SwarmControl control,
      Engine engine,
      EngineNetworkMirror mirror,
      UnaryOperator<String> mountSources) {
    this.mountSources = mountSources;
    this.control = control;
    this.engine = engine;
    this.mirror = mirror;
    this.nodeLocal = new NodeLocalNetworks(engine);
  }

  void addTo(Routes routes) {
    routes.add(Access.LOCAL, "POST", Paths.CONTAINERS + "/create", this::create);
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

  /**
   * The name of the cluster's network of that name, ID, or ID as {@code network ls} shows it; null
   * for another network.
   *
   * @param joins whether a container joins it, so that the Engine must have it
   */
  private @Nullable String clusterNetwork(String reference, boolean joins) throws IOException {
    ClusterState state = control.state();
    for (NetworkRecord network : state.networks().values()) {
      if (names(reference, network.id(), network.name())) {
        if (joins) {
          mirror.ensure(network);
        }
        return network.name();
      }
    }
    for (NodeLocalNetwork network : state.nodeLocalNetworks().values()) {
      if (names(reference, network.id(), network.name())) {
        if (joins) {
          nodeLocal.ensure(network);
        }
        return network.name();
      }
    }
    return null;
  }

  private static boolean names(String reference, String id, String name) {
    return name.equals(reference) || (reference.length() >= SHORT_ID && id.startsWith(reference));
  }

  private void attach(Exchange exchange, String verb) throws IOException, InterruptedException {
    control.catchUp();
    String reference = exchange.param("id");
    String path = exchange.path();
    byte[] body = exchange.body();
    Engine.JOINING_NETWORK.readLock().lock();
    try {
      String network = clusterNetwork(reference, verb.equals("connect"));
      if (network != null) {
        path = Paths.NETWORKS + "/" + Lookup.encoded(network) + "/" + verb;
      }
      JsonNode request = tree(body);
      JsonNode endpoint = JsonBody.field(request, "EndpointConfig");
      if ((network != null || (isCopied(endpoint) && isOfPlugin(reference)))
          && removeOwn(endpoint)) {
        body = Json.bytes(request);
      }
      engine.pass(exchange, path, body);
    } catch (NoEngineException e) {
      throw new ApiException(503, String.valueOf(e.getMessage()));
    } finally {
      Engine.JOINING_NETWORK.readLock().unlock();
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
    String network = clusterNetwork(mode, true);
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
        String network = clusterNetwork(reference, true);
        if (network != null) {
          JsonNode endpoint = object.path(reference);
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
