package io.meshd.daemon.tasks.container;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.runtime.DesiredContainer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Makes networks on a socket that keeps them and refuses a name twice, as an Engine does. */
@Tag("root")
class EngineNetworksTest {
  private final List<JsonNode> made = new CopyOnWriteArrayList<>();

  /** Networks of containers, by ID, or by name for a container that was never started. */
  private final Set<String> containersOn = new HashSet<>();

  /** IDs of the networks on which the Engine still counts a removed endpoint. */
  private final Set<String> stuck = new HashSet<>();

  /** Whether another request makes each network before that of the test. */
  private boolean makesTwice;

  private final List<Map<String, String>> volumes = new CopyOnWriteArrayList<>();

  private final ApiServer engine =
      new ApiServer(new ApiServer.Settings(Map.of(), "1.12", "1.41", Duration.ofMinutes(1)));
  private EngineNetworks networks;

  @BeforeEach
  void open(@TempDir Path folder) throws IOException {
    Map<String, String> version = Map.of("ApiVersion", "1.41", "MinAPIVersion", "1.12");
    engine.routes().add(Access.LOCAL, "GET", "/version", call -> call.respond(200, version));
    engine.routes().add(Access.LOCAL, "GET", "/networks", call -> call.respond(200, made));
    Map<String, Object> inUse = Map.of("Volumes", volumes);
    engine.routes().add(Access.LOCAL, "GET", "/volumes", call -> call.respond(200, inUse));
    engine
        .routes()
        .add(
            Access.LOCAL,
            "POST",
            "/networks/create",
            call -> {
              JsonNode network = Json.MAPPER.readTree(call.body());
              String name = network.path("Name").asText();
              if (made.stream().anyMatch(other -> other.path("Name").asText().equals(name))) {
                throw new ApiException(409, "network with name " + name + " already exists");
              }
              String id = "e" + (made.size() + 1);
              made.add(((ObjectNode) network).put("Id", id));
              if (makesTwice) {
                throw new ApiException(409, "network with name " + name + " already exists");
              }
              call.respond(201, Map.of("Id", id));
            });
    engine
        .routes()
        .add(
            Access.LOCAL,
            "DELETE",
            "/networks/{id}",
            call -> {
              if (stuck.contains(call.param("id"))) {
                throw new ApiException(403, "network data has active endpoints");
              }
              made.removeIf(other -> other.path("Id").asText().equals(call.param("id")));
              call.respond(204, null);
            });
    engine
        .routes()
        .add(
            Access.LOCAL,
            "GET",
            "/containers/json",
            call -> {
              JsonNode filters = Json.MAPPER.readTree(String.valueOf(call.query("filters")));
              call.respond(
                  200,
                  filters
                      .path("network")
                      .valueStream()
                      .filter(reference -> containersOn.contains(reference.asText()))
                      .toList());
            });
    Path socket = folder.resolve("engine");
    engine.openUnix(socket);
    networks = new EngineNetworks(new EngineCalls(new Engine(socket, folder.resolve("own"))));
  }

  @AfterEach
  void close() throws IOException {
    engine.close();
  }

  /** The Engine still has the networks of that name that the cluster had before. */
  @Test
  void networkIsMadeAgainUnderItsNameAnyNumberOfTimes() throws IOException {
    assertEquals(List.of("data", "data.n2", "data.n3"), ensure("n1", "n2", "n3"));
    assertEquals(List.of("data", "data.n2", "data.n3"), ensure("n1", "n2", "n3"));
    assertEquals(3, made.size());
  }

  @Test
  void removesOnlyNetworksWithoutContainers() throws IOException {
    ensure("n1", "n2", "n3");
    containersOn.addAll(List.of("data", "e2"));
    networks.removeOthers(List::of);
    assertEquals(
        List.of("data", "data.n2"), made.stream().map(n -> n.path("Name").asText()).toList());
  }

  @Test
  void stoppedContainerDoesNotKeepNetworkThatTheClusterHasRemoved() throws IOException {
    ensure("n1", "n2");
    containersOn.addAll(List.of("e1", "e2"));
    assertFalse(networks.follow(Set.of("n1", "n2")));
    assertTrue(networks.follow(Set.of("n2")));
    networks.removeOthers(List::of);
    assertEquals(List.of("e2"), made.stream().map(one -> one.path("Id").asText()).toList());
  }

  @Test
  void networkThatCannotBeRemovedDoesNotKeepTheOthers() throws IOException {
    ensure("n1", "n2", "n3");
    stuck.add("e1");
    IOException error = assertThrows(IOException.class, () -> networks.removeOthers(List::of));
    assertEquals(
        "network data has active endpoints, but no container: if this lasts, restart Docker",
        error.getMessage());
    assertEquals(List.of("e1"), made.stream().map(one -> one.path("Id").asText()).toList());
  }

  /** The Engine lists no container on the network before it has filled the container's volumes. */
  @Test
  void keepsNetworksWhileContainerIsCreated() throws IOException {
    ensure("n1");
    Engine.JOINING_NETWORK.readLock().lock();
    try {
      networks.removeOthers(List::of);
      assertEquals(1, made.size());
    } finally {
      Engine.JOINING_NETWORK.readLock().unlock();
    }
    networks.removeOthers(List::of);
    assertEquals(0, made.size());
  }

  /** {@code docker run} on the Engine's own socket makes such containers without meshd. */
  @Test
  void keepsNetworksWhileEngineFillsVolumesOfNewContainer() throws IOException {
    ensure("n1");
    volumes.add(Map.of("Name", "data"));
    networks.removeOthers(List::of);
    assertEquals(1, made.size());
    volumes.clear();
    networks.removeOthers(List::of);
    assertEquals(0, made.size());
  }

  /** The Engine carries out the request of a meshd that was restarted since then. */
  @Test
  void networkThatIsBeingMadeIsUsed() throws IOException {
    makesTwice = true;
    assertEquals(List.of("data"), ensure("n1"));
    assertEquals(1, made.size());
  }

  /** Earlier Engines make the network for both requests. */
  @Test
  void removesSecondNetworkOfSameName() throws IOException {
    ensure("n1");
    made.add(((ObjectNode) made.getFirst().deepCopy()).put("Id", "e2"));
    networks.removeOthers(() -> List.of("n1"));
    assertEquals(List.of("e1"), made.stream().map(one -> one.path("Id").asText()).toList());
  }

  private List<String> ensure(String... ids) throws IOException {
    List<String> names = new ArrayList<>();
    for (String id : ids) {
      names.add(
          networks.ensure(
              new DesiredContainer.Network(id, "data", "10.0.1.0/24", false, true, null)));
    }
    return names;
  }
}
