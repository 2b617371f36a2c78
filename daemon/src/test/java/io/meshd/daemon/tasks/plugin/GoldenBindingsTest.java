package io.meshd.daemon.tasks.plugin;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Docker announces its networks and endpoints once, so the next version must read the file of the
 * earlier one. The file of an earlier version, kept here, never changes.
 */
class GoldenBindingsTest {
  private static final Path KEPT =
      Path.of("src/test/resources/io/meshd/daemon/tasks/plugin/docker-networks-1.json");

  private static final BoundNetwork NETWORK =
      new BoundNetwork("dockernet", "mynet", "mynet", "10.9.0.0/24");

  private static final BoundEndpoint ENDPOINT =
      new BoundEndpoint(
          "dockerendpoint",
          "dockernet",
          "net",
          "endpoint",
          null,
          "10.9.0.3",
          "02:42:0a:09:00:03",
          "mesh1",
          "/run/docker/netns/1",
          25);

  private static void requireAll(Bindings bindings) {
    assertEquals(List.of(NETWORK), bindings.networks());
    assertEquals(List.of(ENDPOINT), bindings.endpoints());
  }

  @Test
  void readsBindingsOfEarlierVersion() throws IOException {
    requireAll(new Bindings(KEPT));
  }

  @Test
  void ignoresFieldsOfLaterVersion(@TempDir Path folder) throws IOException {
    Path file = folder.resolve("docker-networks.json");
    Bindings written = new Bindings(file);
    written.put(NETWORK);
    written.put(ENDPOINT);
    Files.writeString(file, Files.readString(file).replaceFirst("\\{", "{\"later\":[1],"));
    requireAll(new Bindings(file));
  }
}
