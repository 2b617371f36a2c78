package io.meshd.daemon.tasks.container;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertThrowsExactly;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.HostPermissions;
import io.meshd.api.Json;
import io.meshd.api.SourceKind;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.Handler;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.HeldSlots;
import io.meshd.daemon.tasks.runtime.PayloadFolders;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Asks a socket that answers as an Engine does. */
@Tag("root")
class EngineContainersTest {
  private final ApiServer engine =
      new ApiServer(new ApiServer.Settings(Map.of(), "1.12", "1.41", Duration.ofMinutes(1)));

  @AfterEach
  void close() throws IOException {
    engine.close();
  }

  /** {@code docker commit} of a task's container, and {@code docker run} of that image. */
  @Test
  void usersContainerWithLabelsOfTaskIsNoTask(@TempDir Path folder) throws IOException {
    answer("/version", Map.of("ApiVersion", "1.41", "MinAPIVersion", "1.12"));
    answer(
        "/containers/json",
        List.of(
            container("task", List.of("/web.1.t1")),
            container("mine", List.of("/mine")),
            container("linked", List.of("/mine/db", "/web.2.t1")),
            container("dead", List.of()),
            named("chosen", "/db", "sha256:1"),
            named("committed", "/db", "sha256:2"),
            named("duplicate", "/copy", "sha256:1")));
    engine.openUnix(folder.resolve("engine"));
    assertEquals(
        List.of("task", "linked", "dead", "chosen"),
        containers(folder).existing().listed(CreateRequest.LABEL).stream()
            .map(one -> one.path("Id").asText())
            .toList());
  }

  /** Has the labels of a task with the {@code container_name} db and the image sha256:1. */
  private static Map<String, Object> named(String id, String name, String image) {
    return Map.of(
        "Id",
        id,
        "Names",
        List.of(name),
        "ImageID",
        image,
        "Labels",
        Map.of(
            CreateRequest.LABEL,
            "t1",
            "com.docker.swarm.task.id",
            "t1",
            ComposeLabels.CONTAINER_NAME,
            "db",
            ComposeLabels.IMAGE_ID,
            "sha256:1"));
  }

  @Test
  void keptVolumesOutlastTheDaemon(@TempDir Path folder) throws IOException {
    String volume = "a".repeat(64);
    KeptVolumes kept = new KeptVolumes(folder);
    kept.add(
        ComposeLabels.convertedVolumes(
            Map.of(ComposeLabels.CONVERTED + "s_db", "name,/data=" + volume)));
    JsonNode container = Json.MAPPER.valueToTree(Map.of("Mounts", List.of(Map.of("Name", volume))));
    assertTrue(kept.areIn(container), "before the name is saved");
    kept.save();
    KeptVolumes later = new KeptVolumes(folder);
    assertTrue(later.areIn(container));
    assertFalse(
        later.areIn(
            Json.MAPPER.valueToTree(Map.of("Mounts", List.of(Map.of("Name", "b".repeat(64)))))));
  }

  /** The file is as 0.9 writes it, with the digest of the name rows. */
  @Test
  void storedSourcesOfReleasedFormatAreRequired(@TempDir Path folder) throws IOException {
    Files.writeString(
        folder.resolve("used-sources"),
        """
        {"entries": [{"slot": {"serviceId": "s1", "number": 1, "since": "2027-01-01T00:00:00Z"},
          "sources": ["bc51e9e65d79e1c90ba544ab2eae1044ccdf8c1af7a559ba375cba4276f7d99e"]}]}
        """);
    answer("/version", Map.of("ApiVersion", "1.41", "MinAPIVersion", "1.12"));
    engine.openUnix(folder.resolve("engine"));
    HeldSlots slots =
        new HeldSlots() {
          @Override
          public @Nullable Writer writer(String taskId) {
            return null;
          }

          @Override
          public String nameIfHere(Slot slot) {
            return slot.serviceId() + "." + slot.number() + " of " + slot.since();
          }

          @Override
          public String nodeName() {
            return "n2";
          }
        };
    UsedSources sources =
        new UsedSources(folder, new Engine(folder.resolve("engine"), folder.resolve("own")), slots);

    sources.requirePresent(task(mountOf("other")));
    RefusedException refusal =
        assertThrows(RefusedException.class, () -> sources.requirePresent(task(mountOf("rows"))));

    assertEquals(
        "the volume rows with the data of s1.1 of 2027-01-01T00:00:00Z no longer exists on this node: mount its disk and restart Docker, or restore it while the service is stopped; to start without that data, run `meshctl service move --no-copy s1.1 of 2027-01-01T00:00:00Z n2`",
        refusal.getMessage());
  }

