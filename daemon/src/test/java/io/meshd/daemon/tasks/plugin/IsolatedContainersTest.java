package io.meshd.daemon.tasks.plugin;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.tasks.engine.Engine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Asks a socket that answers as an Engine does. */
@Tag("root")
class IsolatedContainersTest {
  @Test
  void containerThatIsOnBridgeTooIsNotIsolated(@TempDir Path folder) throws IOException {
    Engine engine = new Engine(folder.resolve("engine"), folder.resolve("own"));
    List<BoundEndpoint> known = List.of(endpoint("inside"), endpoint("both"));
    try (ApiServer server =
        new ApiServer(new ApiServer.Settings(Map.of(), "1.12", "1.41", Duration.ofMinutes(1)))) {
      answer(server, "/version", Map.of("ApiVersion", "1.41", "MinAPIVersion", "1.12"));
      answer(
          server,
          "/networks",
          List.of(
              Map.of("Id", "on-secret"),
              Map.of("Id", "bridge", "Internal", false),
              Map.of("Id", "closed", "Internal", true)));
      answer(server, "/networks/on-secret", containers("inside", "both"));
      answer(server, "/networks/bridge", containers("both"));
      answer(server, "/networks/closed", containers("inside"));
      server.openUnix(folder.resolve("engine"));
      IsolatedContainers isolated = new IsolatedContainers(engine, () -> known);
      assertTrue(isolated.test(Path.of("/netns/inside")));
      assertFalse(isolated.test(Path.of("/netns/both")));
    }
    assertTrue(new IsolatedContainers(engine, () -> known).test(Path.of("/netns/both")), "unknown");
  }

  private static BoundEndpoint endpoint(String container) {
    return new BoundEndpoint(
        "e-" + container,
        "on-secret",
        "secret",
        "e1",
        null,
        "10.0.1.2",
        "",
        "",
        "/netns/" + container,
        0);
  }

  private static Map<String, Object> containers(String... ids) {
    return Map.of(
        "Containers",
        Stream.of(ids).collect(Collectors.toMap(id -> id, id -> Map.of("EndpointID", "e-" + id))));
  }

  private static void answer(ApiServer server, String path, Object document) {
    server.routes().add(Access.LOCAL, "GET", path, exchange -> exchange.respond(200, document));
  }
}
