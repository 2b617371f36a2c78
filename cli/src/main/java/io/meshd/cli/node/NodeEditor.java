package io.meshd.cli.node;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.ApiEnum;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.http.VersionedChange;
import java.util.function.Predicate;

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
  static boolean edit(ApiClient api, String name, Predicate<ObjectNode> change) {
    return VersionedChange.make(() -> editOnce(api, name, change));
  }

  private static boolean editOnce(ApiClient api, String name, Predicate<ObjectNode> change) {
    JsonNode node = api.getTree(NodeReference.path(api, name));
    ObjectNode spec =
        node.path("Spec") instanceof ObjectNode existing
            ? existing
            : Json.MAPPER.createObjectNode();
    if (!change.test(spec)) {
      return false;
    }
    String id = ApiClient.encode(node.path("ID").asText(name));
    long version = node.path("Version").path("Index").asLong();
    api.call("POST", "%s/%s/update?version=%d".formatted(Paths.NODES, id, version), spec);
    return true;
  }

  /** Sets a field of the spec. Returns false if it has that value already. */
  static boolean set(ApiClient api, String name, String field, ApiEnum value) {
    return edit(
        api,
        name,
        spec -> {
          boolean changes = !value.matches(spec.path(field).asText());
          spec.put(field, value.word());
          return changes;
        });
  }
}
