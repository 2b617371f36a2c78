package io.meshd.daemon.tasks.engine;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A container of the Engine that is no task, as it was when it was inspected.
 *
 * <p>A container lists its networks by name. Its first start on one adds the network's ID, and from
 * then on the Engine looks only for that ID (moby, daemon/container_operations.go).
 */
public record UserContainer(Engine engine, JsonNode inspected) {

  /** The IDs of the Engine's local networks have 64 characters. */
  private static final int SWARM_ID_LENGTH = 25;

  /** What a user can choose for a container on a network, and the Engine shows. */
  private static final List<String> CHOSEN =
      List.of("IPAMConfig", "Aliases", "Links", "DriverOpts", "GwPriority");

  /** Inspects a container; null if there is none, or if it is a task. */
  public static @Nullable UserContainer find(Engine engine, String reference) throws IOException {
    JsonNode found =
        reference.isEmpty()
            ? null
            : engine.find(
                Paths.CONTAINERS
                    + "/"
                    + Engine.encoded(reference.replaceFirst("^/", ""))
                    + "/json");
    return found == null || TaskContainers.isTask(found) ? null : new UserContainer(engine, found);
  }

  /** The running and stopped containers that list any of these network names. */
  public static List<UserContainer> on(Engine engine, Collection<String> networks)
      throws IOException {
    List<UserContainer> all = new ArrayList<>();
    for (JsonNode listed : engine.document(Paths.CONTAINERS + "/json?all=true")) {
      if (networks.stream().anyMatch(listed.at("/NetworkSettings/Networks")::has)
          && !TaskContainers.isTask(listed)) {
        UserContainer container = find(engine, listed.path("Id").asText());
        if (container != null) {
          all.add(container);
        }
      }
    }
    return all;
  }

  public String id() {
    return inspected.path("Id").asText();
  }

  public String name() {
    return inspected.path("Name").asText().replace("/", "");
  }

  /** True also while it is paused, or waits for a restart by its policy. */
  public boolean isRunning() {
    return inspected.at("/State/Running").asBoolean();
  }

  /** The names of its networks. */
  public List<String> networks() {
    return inspected
        .at("/NetworkSettings/Networks")
        .propertyStream()
        .map(Map.Entry::getKey)
        .toList();
  }

  /** The networks of a stopped container for which it has no ID, or that of a Docker Swarm. */
  public List<String> unboundNetworks() {
    return networks().stream()
        .filter(name -> !isRunning() && (networkId(name).isEmpty() || hasDockerSwarmId(name)))
        .toList();
  }

  /** Whether it last ran on a Docker Swarm's network of this name. */
  public boolean hasDockerSwarmId(String network) {
    return networkId(network).length() == SWARM_ID_LENGTH;
  }

  /** Whether it has an interface on the network. */
  public boolean isAttached(String network) {
    return isRunning() && !endpoint(network).path("EndpointID").asText().isEmpty();
  }

  /** The Engine's ID of a network; empty before the container's first start on it. */
  public String networkId(String network) {
    return endpoint(network).path("NetworkID").asText();
  }

  private JsonNode endpoint(String network) {
    return inspected.at("/NetworkSettings/Networks").path(network);
  }

  /** The addresses, aliases and options that the user chose for a network. */
  public ObjectNode settings(String network) {
    ObjectNode settings = Json.MAPPER.createObjectNode();
    JsonNode endpoint = endpoint(network);
    CHOSEN.stream()
        .filter(endpoint::hasNonNull)
        .forEach(key -> settings.set(key, endpoint.get(key)));
    return settings;
  }

  /**
   * Connects the stopped container to whichever network has this name at its next start, with the
   * same settings. If the Engine no longer has the network of the stored ID, this replaces the
   * entry in one step, so an interruption loses nothing.
   */
  public void connectByName(String network) throws IOException {
    post(network, "connect", Map.of("Container", id(), "EndpointConfig", settings(network)));
  }

  /** Disconnects it, also from a network that the Engine no longer has. */
  public void disconnect(String network) throws IOException {
    post(network, "disconnect", Map.of("Container", id(), "Force", true));
  }

  private void post(String network, String verb, Map<String, Object> body) throws IOException {
    String path = Paths.NETWORKS + "/" + Engine.encoded(network) + "/" + verb;
    try (EngineAnswer answer = engine.call("POST", null, path, Json.bytes(body))) {
      var _ = answer.json();
    }
  }
}
