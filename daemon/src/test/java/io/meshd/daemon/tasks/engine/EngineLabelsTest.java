package io.meshd.daemon.tasks.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.state.EnginePlugins;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("root")
class EngineLabelsTest {
  @TempDir Path folder;

  @Test
  void readsLabelsExceptReservedOnes() throws IOException {
    Path socket = folder.resolve("docker.sock");
    EngineLabels labels = new EngineLabels(new Engine(socket, folder.resolve("own")));
    try (ApiServer docker = server()) {
      answer(
          docker,
          "/info",
          Map.of(
              "Labels",
              List.of("disk=ssd", "zone=a=b", "spare", "meshd.log-format=99"),
              "DriverStatus",
              List.of(List.of("driver-type", "io.containerd.snapshotter.v1")),
              "GenericResources",
              List.of(
                  Map.of("NamedResourceSpec", Map.of("Kind", "gpu", "Value", "UUID1")),
                  Map.of("DiscreteResourceSpec", Map.of("Kind", "ssd", "Value", 3)))));
      docker.openUnix(socket);
      assertEquals(
          Map.of(
              "disk",
              "ssd",
              "zone",
              "a=b",
              "spare",
              "",
              "meshd.generic-resources",
              "gpu=UUID1,ssd=3",
              "meshd.image-store",
              "containerd"),
          labels.read());
    }
    assertEquals("ssd", labels.read().get("disk"));
  }

  @Test
  void listsBuiltInDriversAndEnabledPlugins() throws IOException {
    Path socket = folder.resolve("docker.sock");
    Path legacy = folder.resolve("plugins");
    Files.createDirectories(legacy.resolve("b"));
    for (String file : List.of("a.spec", "b/b.sock", "b/managed.sock", "meshd.sock", "notes")) {
      Files.createFile(legacy.resolve(file));
    }
    Engine engine = new Engine(socket, folder.resolve("own"));
    Map<String, Object> volume =
        Map.of("Interface", Map.of("Types", List.of("docker.volumedriver/1.0")));
    try (ApiServer docker = server()) {
      answer(
          docker,
          "/info",
          Map.of("Plugins", Map.of("Log", List.of("syslog"), "Network", List.of("meshd"))));
      answer(
          docker,
          "/plugins",
          List.of(
              Map.of("Name", "nfs:latest", "Enabled", true, "Config", volume),
              Map.of("Name", "off:latest", "Enabled", false, "Config", volume)));
      docker.openUnix(socket);

      assertEquals(
          Map.of(
              EnginePlugins.LABEL,
              "Legacy=a,Legacy=b,Log=syslog,Network=overlay,Volume=nfs:latest"),
          new EngineLabels(engine, List.of(legacy, folder.resolve("missing"))).read());
    }
  }

  /** An Engine gets other labels by a restart. */
  @Test
  void readsLabelsAgainAfterRestart() throws IOException {
    Path socket = folder.resolve("docker.sock");
    EngineLabels labels = new EngineLabels(new Engine(socket, folder.resolve("own")));
    Map<String, List<String>> info = new ConcurrentHashMap<>(Map.of("Labels", List.of("disk=hdd")));
    try (ApiServer docker = server()) {
      answer(docker, "/info", info);
      docker.openUnix(socket);
      assertEquals(Map.of("disk", "hdd"), labels.read());
      info.put("Labels", List.of("disk=ssd"));
      Engine.noteChange();
      assertEquals(Map.of("disk", "ssd"), labels.read());
    }
  }

  @Test
  void knowsDirectoriesAtAStartWithoutTheEngine() throws IOException {
    Path socket = folder.resolve("docker.sock");
    Path marker = Files.createFile(folder.resolve(EngineLabels.MARKER));
    Engine engine = new Engine(socket, folder.resolve("own"));
    EngineLabels before = new EngineLabels(engine);
    before.keepDirectoriesIn(marker);
    try (ApiServer docker = server()) {
      answer(docker, "/info", Map.of("DockerRootDir", "/srv/docker"));
      docker.openUnix(socket);
      before.read();
    }
    EngineLabels after = new EngineLabels(engine);
    after.keepDirectoriesIn(marker);
    after.read();
    assertEquals(Path.of("/srv/docker"), after.directories().getFirst());
  }

  private static ApiServer server() {
    ApiServer server =
        new ApiServer(new ApiServer.Settings(Map.of(), "1.24", "1.47", Duration.ofMinutes(1)));
    answer(server, "/version", Map.of("MinAPIVersion", "1.24", "ApiVersion", "1.47"));
    return server;
  }

  private static void answer(ApiServer server, String path, Object document) {
    server
        .routes()
        .add(Routes.Access.LOCAL, "GET", path, exchange -> exchange.respond(200, document));
  }
}
