package io.meshd.cli.swarm.migration;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Makes the spec that a service of a Docker Swarm gets here. Networks are named instead of
 * identified, constraints on a node's ID become constraints on its hostname, and ports that the
 * Swarm had chosen stay the same. References to secrets and configs keep their old IDs.
 */
final class ServiceTranslation {
  private static final Pattern BY_NODE_ID =
      Pattern.compile("\\s*node\\.id\\s*(==|!=)\\s*(\\S+)\\s*", Pattern.CASE_INSENSITIVE);

  private final Map<String, String> networks;
  private final Map<String, String> hostnames;

  /**
   * @param networks names by ID
   * @param hostnames of nodes, by ID
   */
  ServiceTranslation(Map<String, String> networks, Map<String, String> hostnames) {
    this.networks = networks;
    this.hostnames = hostnames;
  }

  /** {@code notes}: what is not as it was. */
  record Translated(ObjectNode spec, List<String> notes) {}

  /** {@code chosen}: the service's present or previous spec. */
  Translated translate(JsonNode service, JsonNode chosen) {
    ObjectNode spec =
        chosen instanceof ObjectNode found ? found.deepCopy() : Json.MAPPER.createObjectNode();
    List<String> notes = new ArrayList<>();
    nameNetworks(spec.path("Networks"));
    nameNetworks(spec.path("TaskTemplate").path("Networks"));
    if (spec.path("TaskTemplate").path("Placement").path("Constraints") instanceof ArrayNode all) {
      for (int i = 0; i < all.size(); i++) {
        all.set(i, constraint(all.get(i).asText(), notes));
      }
    }
    keepPorts(spec.path("EndpointSpec").path("Ports"), service.path("Endpoint").path("Ports"));
    return new Translated(spec, notes);
  }

  /** Gives references to secrets and configs the IDs that these have here. */
  static void identify(ObjectNode spec, Map<String, String> ids) {
    JsonNode container = spec.path("TaskTemplate").path("ContainerSpec");
    identify(container.path("Secrets"), "SecretID", ids);
    identify(container.path("Configs"), "ConfigID", ids);
  }

  private static void identify(JsonNode references, String field, Map<String, String> ids) {
    for (JsonNode reference : references) {
      String id = ids.get(reference.path(field).asText());
      if (id != null && reference instanceof ObjectNode object) {
        object.put(field, id);
      }
    }
  }

  private void nameNetworks(JsonNode attachments) {
    for (JsonNode attachment : attachments) {
      String name = networks.get(attachment.path("Target").asText());
      if (name != null && attachment instanceof ObjectNode object) {
        object.put("Target", name);
      }
    }
  }

  private String constraint(String text, List<String> notes) {
    Matcher byId = BY_NODE_ID.matcher(text);
    if (!byId.matches()) {
      return text;
    }
    String hostname = hostnames.get(byId.group(2));
    if (hostname == null) {
      notes.add("unknown node ID in constraint " + text.strip());
      return text;
    }
    String renamed = "node.hostname" + byId.group(1) + hostname;
    notes.add("constraint %s becomes %s".formatted(text.strip(), renamed));
    return renamed;
  }

  /** Sets the published ports that the spec leaves to the Swarm to those that it has chosen. */
  private static void keepPorts(JsonNode wanted, JsonNode allocated) {
    List<JsonNode> free = new ArrayList<>();
    allocated.forEach(free::add);
    wanted.forEach(free::remove);
    for (JsonNode port : wanted) {
      if (port instanceof ObjectNode object && port.path("PublishedPort").asInt() == 0) {
        free.stream()
            .filter(chosen -> sameTarget(chosen, port))
            .findFirst()
            .ifPresent(
                chosen -> {
                  free.remove(chosen);
                  object.set("PublishedPort", chosen.path("PublishedPort"));
                });
      }
    }
  }

  private static boolean sameTarget(JsonNode port, JsonNode other) {
    return port.path("PublishedPort").asInt() != 0
        && List.of("Protocol", "TargetPort", "PublishMode").stream()
            .allMatch(field -> port.path(field).equals(other.path(field)));
  }
}
