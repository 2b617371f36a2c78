package io.meshd.cli.node;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.ApiEnum;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import io.meshd.cli.command.Session;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.http.ApiFailure;
import io.meshd.cli.http.VersionedChange;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Changes nodes: reads the spec, and sends it back with the version that was read. */
final class NodeEditor {
  private NodeEditor() {}

  /**
   * Changes the spec of a node.
   *
   * @param change returns whether the spec is to be sent. Called again if the node was changed
   *     meanwhile
   * @return what {@code change} returned
   */
  static boolean edit(Session session, String name, Predicate<ObjectNode> change) {
    return VersionedChange.make(() -> editOnce(session, name, change));
  }

  private static boolean editOnce(Session session, String name, Predicate<ObjectNode> change) {
    ApiClient api = session.api();
    JsonNode node = api.getTree(NodeReference.path(api, name));
    ObjectNode spec =
        node.path("Spec") instanceof ObjectNode existing
            ? existing
            : Json.MAPPER.createObjectNode();
    JsonNode before = spec.deepCopy();
    if (!change.test(spec)) {
      return false;
    }
    String id = ApiClient.encode(node.path("ID").asText(name));
    if (Stream.of("Role", "Labels")
        .anyMatch(field -> !spec.path(field).equals(before.path(field)))) {
      warnOfWaits(session, id, spec);
    }
    long version = node.path("Version").path("Index").asLong();
    api.call("POST", "%s/%s/update?version=%d".formatted(Paths.NODES, id, version), spec);
    return true;
  }

  private static void warnOfWaits(Session session, String id, ObjectNode spec) {
    try {
      for (String line :
          session.api().post(Paths.EXCLUDED_SLOTS.replace("{id}", id), spec, String[].class)) {
        session.err().println("WARNING: " + line);
      }
    } catch (ApiFailure e) {
      // A leader of 0.9 lacks the route.
      if (!e.notFound()) {
        throw e;
      }
    }
  }

  /** Sets a field of the spec. Returns false if it has that value already. */
  static boolean set(Session session, String name, String field, ApiEnum value) {
    return edit(
        session,
        name,
        spec -> {
          boolean changes = !value.matches(spec.path(field).asText());
          spec.put(field, value.word());
          return changes;
        });
  }
}
