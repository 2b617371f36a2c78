package io.meshd.daemon.tasks.container;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.SourceKind;
import io.meshd.daemon.tasks.engine.Engine;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A volume that the Engine has.
 *
 * @param mountpoint may be empty while a plugin has not mounted the volume
 */
record EngineVolume(String driver, boolean global, String mountpoint, Map<String, String> options) {

  /** Null if the Engine has no such volume. Creates none. */
  static @Nullable EngineVolume find(String name, EngineCalls calls) throws IOException {
    JsonNode volume = calls.find("/volumes/" + Engine.encoded(name));
    if (volume == null) {
      return null;
    }
    Map<String, String> options = new HashMap<>();
    volume.path("Options").forEachEntry((key, value) -> options.put(key, value.asText()));
    return new EngineVolume(
        volume.path("Driver").asText(),
        volume.path("Scope").asText().equals("global"),
        volume.path("Mountpoint").asText(),
        options);
  }

  /** The kind, without a look at the node's file systems. */
  SourceKind kind() {
    return global ? SourceKind.SHARED : SourceKind.ofVolume(driver, options);
  }

  /** The directory that the volume is a bind mount of, or null. */
  @Nullable String boundPath() {
    return SourceKind.boundPath(driver, options);
  }
}
