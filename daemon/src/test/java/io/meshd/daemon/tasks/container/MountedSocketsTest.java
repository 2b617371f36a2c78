package io.meshd.daemon.tasks.container;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.meshd.api.Containers;
import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.RawHttpClient;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.tasks.runtime.DesiredContainer;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
@Tag("root")
class MountedSocketsTest {
  @TempDir Path folder;

  private static ApiServer server(String name) {
    ApiServer server =
        new ApiServer(new ApiServer.Settings(Map.of(), "1.24", "1.47", Duration.ofSeconds(20)));
    server.routes().add(Routes.Access.LOCAL, "GET", "/name", e -> e.respond(200, name));
    server
        .routes()
        .add(Routes.Access.LOCAL, "GET", "/task", e -> e.respond(200, e.peer().isRestricted()));
    return server;
  }

  private MountedSockets socket(ApiServer server, boolean enabled) {
    return new MountedSockets(
        server, folder, Path.of("/srv/engine.sock"), folder.resolve("api"), enabled);
  }

  private static DesiredContainer container(String... sources) throws IOException {
    List<Containers.Mount> mounts =
        Stream.of(sources)
            .map(from -> new Containers.Mount("bind", from, "/x", true, null, null, null, null))
            .toList();
    return new DesiredContainer(
            Json.MAPPER.readValue("{\"ContainerSpec\":{\"Image\":\"i\"}}", Services.TaskSpec.class),
            Map.of(),
            List.of())
        .withMounts(mounts);
  }

  private static List<String> sources(DesiredContainer container) {
    return container.mounts().stream().map(mount -> String.valueOf(mount.source())).toList();
  }

  @Test
  void nextDaemonAnswersWhoeverConnectsMeanwhile() throws Exception {
    ApiServer before = server("before");
    MountedSockets first = socket(before, true);
    first.start();
    DesiredContainer mounted =
        first.mountedBy(
            container("/var/run/docker.sock", "/run//docker.sock", "/srv/engine.sock", "/var/run"));
    Path file = Path.of(sources(mounted).getFirst());
    assertEquals(
        List.of(file.toString(), file.toString(), file.toString(), "/var/run"), sources(mounted));
    assertEquals("\"before\"\n", RawHttpClient.call(file, "GET", "/name", "").text());
    before.close();
    first.close();
    try (RawHttpClient waiting = RawHttpClient.connect(file)) {
      waiting.send("GET /name HTTP/1.1\r\nHost: x\r\n\r\n");
      ApiServer after = server("after");
      MountedSockets next = socket(after, true);
      next.start();
      assertEquals("\"after\"\n", waiting.read(false).text());
      next.keepFor(Stream::empty);
      after.close();
      next.close();
    }
    assertFalse(Files.exists(file), "the socket outlives the last task that mounts it");
  }

  @Test
  void socketOutlivesMeshdThoughItsKeeperWasKilled() throws Exception {
    ApiServer before = server("before");
    MountedSockets first = socket(before, true);
    first.start();
    Path file = Path.of(sources(first.mountedBy(container("/var/run/docker.sock"))).getFirst());
    int killed = keeper();
    Errno.check(Libc.kill(-killed, Libc.SIGKILL), "kill");
    await().until(() -> keeper() != killed);
    Object socket = Files.getAttribute(file, "unix:ino");
    before.close();
    first.close();
    ApiServer after = server("after");
    MountedSockets next = socket(after, true);
    next.start();
    assertEquals("\"after\"\n", RawHttpClient.call(file, "GET", "/name", "").text());
    assertEquals(socket, Files.getAttribute(file, "unix:ino"), "tasks have the old file");
    next.keepFor(Stream::empty);
    after.close();
    next.close();
  }

  private int keeper() throws IOException {
    return Json.MAPPER.readTree(folder.resolve("sockets.json").toFile()).path("Pid").asInt();
  }

  @Test
  void leavesMountsAloneWhereTurnedOff() throws Exception {
    try (ApiServer server = server("x")) {
      DesiredContainer asked = container("/var/run/docker.sock");
      assertSame(asked, socket(server, false).mountedBy(asked));
    }
  }

  @Test
  void mountOfOwnSocketSurvivesRestartWithItsAccess() throws Exception {
    String own = Files.createSymbolicLink(folder.resolve("link"), Path.of(".")) + "/api";
    ApiServer before = server("before");
    MountedSockets first = socket(before, true);
    first.start();
    String ofContainer =
        new ContainerSocket(first, folder.resolve("engine"), folder.resolve("used"))
            .mountSource(own);
    List<String> ofTask = sources(first.mountedBy(container(own, "/run/docker.sock")));
    assertEquals(ofContainer, ofTask.getFirst());
    Path mount = Files.createLink(folder.resolve("mount"), Path.of(ofContainer));
    before.close();
    first.close();

    try (ApiServer after = server("after");
        MountedSockets next = socket(after, true)) {
      next.start();
      assertEquals("false\n", RawHttpClient.call(mount, "GET", "/task", "").text());
      assertEquals(
          "true\n", RawHttpClient.call(Path.of(ofTask.getLast()), "GET", "/task", "").text());
      next.keepFor(Stream::empty);
    }
  }
}
