package io.meshd.daemon.tasks.engine;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Networks;
import io.meshd.api.Paths;
import io.meshd.daemon.http.ApiException;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * This Engine's instances of the cluster's macvlan, ipvlan and bridge networks. An instance is an
 * ordinary local network of the same name, with the cluster's ID as a label. The Engine allows no
 * label beside {@code ConfigFrom}, so the settings of a config-only network are copied.
 */
public final class NetworkInstances {
  /** Label with the ID of the cluster's network. */
  public static final String LABEL = "io.meshd.network";

  /** Label with the Engine's ID of the config-only network, empty for none. */
  private static final String CONFIG_LABEL = "io.meshd.network.config";

  private static final String PROBE = "meshd-config-probe";

  private static final List<String> SETTINGS =
      List.of("EnableIPv4", "EnableIPv6", "IPAM", "Options");

  private final Engine engine;

  public NetworkInstances(Engine engine) {
    this.engine = engine;
  }

  /** The cluster's ID for one of the Engine's networks; empty if that is no instance. */
  public static String clusterId(JsonNode network) {
    return network.path("Labels").path(LABEL).asText();
  }

  /** The instance of a network, with its running containers; null if there is none. */
  public @Nullable JsonNode find(String id, String name) throws IOException {
    JsonNode found = named(name);
    return found != null && clusterId(found).equals(id) ? found : null;
  }

  private @Nullable JsonNode named(String name) throws IOException {
    JsonNode found =
        engine.find(Paths.NETWORKS + "/" + URLEncoder.encode(name, StandardCharsets.UTF_8));
    return found != null && found.path("Name").asText().equals(name) ? found : null;
  }

  /**
   * Creates the instance unless the Engine has it. Replaces that of an earlier network of this
   * name, and an idle one whose config-only network has been replaced.
   *
   * @throws ApiException if the config-only network is missing, or the Engine refuses
   */
  public void ensure(String id, Networks.CreateRequest network) throws IOException {
    Engine.MAKING_NETWORK.lock();
    try {
      JsonNode existing = named(network.name());
      JsonNode config = network.configNetwork().isEmpty() ? null : named(network.configNetwork());
      if (existing != null && clusterId(existing).equals(id) && !isOutdated(existing, config)) {
        return;
      }
      if (existing != null && clusterId(existing).isEmpty()) {
        throw new ApiException(
            409,
            "the Docker Engine on this node already has a different network named %s: remove one of the two"
                .formatted(network.name()));
      }
      ObjectNode request = request(id, network, config);
      if (existing != null) {
        remove(existing);
      }
      if (config != null && config.at("/IPAM/Config").isNull()) {
        request.set("IPAM", probeIpam(network));
      }
      var _ = create(request);
    } finally {
      Engine.MAKING_NETWORK.unlock();
    }
  }

  private JsonNode create(ObjectNode request) throws IOException {
    try (EngineAnswer answer =
        engine.call("POST", null, Paths.NETWORKS + "/create", Json.bytes(request))) {
      return answer.json();
    }
  }

  /**
   * Reads a config-only network's subnets from a temporary network that uses it. Engine 29 shows
   * only allocated subnets, and a config-only network allocates none.
   */
  private JsonNode probeIpam(Networks.CreateRequest network) throws IOException {
    JsonNode leftOver = named(PROBE);
    if (leftOver != null) {
      remove(leftOver);
    }
    ObjectNode request = namedRequest(PROBE, network);
    request.putObject("ConfigFrom").put("Network", network.configNetwork());
    JsonNode probe = create(request);
    try {
      return engine.document(Paths.NETWORKS + "/" + probe.path("Id").asText()).path("IPAM");
    } finally {
      remove(probe);
    }
  }

  private static ObjectNode namedRequest(String name, Networks.CreateRequest network) {
    ObjectNode request = Json.MAPPER.createObjectNode();
    request.put("Name", name).put("Driver", network.driverOrBridge());
    return request.put("CheckDuplicate", true).put("Internal", network.internal());
  }

  private static boolean isOutdated(JsonNode instance, @Nullable JsonNode config) {
    return config != null
        && instance.path("Containers").isEmpty()
        && !instance.path("Labels").path(CONFIG_LABEL).equals(config.path("Id"));
  }

  /** Without the network's own labels, by which a stack would take an instance for its network. */
  private static ObjectNode request(
      String id, Networks.CreateRequest network, @Nullable JsonNode config) {
    if (!network.configNetwork().isEmpty()
        && (config == null || !config.path("ConfigOnly").asBoolean())) {
      throw new ApiException(
          404,
          "configuration network \"%s\" does not exist on this node: create it with docker network create --config-only"
              .formatted(network.configNetwork()));
    }
    JsonNode settings = config == null ? Json.MAPPER.valueToTree(network) : config;
    ObjectNode request = namedRequest(network.name(), network);
    SETTINGS.forEach(name -> request.set(name, settings.get(name)));
    request.putObject("Labels").put(LABEL, id).put(CONFIG_LABEL, settings.path("Id").asText());
    return request;
  }

  /**
   * @throws ApiException while a container runs on it
   */
  public void remove(JsonNode instance) throws IOException {
    String path = Paths.NETWORKS + "/" + instance.path("Id").asText();
    try (EngineAnswer answer = engine.call("DELETE", null, path, null)) {
      var _ = answer.json();
    }
  }
}