  @Test
  void fileOfATaskThatAnEarlierReleaseStartedIsReportedAgain(@TempDir Path folder)
      throws IOException {
    String bind = "{\"Type\": \"bind\", \"Source\": \"%s\", \"Target\": \"/data\"}";
    Path file = Path.of("pom.xml").toAbsolutePath();
    DesiredTask task =
        task(
            ", \"Mounts\": [%s, %s]"
                .formatted(bind.formatted(file), bind.formatted(file.getParent())));
    String none = SourceKind.NO_DATA.word();

    assertEquals(
        List.of(SourceKind.FILE.word(), none),
        containers(folder).mounts.update(task, List.of(none, none)));
  }

  private static String mountOf(String volume) {
    return ", \"Mounts\": [{\"Type\": \"volume\", \"Source\": \"%s\", \"Target\": \"/data\"}]"
        .formatted(volume);
  }

  /** The state on disk may be older than a task that a killed daemon had accepted. */
  @Test
  void containerIsNotMadeWithoutItsSecrets(@TempDir Path folder) throws IOException {
    DesiredTask task = task(", \"Secrets\": [{\"SecretID\": \"s\", \"SecretName\": \"s\"}]");
    // Any other IOException than a RefusedException is followed by another attempt.
    IOException error =
        assertThrowsExactly(IOException.class, () -> containers(folder).create(task, _ -> {}));
    assertEquals(
        "this node has not received the task's secrets and configs yet", error.getMessage());
  }

  /** The Engine lists a container, whose name is taken before, only when its volumes are filled. */
  @Test
  void containerThatEngineStillMakesForTaskIsReplaced(@TempDir Path folder) throws IOException {
    List<Map<String, Object>> listed = new CopyOnWriteArrayList<>();
    AtomicInteger requests = new AtomicInteger();
    openEngine(
        folder,
        listed,
        exchange -> {
          if (requests.incrementAndGet() == 1) {
            listed.add(container("earlier", List.of("/web.1.t1")));
          }
          if (!listed.isEmpty()) {
            throw new ApiException(
                409, "Conflict. The name is already in use by container \"earlier\".");
          }
          exchange.respond(201, Map.of("Id", "new"));
        });
    assertEquals("new", containers(folder).create(task(""), _ -> {}));
    assertEquals(2, requests.get());
  }

  /** A meshd that was restarted since may have asked for that, and a large container takes long. */
  @Test
  void containerThatEngineStillRemovesIsReplaced(@TempDir Path folder) throws IOException {
    List<Map<String, Object>> listed = new CopyOnWriteArrayList<>();
    listed.add(container("earlier", List.of("/web.1.t1"), "removing"));
    openEngine(folder, listed, createUnlessTaken(listed));
    assertEquals("new", containers(folder).create(task(""), _ -> {}));
    assertEquals(List.of(), listed);
  }

  /** The first attempt is refused, and the node still knows the task because it did not stop. */
  @Test
  void leavingNodeRemovesContainersDespiteRefusal(@TempDir Path folder) throws IOException {
    List<Map<String, Object>> listed = new CopyOnWriteArrayList<>();
    listed.add(container("busy", List.of("/web.1.t1"), "removing"));
    listed.add(container("stuck", List.of("/web.2.t1"), "running"));
    openEngine(folder, listed, createUnlessTaken(listed));

    try (OrphanContainers orphans =
        new OrphanContainers(
            new Engine(folder.resolve("engine"), folder.resolve("own")),
            containers(folder),
            new KeptVolumes(folder),
            _ -> true,
            _ -> false,
            List::of,
            () -> true)) {
      orphans.removeAll();
    }

    assertEquals(List.of(), listed);
  }

