package io.meshd.daemon.tasks.container;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MappingIterator;
import io.meshd.api.Json;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineAnswer;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * Tells whether a container has exited because the Engine stopped it, while meshd did not get the
 * Engine's events. Servers exit with 0 then. Without live-restore, dockerd stops its containers
 * when it shuts down, and when it starts after a crash.
 */
final class EngineStop {
  /** How many events dockerd keeps in memory (moby, daemon/events). */
  static final int KEPT_EVENTS = 256;

  private static final Duration LIMIT = Duration.ofSeconds(60);

  private EngineStop() {}

  /**
   * {@code watched}: whether this daemon has seen the container run, and so would have seen the
   * signal of a shutdown. Otherwise an exit before the Engine's start counts as one.
   */
  static boolean hasStopped(EngineCalls calls, String id, boolean watched) throws IOException {
    try {
      if (hasLiveRestore(calls)) {
        return false;
      }
      List<JsonNode> events = keptEvents(calls.engine());
      List<String> own =
          events.stream()
              .filter(event -> event.at("/Actor/ID").asText().equals(id))
              .map(event -> event.path("Action").asText())
              .toList();
      boolean startedSince = events.size() < KEPT_EVENTS && own.isEmpty();
      return (own.contains("kill") && !own.contains("start")) || (startedSince && !watched);
    } catch (RefusedException | ApiException _) {
      return false; // an authorization plugin may forbid these calls
    }
  }

  static boolean hasLiveRestore(EngineCalls calls) throws IOException {
    return calls.get("/info").path("LiveRestoreEnabled").asBoolean();
  }

  static List<JsonNode> keptEvents(Engine engine) throws IOException {
    Instant now = Instant.now();
    String query = "/events?since=1&until=%d.%09d".formatted(now.getEpochSecond(), now.getNano());
    try (EngineAnswer answer = engine.ask("GET", query, null, Map.of(), LIMIT);
        MappingIterator<JsonNode> each =
            Json.MAPPER.readerFor(JsonNode.class).readValues(answer.okBody())) {
      return each.readAll();
    }
  }
}
