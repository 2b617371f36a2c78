package io.meshd.daemon.tasks.container;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Json;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.tasks.engine.Engine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Asks a socket that answers as an Engine does whose registry has nothing. */
@Tag("root")
class EngineImagesTest {
  private static final String DIGEST = "@sha256:" + "ab".repeat(32);

  private final Set<String> images = ConcurrentHashMap.newKeySet();
  private final List<String> pulled = new CopyOnWriteArrayList<>();
  private final List<String> withLogin = new CopyOnWriteArrayList<>();
  private final ApiServer server =
      new ApiServer(new ApiServer.Settings(Map.of(), "1.12", "1.41", Duration.ofMinutes(1)));
  private final CountDownLatch release = new CountDownLatch(1);
  private EngineCalls calls;
  private ImageCleanup cleanup;
  private EngineImages engine;

  @BeforeEach
  void open(@TempDir Path folder) throws IOException {
    Map<String, String> version = Map.of("ApiVersion", "1.41", "MinAPIVersion", "1.12");
    server.routes().add(Access.LOCAL, "GET", "/version", call -> call.respond(200, version));
    server
        .routes()
        .add(
            Access.LOCAL,
            "GET",
            "/images/{id}/json",
            exchange -> {
              if (!images.contains(exchange.param("id"))) {
                throw new ApiException(404, "No such image: " + exchange.param("id"));
              }
              exchange.respond(200, Map.of());
            });
    server
        .routes()
        .add(
            Access.LOCAL,
            "POST",
            "/images/create",
            exchange -> {
              pulled.add(exchange.query("fromImage") + " " + exchange.query("tag"));
              if (exchange.header("X-Registry-Auth") != null) {
                withLogin.add(String.valueOf(exchange.query("fromImage")));
              }
              release.await();
              throw new ApiException(404, "manifest unknown");
            });
    Path socket = folder.resolve("engine");
    server.openUnix(socket);
    calls = new EngineCalls(new Engine(socket, folder.resolve("own")));
    cleanup = NoDiskSavers.of(calls.engine(), folder).images();
    engine = new EngineImages(calls, cleanup, Duration.ofMinutes(5));
  }

  @AfterEach
  void close() throws IOException {
    release.countDown();
    server.close();
  }

  @Test
  void silentRegistryIsNotAskedForEachTask() throws IOException {
    images.addAll(List.of("app:latest", "app:2"));
    EngineImages impatient = new EngineImages(calls, cleanup, Duration.ofMillis(500));
    impatient.ensure("app:latest", null, _ -> {});
    impatient.ensure("app:2", null, _ -> {});
    assertTrue(pulled.size() <= 1, pulled.toString());
  }

  @Test
  void listOfImagesThatBreaksOffPreventsNoPull(@TempDir Path directory) throws IOException {
    release.countDown();
    images.add("app:latest");
    server
        .routes()
        .add(
            Access.LOCAL,
            "GET",
            "/images/json",
            call -> {
              try (var out = call.stream(200, "application/json")) {
                out.write('[');
              }
            });
    try (ImageCleanup recording =
        new ImageCleanup(
            calls.engine(), directory.resolve("pulled"), ImageCleanup.Settings.DEFAULT)) {
      new EngineImages(calls, recording, Duration.ofMinutes(5)).ensure("app:latest", null, _ -> {});
    }
    assertEquals(List.of("app latest"), pulled);
  }

  @Test
  void registryIsAskedForTagAndNotForDigest() throws IOException {
    release.countDown();
    images.addAll(List.of("app:latest", "app:latest" + DIGEST));
    engine.ensure("app:latest", null, _ -> {});
    assertEquals(List.of("app latest"), pulled);
    engine.ensure("app:latest" + DIGEST, null, _ -> {});
    assertEquals(List.of("app latest"), pulled);
  }

  @Test
  void loginGoesOnlyToItsOwnRegistry() {
    release.countDown();
    String login =
        Base64.getUrlEncoder()
            .encodeToString(Json.bytes(Map.of("password", "p", "serveraddress", "a.test")));
    assertThrows(RefusedException.class, () -> engine.ensure("a.test/app", login));
    assertEquals(
        "manifest unknown (the service's login is for another registry, so it was not sent)",
        assertThrows(RefusedException.class, () -> engine.ensure("b.test/app", login))
            .getMessage());
    assertEquals(List.of("a.test/app"), withLogin);
  }

  @Test
  void missingImageIsRefusedWithErrorOfRegistry() {
    release.countDown();
    assertEquals(
        "manifest unknown",
        assertThrows(RefusedException.class, () -> engine.ensure("app:1", null, _ -> {}))
            .getMessage());
    assertEquals(List.of("app 1"), pulled);
  }
}