  /** While the cluster has no leader, a task that ends runs again as the same task. */
  @Test
  void containersOfLastRunsStayForTheirLogs(@TempDir Path folder) throws IOException {
    List<Map<String, Object>> listed = new CopyOnWriteArrayList<>();
    listed.add(container("attempt", List.of("/web.1.t1"), "created"));
    for (String id : List.of("run5", "run4", "run3", "run2", "run1")) {
      String name = id.equals("run5") ? "/web.1.t1" : "/" + id + ".web.1.t1";
      listed.add(container(id, List.of(name), "exited"));
    }
    openEngine(folder, listed, createUnlessTaken(listed));
    assertEquals("new", containers(folder).create(task(""), _ -> {}));
    assertEquals(
        List.of(
            "run4 [/run4.web.1.t1]",
            "run3 [/run3.web.1.t1]",
            "run2 [/run2.web.1.t1]",
            "run5 [/run5.web.1.t1]"),
        listed.stream().map(one -> one.get("Id") + " " + one.get("Names")).toList());
  }

  /**
   * Lets an Engine answer that has the task's image and these containers. It refuses to remove one
   * that it already removes, and has done so afterwards.
   */
  private void openEngine(Path folder, List<Map<String, Object>> listed, Handler create)
      throws IOException {
    answer("/version", Map.of("ApiVersion", "1.41", "MinAPIVersion", "1.12"));
    answer("/images/{id}/json", Map.of());
    answer("/containers/json", listed);
    engine.routes().add(Access.LOCAL, "POST", "/containers/create", create);
    engine
        .routes()
        .add(
            Access.LOCAL,
            "POST",
            "/containers/{id}/rename",
            exchange -> {
              String id = exchange.param("id");
              listed.removeIf(one -> id.equals(one.get("Id")));
              listed.add(container(id, List.of("/" + exchange.query("name")), "exited"));
              exchange.respond(204, null);
            });
    engine
        .routes()
        .add(
            Access.LOCAL,
            "DELETE",
            "/containers/{id}",
            exchange -> {
              String id = exchange.param("id");
              if (listed.remove(container(id, List.of("/web.1.t1"), "removing"))) {
                throw new ApiException(
                    409, "removal of container " + id + " is already in progress");
              }
              listed.removeIf(one -> id.equals(one.get("Id")));
              exchange.respond(204, null);
            });
    engine.openUnix(folder.resolve("engine"));
  }

  /** {@code more}: further fields of the container's specification, after a comma. */
  private static DesiredTask task(String more) throws IOException {
    return Json.MAPPER.readValue(
        """
        {"id": "t1", "name": "web.1.t1", "serviceId": "s1", "container": {"labels": {}, "networks": [],
          "spec": {"ContainerSpec": {"Image": "app@sha256:00"%s}}}}
        """
            .formatted(more),
        DesiredTask.class);
  }

  /** Makes the containers of a node whose state has no secrets. */
  private EngineContainers containers(Path folder) {
    Path socket = folder.resolve("engine");
    return new EngineContainers(
        new Engine(socket, folder.resolve("own")),
        _ -> null,
        new PayloadFolders(folder.resolve("payloads"), _ -> List.of()),
        new MountedSockets(engine, folder, socket, folder.resolve("own"), false),
        HostPermissions.NONE,
        new BridgeSteps(() -> {}, _ -> {}),
        new UsedSources(folder, new Engine(socket, folder.resolve("own")), HeldSlots.NONE),
        NoDiskSavers.of(new Engine(socket, folder.resolve("own")), folder));
  }

  private static Map<String, Object> container(String id, List<String> names) {
    return container(id, names, "created");
  }

  private static Map<String, Object> container(String id, List<String> names, String state) {
    Map<String, String> labels = Map.of("io.meshd.task", "t1");
    return Map.of("Id", id, "Names", names, "State", state, "Labels", labels);
  }

  private void answer(String path, Object document) {
    engine.routes().add(Access.LOCAL, "GET", path, exchange -> exchange.respond(200, document));
  }

  private static Handler createUnlessTaken(List<Map<String, Object>> listed) {
    return exchange -> {
      if (listed.stream().anyMatch(one -> List.of("/web.1.t1").equals(one.get("Names")))) {
        throw new ApiException(409, "Conflict. The name is already in use by container \"x\".");
      }
      exchange.respond(201, Map.of("Id", "new"));
    };
  }
}
