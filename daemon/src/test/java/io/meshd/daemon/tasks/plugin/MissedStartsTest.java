package io.meshd.daemon.tasks.plugin;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Paths;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.view.StateHolder;
import io.meshd.daemon.tasks.engine.Engine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An Engine that has tried to start its containers before the cluster had a leader. */
@Timeout(300)
@Tag("root")
class MissedStartsTest {
  private static final String NO_ADDRESS = "remote: " + MissedStarts.NOT_READY + "no leader";

  private final Map<String, Map<String, Object>> containers = new ConcurrentHashMap<>();
  private final List<String> started = new CopyOnWriteArrayList<>();
  private final AtomicInteger questions = new AtomicInteger();
  private final StateHolder states = new StateHolder();
  private final ApiServer engine = server();
  private final ApiServer cluster = server();
  private MissedStarts missed;

  /** Number of the first question that the cluster answers. */
  private volatile int elected = 3;

  /** Whether the containers' old endpoints are removed, which needs a leader. */
  private volatile boolean addressesFree;

  private static ApiServer server() {
    return new ApiServer(new ApiServer.Settings(Map.of(), "1.12", "1.41", Duration.ofMinutes(1)));
  }

  @BeforeEach
  void open(@TempDir Path folder) throws IOException {
    Map<String, String> version = Map.of("ApiVersion", "1.41", "MinAPIVersion", "1.12");
    engine.routes().add(Access.LOCAL, "GET", "/version", call -> call.respond(200, version));
    engine
        .routes()
        .add(
            Access.LOCAL,
            "GET",
            "/containers/json",
            call ->
                call.respond(
                    200, containers.keySet().stream().map(id -> Map.of("Id", id)).toList()));
    engine
        .routes()
        .add(
            Access.LOCAL,
            "GET",
            "/containers/{id}/json",
            call -> call.respond(200, containers.get(call.param("id"))));
    engine
        .routes()
        .add(
            Access.LOCAL,
            "POST",
            "/containers/{id}/start",
            call -> {
              String id = call.param("id");
              if (!addressesFree) {
                exited(id, "always", "Address already in use");
                throw new ApiException(500, "Address already in use");
              }
              started.add(id);
              if (id.equals("hopeless")) {
                throw new ApiException(500, NO_ADDRESS);
              }
              exited(id, "always", "");
              call.respond(204, null);
            });
    cluster
        .routes()
        .add(
            Access.LOCAL,
            "DELETE",
            Paths.CONTAINER_ENDPOINTS + "/{id}",
            call -> call.respond(questions.incrementAndGet() < elected ? 503 : 204, null));
    Path socket = folder.resolve("engine");
    Path api = folder.resolve("api");
    engine.openUnix(socket);
    cluster.openUnix(api);
    Engine there = new Engine(socket, api);
    missed =
        new MissedStarts(
            there,
            new OverlayLookup(states, new Bindings(folder.resolve("bindings")), there),
            new ClusterCalls(api),
            () -> addressesFree = questions.get() >= elected);
  }

  @AfterEach
  void close() throws IOException {
    missed.close();
    engine.close();
    cluster.close();
  }

  private void exited(String id, String policy, String error) {
    exited(id, policy, error, "net");
  }

  private void exited(String id, String policy, String error, String mode) {
    containers.put(
        id,
        Map.of(
            "Id",
            id,
            "Name",
            "/" + id,
            "State",
            Map.of("Status", "exited", "Error", error),
            "HostConfig",
            Map.of("NetworkMode", mode, "RestartPolicy", Map.of("Name", policy))));
  }

  @Test
  void startsOnlyContainersThatClusterHadNoAddressFor() {
    exited("always", "always", NO_ADDRESS);
    exited("unless-stopped", "unless-stopped", NO_ADDRESS);
    exited("stopped-by-user", "always", "");
    exited("without-policy", "no", NO_ADDRESS);
    exited("without-program", "always", "exec: \"nothing\": executable file not found");
    exited("before-meshd", "always", "failed to add endpoint: plugin \"meshd\" not found");
    exited("without-meshd", "always", "dial unix /run/docker/plugins/meshd.sock: connect: refused");
    exited("hopeless", "on-failure", NO_ADDRESS);
    missed.repeat();
    states.onState(ClusterState.empty());
    await().atMost(Duration.ofMinutes(4)).until(() -> started.size() == 7);
    Map<String, Integer> attempts = new TreeMap<>();
    started.forEach(id -> attempts.merge(id, 1, Integer::sum));
    assertEquals(
        Map.of(
            "always", 1, "before-meshd", 1, "hopeless", 3, "unless-stopped", 1, "without-meshd", 1),
        attempts);
    assertEquals(3, questions.get(), "no container is started before the cluster has a leader");
  }

  /** dockerd tries only once to start a container that has ended, and notes the failure later. */
  @Test
  void startsContainerThatEndedWhileClusterHadNoLeader() {
    elected = Integer.MAX_VALUE;
    states.onState(ClusterState.empty());
    missed.refused(NO_ADDRESS);
    await().until(() -> questions.get() > 0);
    exited("ended", "always", NO_ADDRESS);
    elected = 0;
    await().atMost(Duration.ofMinutes(1)).until(() -> started.equals(List.of("ended")));
  }

  @Test
  void startsSidecarsThatFailedWithoutTheirContainer() {
    String error = "cannot join network namespace of a non running container";
    elected = 0;
    exited("app", "always", NO_ADDRESS);
    exited("side", "always", error, "container:app");
    exited("nested", "always", error, "container:side");
    exited("stopped", "always", "", "container:app");
    exited("unrelated", "always", error, "container:other");
    states.onState(ClusterState.empty());
    missed.repeat();
    await().atMost(Duration.ofMinutes(1)).until(() -> started.contains("nested"));
    assertEquals(List.of("app", "side", "nested"), started);
  }
}
