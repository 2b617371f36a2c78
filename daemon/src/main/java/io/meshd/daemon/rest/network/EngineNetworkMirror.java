package io.meshd.daemon.rest.network;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.api.Networks;
import io.meshd.api.Paths;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeLocalNetwork;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineAnswer;
import io.meshd.daemon.tasks.plugin.EgressNetwork;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Mirrors the cluster's networks in the Docker Engine for its containers. A mirror has the same
 * name, our plugin as its driver, and the network's ID as option {@value #OPTION}. It is created
 * for the first container, and removed with the cluster's network or when that has a new ID.
 */
public final class EngineNetworkMirror {
  /** The option with the ID of the cluster's network, which the plugin reads. */
  private static final String OPTION = "mesh.network";

  /** The option that marks a mirror made by this daemon. */
  private static final String FOR = "mesh.for";

  private static final String TASKS = "tasks";

  public static final String DRIVER = "meshd";

  private static final Logger LOG = LoggerFactory.getLogger(EngineNetworkMirror.class);

  private final Engine engine;

  EngineNetworkMirror(Engine engine) {
    this.engine = engine;
  }

  public static boolean isOfPlugin(JsonNode network) {
    String driver = network.path("Driver").asText();
    return driver.equals(DRIVER) || driver.startsWith(DRIVER + ":");
  }

  /** Whether this daemon made the Engine's network as a mirror. */
  public static boolean isMadeHere(JsonNode network) {
    return isOfPlugin(network) && network.path("Options").path(FOR).asText().equals(TASKS);
  }

  /**
   * Whether the Engine's network is a mirror, or was one of a removed network. The latter is
   * removed with the last container on it.
   */
  static boolean isMirror(JsonNode network, ClusterState state) {
    return isMadeHere(network) || original(network, state) != null;
  }

  /**
   * The cluster's network that an Engine's network mirrors: by the ID in the options where this
   * daemon made the mirror, else by name, or by the Engine's ID for a network of a Docker Swarm.
   * Null for a mirror of a removed network, even if another network has its name now: containers on
   * that mirror cannot start on the other network.
   */
  static @Nullable NetworkRecord original(JsonNode network, ClusterState state) {
    if (isMadeHere(network)) {
      return state.networks().get(network.path("Options").path(OPTION).asText());
    }
    String id = network.path("Id").asText();
    String name = network.path("Name").asText();
    boolean ofPlugin = isOfPlugin(network);
    return state.networks().values().stream()
        .filter(
            one ->
                one.swarm() == null
                    ? ofPlugin && one.name().equals(name)
                    : one.swarm().id().equals(id))
        .findAny()
        .orElse(null);
  }

  /** The ID of the {@link #original}, even if that is removed; or null. */
  public static @Nullable String originalId(JsonNode network, ClusterState state) {
    if (isMadeHere(network)) {
      return network.path("Options").path(OPTION).asText();
    }
    NetworkRecord original = original(network, state);
    return original == null ? null : original.id();
  }

  /** The cluster's networks that have mirrors or instances, by the Engine's IDs. */
  public Map<String, Networks.Network> originals(ClusterState state) throws IOException {
    Map<String, Networks.Network> originals = new HashMap<>();
    for (JsonNode network : engine.document(Paths.NETWORKS)) {
      NetworkRecord original = original(network, state);
      if (original != null) {
        originals.put(network.path("Id").asText(), NetworkView.listed(original));
      }
      NodeLocalNetwork nodeLocal = NodeLocalNetworks.original(network, state);
      if (nodeLocal != null) {
        originals.put(network.path("Id").asText(), NetworkView.listed(nodeLocal));
      }
    }
    return originals;
  }

  /** The Engine's network of that ID, name or prefix, or null. */
  public @Nullable JsonNode find(String reference) throws IOException {
    String path = Paths.NETWORKS + "/" + Engine.encoded(reference);
    try (EngineAnswer answer = engine.call("GET", null, path, null)) {
      return answer.ok() ? answer.json() : null;
    }
  }

