package io.meshd.daemon.tasks.container;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineAnswer;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** This package's calls to the Engine that answer with a whole document. */
final class EngineCalls {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  private final Engine engine;

  EngineCalls(Engine engine) {
    this.engine = engine;
  }

  Engine engine() {
    return engine;
  }

  JsonNode get(String pathAndQuery) throws IOException {
    return call("GET", pathAndQuery, null, LIMIT);
  }

  /** Null if the Engine has no such object. */
  @Nullable JsonNode find(String pathAndQuery) throws IOException {
    try {
      return get(pathAndQuery);
    } catch (RefusedException e) {
      if (e.notFound()) {
        return null;
      }
      throw e;
    }
  }

  JsonNode post(String pathAndQuery, @Nullable Object body) throws IOException {
    return call("POST", pathAndQuery, body, LIMIT);
  }

  JsonNode post(String pathAndQuery, @Nullable Object body, Duration limit) throws IOException {
    return call("POST", pathAndQuery, body, limit);
  }

  void delete(String pathAndQuery) throws IOException {
    var _ = call("DELETE", pathAndQuery, null, LIMIT);
  }

  /**
   * @throws RefusedException with the Engine's words
   * @throws IOException when the Engine does not answer, or not in time
   */
  private JsonNode call(String method, String pathAndQuery, @Nullable Object body, Duration limit)
      throws IOException {
    byte[] json = body == null ? null : Json.bytes(body);
    try (EngineAnswer answer = engine.ask(method, pathAndQuery, json, Map.of(), limit)) {
      return answer.json();
    } catch (ApiException e) {
      throw new RefusedException(e.status(), EngineErrors.withoutSecrets(e.text()));
    }
  }
}
