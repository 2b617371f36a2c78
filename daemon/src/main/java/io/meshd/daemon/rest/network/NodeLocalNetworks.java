package io.meshd.daemon.rest.network;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Networks;
import io.meshd.api.Paths;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeLocalNetwork;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.NetworkInstances;
import io.meshd.daemon.tasks.engine.NoEngineException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Joins the cluster's {@link NodeLocalNetwork}s with their instances in this node's Engine. */
public final class NodeLocalNetworks {
  private static final Logger LOG = LoggerFactory.getLogger(NodeLocalNetworks.class);

  /** What an inspected network takes from its instance. */
  private static final List<String> OF_INSTANCE =
      List.of("EnableIPv6", "IPAM", "Options", "Containers", "Status");

  private final Engine engine;
  private final NetworkInstances instances;

  public NodeLocalNetworks(Engine engine) {
    this.engine = engine;
    this.instances = new NetworkInstances(engine);
  }

  /** The cluster's network of which the Engine's is an instance, or null. */
  static @Nullable NodeLocalNetwork original(JsonNode engines, ClusterState state) {
    return state.nodeLocalNetworks().get(NetworkInstances.clusterId(engines));
  }

  /** The network in detail: on a node with an instance, with its addressing and containers. */
  JsonNode inspected(NodeLocalNetwork network) throws IOException {
    ObjectNode view = Json.MAPPER.valueToTree(NetworkView.listed(network));
    JsonNode instance = instance(network);
    if (instance != null) {
      OF_INSTANCE.stream()
          .filter(instance::has)
          .forEach(name -> view.set(name, instance.get(name)));
    }
    return LocalNetworks.withPlainGateways(view);
  }

  private @Nullable JsonNode instance(NodeLocalNetwork network) throws IOException {
    try {
      return instances.find(network.id(), network.name());
    } catch (NoEngineException _) {
      return null;
    }
  }

  /**
   * Prepares a network for a container that a user runs.
   *
   * @throws ApiException 403 if it is not attachable
   */
  public void ensure(NodeLocalNetwork network) throws IOException {
    if (!Boolean.TRUE.equals(network.request().attachable())) {
      throw EngineNetworkMirror.notAttachable(network.name());
    }
    instances.ensure(network.id(), network.request());
  }

  /** The names of the containers that run on this node's instance, and are not tasks. */
  List<String> usersContainers(NodeLocalNetwork network) throws IOException {
    JsonNode instance = instance(network);
    if (instance == null) {
      return List.of();
    }
    String filter = Engine.query(Map.of("network", List.of(instance.path("Id").asText())));
    return engine
        .document(Paths.CONTAINERS + "/json?filters=" + filter)
        .valueStream()
        .filter(one -> !one.path("Labels").has("com.docker.swarm.task.id"))
        .map(one -> one.path("Names").path(0).asText().replaceFirst("^/", ""))
        .toList();
  }

  /**
   * Removes this node's instance before a network is removed. One with stopping tasks is removed
   * after their containers.
   */
  void dropInstance(NodeLocalNetwork network) throws IOException {
    JsonNode instance = instance(network);
    if (instance == null) {
      return;
    }
    try {
      instances.remove(instance);
    } catch (ApiException e) {
      LOG.info("cannot remove network {} from the Docker Engine yet: {}", network.name(), e.text());
    }
  }

  /** Warns of addresses that several nodes would assign on one LAN. */
  static List<String> warnings(Networks.CreateRequest request) {
    Networks.Ipam ipam = request.ipam();
    return request.driverOrBridge().equals("bridge")
            || ipam == null
            || ipam.config() == null
            || ipam.config().isEmpty()
        ? List.of()
        : List.of(
            "each node assigns the addresses of this subnet by itself, so containers on different nodes may get the same one: give each node its own --ip-range with --config-only, and use --config-from");
  }
}