  /**
   * Creates the mirror of a network unless the Engine has it, and prepares its containers' egress.
   *
   * @throws ApiException 403 in Swarm's words when containers may not use the network, 409 when the
   *     Engine has another network of that name
   */
  public void ensure(NetworkRecord network, ClusterState state) throws IOException {
    if (!network.admitsContainers()) {
      throw notAttachable(network.name());
    }
    if (!network.internal()) {
      new EgressNetwork(engine).prepare(state);
    }
    Engine.MAKING_NETWORK.lock();
    try {
      makeUnlessThere(network);
    } finally {
      Engine.MAKING_NETWORK.unlock();
    }
  }

  static ApiException notAttachable(String name) {
    return new ApiException(
        403,
        "Could not attach to network %s: rpc error: code = PermissionDenied desc = network %s not manually attachable"
            .formatted(name, name));
  }

  private void makeUnlessThere(NetworkRecord network) throws IOException {
    JsonNode existing = find(network.name());
    if (existing != null && existing.path("Name").asText().equals(network.name())) {
      if (!isOfPlugin(existing)) {
        throw new ApiException(
            409,
            ("the Docker Engine on this node already has a different network named %s: remove"
                    + " one of the two")
                .formatted(network.name()));
      }
      if (existing.path("Options").path(OPTION).asText().equals(network.id())) {
        return;
      }
      remove(network.name());
    }
    Map<String, String> option = Map.of(OPTION, network.id());
    byte[] request =
        Json.bytes(
            Map.of(
                "Name", network.name(),
                "CheckDuplicate", true,
                "Driver", DRIVER,
                "Internal", network.internal(),
                "IPAM",
                    Map.of(
                        "Driver",
                        DRIVER,
                        "Options",
                        option,
                        "Config",
                        network.subnets().stream()
                            .map(subnet -> Map.of("Subnet", subnet.subnet()))
                            .toList()),
                "Options", Map.of(OPTION, network.id(), FOR, TASKS)));
    try (EngineAnswer answer = engine.call("POST", null, Paths.NETWORKS + "/create", request)) {
      var _ = answer.json();
    } catch (ApiException e) {
      // The Engine may first have carried out the request of a meshd that was restarted since.
      JsonNode made = find(network.name());
      if (made == null || !made.path("Options").path(OPTION).asText().equals(network.id())) {
        throw e;
      }
    }
  }

  /**
   * Removes the mirror, before the cluster's network is removed. Leaves it while a container is on
   * it, even a stopped one: the cluster may keep its network, and the container then needs the
   * mirror to start. {@code containers.OrphanContainers} removes it later.
   */
  void drop(NetworkRecord network) {
    try {
      JsonNode existing = engine.answers() ? find(network.name()) : null;
      if (existing != null
          && isOfPlugin(existing)
          && existing.path("Name").asText().equals(network.name())
          && !hasContainers(existing)) {
        remove(network.name());
      }
    } catch (IOException | ApiException e) {
      LOG.info(
          "cannot remove network {} from the Docker Engine yet: {}",
          network.name(),
          e.getMessage());
    }
  }

  /**
   * Removes a mirror of that name whose network the cluster no longer has. Nobody sees it, and the
   * stopped containers on it cannot start any more.
   */
  void dropRemoved(String name, ClusterState state) throws IOException {
    if (!isRemoved(name, state)) {
      return;
    }
    try {
      remove(name);
    } catch (ApiException e) {
      LOG.info("cannot remove network {} from the Docker Engine yet: {}", name, e.text());
    }
  }

  /** Whether the Engine has a mirror of that name whose network the cluster has removed. */
  public boolean isRemoved(String name, ClusterState state) throws IOException {
    JsonNode existing = find(name);
    return existing != null
        && state.cluster() != null // else not known yet
        && isMadeHere(existing)
        && existing.path("Name").asText().equals(name)
        && original(existing, state) == null;
  }

  /** Asks by the name too: a container that was never started does not have the network's ID. */
  private boolean hasContainers(JsonNode network) throws IOException {
    List<String> references = List.of(network.path("Id").asText(), network.path("Name").asText());
    String filter = Engine.query(Map.of("network", references));
    return !engine
        .document(Paths.CONTAINERS + "/json?all=true&limit=1&filters=" + filter)
        .isEmpty();
  }

  private void remove(String name) throws IOException {
    String path = Paths.NETWORKS + "/" + Engine.encoded(name);
    try (EngineAnswer answer = engine.call("DELETE", null, path, null)) {
      var _ = answer.json();
    }
  }
}
