package io.meshd.cli.swarm.migration;

import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.JsonLimits;
import io.meshd.cli.grammar.Failure;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A Docker Swarm as its API describes it, in one JSON object: {@code Swarm}, and lists of {@code
 * Networks}, {@code Configs}, {@code Secrets}, {@code Nodes}, {@code Services}, {@code Tasks} and
 * {@code Containers}. Saved to a file it has the number of its {@code Format}, which later versions
 * read as well.
 */
record ImportFile(JsonNode root) {
  private static final int FORMAT = 1;

  static ImportFile of(ObjectNode root) {
    root.put("Format", FORMAT);
    return new ImportFile(root);
  }

  static ImportFile parse(Path file, byte[] content) {
    JsonNode root;
    try {
      root = Json.MAPPER.readTree(content);
    } catch (JsonProcessingException e) {
      JsonLocation at = e.getLocation();
      String place =
          at == null ? "" : " line %d, column %d".formatted(at.getLineNr(), at.getColumnNr());
      throw new Failure("%s%s: invalid JSON: %s".formatted(file, place, JsonLimits.reason(e)));
    } catch (IOException e) {
      throw unusable(file);
    }
    int format = root.path("Format").asInt();
    if (format < 1 || !root.path("Swarm").isObject()) {
      throw unusable(file);
    }
    if (format > FORMAT) {
      throw new Failure(
          "%s was saved by a newer version of meshctl: use that version to import it"
              .formatted(file));
    }
    for (String list : List.of("Configs", "Secrets", "Nodes", "Services")) {
      if (!root.path(list).valueStream().allMatch(object -> object.path("Spec").isObject())) {
        throw new Failure("%s is corrupt: one of its %s has no Spec".formatted(file, list));
      }
    }
    return new ImportFile(root);
  }

  private static Failure unusable(Path file) {
    return new Failure(
        "%s is not a saved Docker Swarm: create one with meshctl swarm import --save"
            .formatted(file));
  }

  byte[] bytes() {
    return Json.bytes(root);
  }

  JsonNode swarm() {
    return root.path("Swarm");
  }

  Stream<JsonNode> networks() {
    return sorted("Networks", "/Name");
  }

  Stream<JsonNode> configs() {
    return sorted("Configs", "/Spec/Name");
  }

  Stream<JsonNode> secrets() {
    return sorted("Secrets", "/Spec/Name");
  }

  Stream<JsonNode> nodes() {
    return sorted("Nodes", "/Description/Hostname");
  }

  /** The hostname of a node; empty for one that was removed. */
  Optional<String> hostname(String nodeId) {
    return nodes()
        .filter(node -> node.path("ID").asText().equals(nodeId))
        .map(ClusterObjects::hostname)
        .findAny();
  }

  Stream<JsonNode> services() {
    return sorted("Services", "/Spec/Name");
  }

  /** The {@link AttachedContainers}; files of earlier versions have none. */
  Stream<JsonNode> containers() {
    return sorted("Containers", "/Name");
  }

  /** Whether the tasks are known: files of earlier versions do not have them. */
  boolean hasTasks() {
    return root.has("Tasks");
  }

  /** A service's tasks, ended ones too, with their place and state only. */
  Stream<JsonNode> tasksOf(JsonNode service) {
    return root.path("Tasks")
        .valueStream()
        .filter(task -> task.path("ServiceID").equals(service.path("ID")));
  }

  /** Sorts a list by name: an Engine gives it in another order each time. */
  private Stream<JsonNode> sorted(String list, String name) {
    return root.path(list)
        .valueStream()
        .sorted(Comparator.comparing(object -> object.at(name).asText()));
  }
}
