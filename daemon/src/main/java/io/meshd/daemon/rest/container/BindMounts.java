package io.meshd.daemon.rest.container;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.daemon.http.JsonBody;
import java.util.function.UnaryOperator;

/** Edits the host's paths that a request to create a container mounts. */
final class BindMounts {
  private BindMounts() {}

  /**
   * Replaces the sources in {@code Binds} ({@code -v}) and {@code Mounts} ({@code --mount}).
   *
   * @return whether one has changed
   */
  static boolean replaceSources(JsonNode hostConfig, UnaryOperator<String> sources) {
    boolean changed = false;
    if (JsonBody.field(hostConfig, "Binds") instanceof ArrayNode binds) {
      for (int i = 0; i < binds.size(); i++) {
        String[] parts = binds.get(i).asText().split(":", 2);
        // Without a colon it is the target of an anonymous volume.
        String source = parts.length == 2 ? sources.apply(parts[0]) : parts[0];
        if (!source.equals(parts[0])) {
          binds.set(i, source + ":" + parts[1]);
          changed = true;
        }
      }
    }
    for (JsonNode mount : JsonBody.field(hostConfig, "Mounts")) {
      if (mount instanceof ObjectNode object
          && JsonBody.field(mount, "Type").asText().equals("bind")) {
        String asked = JsonBody.field(mount, "Source").asText();
        String source = sources.apply(asked);
        if (!source.equals(asked)) {
          object.put("Source", source);
          changed = true;
        }
      }
    }
    return changed;
  }
}
