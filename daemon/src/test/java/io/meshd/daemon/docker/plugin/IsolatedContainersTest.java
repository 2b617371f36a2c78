package io.meshd.daemon.docker.plugin;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Networks;
import io.meshd.daemon.docker.engine.Engine;
import io.meshd.daemon.docker.plugin.ContainerNames.Shown;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.state.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Asks a socket that answers as an Engine does. */
@Tag("root")
class IsolatedContainersTest {
  private final TestCluster cluster = TestCluster.of(1);

  @Test
  void containerThatIsOnBridgeTooIsNotIsolated(@TempDir Path folder) throws IOException {
    var secret =
        new Networks.CreateRequest(
            "secret", null, null, null, null, null, null, true, true, null, null, null, null, null);
    cluster.done(TestCluster.createNetwork("secret", secret));
    cluster.done(TestCluster.createNetwork("open", "open"));
    Map<String, Shown> docker =
        Map.of(
            "e-inside", new Shown("inside", "a"),
            "e-both", new Shown("both", "b"),
            "e-other", new Shown("other", "c"));
    List<Set<String>> reported = new ArrayList<>();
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
      Engine engine = new Engine(folder.resolve("engine"), folder.resolve("own"));
      IsolatedContainers isolated = new IsolatedContainers(engine, reported::add);
      BoundEndpoint other = endpoint("other", "open");
      isolated.report(
          List.of(endpoint("inside", "secret"), endpoint("both", "secret"), other),
          docker,
          cluster.state());
      isolated.report(List.of(other), docker, cluster.state());
    }
    assertEquals(List.of(Set.of("inside-1"), Set.of()), reported);
  }

  private static BoundEndpoint endpoint(String container, String network) {
    return new BoundEndpoint(
        "e-" + container,
        "on-" + network,
        network,
        container + "-1",
        null,
        "10.0.1.2",
        "",
        "",
        null,
        0);
  }

  private static Map<String, Object> containers(String... ids) {
    return Map.of(
        "Containers", Stream.of(ids).collect(Collectors.toMap(id -> id, id -> Map.of("Name", id))));
  }

  private static void answer(ApiServer server, String path, Object document) {
    server.routes().add(Access.LOCAL, "GET", path, exchange -> exchange.respond(200, document));
  }
}
