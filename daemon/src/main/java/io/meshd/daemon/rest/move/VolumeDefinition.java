package io.meshd.daemon.rest.move;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.api.SourceKind;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineAnswer;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A volume as an Engine inspects it. */
record VolumeDefinition(JsonNode json) {
  /** On a copy: the ID of the move that has created it. */
  private static final String MOVE_LABEL = "meshd.move";

  static @Nullable VolumeDefinition find(Engine engine, String name) throws IOException {
    JsonNode json = engine.find(path(name));
    return json == null ? null : new VolumeDefinition(json);
  }

  static String path(String name) {
    return "/volumes/" + Engine.encoded(name);
  }

  SourceKind kind() {
    return json.path("Scope").asText().equals("global")
        ? SourceKind.SHARED
        : SourceKind.ofVolume(json.path("Driver").asText(), strings("Options"));
  }

  String directory() {
    return json.path("Mountpoint").asText();
  }

  @Nullable String moveId() {
    return strings("Labels").get(MOVE_LABEL);
  }

  /** Creates such a volume. If the name is taken, the Engine returns that volume instead. */
  VolumeDefinition create(Engine engine, String name, String moveId) throws IOException {
    Map<String, String> labels = strings("Labels");
    labels.put(MOVE_LABEL, moveId);
    Map<String, Object> request =
        Map.of(
            "Name",
            name,
            "Driver",
            json.path("Driver").asText(),
            "DriverOpts",
            strings("Options"),
            "Labels",
            labels);
    try (EngineAnswer answer = engine.call("POST", null, "/volumes/create", Json.bytes(request))) {
      return new VolumeDefinition(answer.json());
    }
  }

  private Map<String, String> strings(String field) {
    Map<String, String> all = new HashMap<>();
    json.path(field).forEachEntry((key, value) -> all.put(key, value.asText()));
    return all;
  }
}
