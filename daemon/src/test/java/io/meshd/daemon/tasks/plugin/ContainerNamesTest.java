package io.meshd.daemon.tasks.plugin;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Mesh;
import io.meshd.api.Paths;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.tasks.engine.Engine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A container whose Engine and cluster are sockets. */
@Timeout(300)
@Tag("root")
class ContainerNamesTest {
  private static final String ID = "db" + "0".repeat(62);
  private static final String SHORT_ID = ID.substring(0, 12);

  private final TestCluster cluster = TestCluster.of(1);
  private final List<Mesh.ContainerName> reported = new CopyOnWriteArrayList<>();
  private final CountDownLatch read = new CountDownLatch(1);
  private final ApiServer engine = server();
  private final ApiServer api = server();
  private ContainerNames names;

  private static ApiServer server() {
    return new ApiServer(new ApiServer.Settings(Map.of(), "1.12", "1.41", Duration.ofMinutes(1)));
  }

  @BeforeEach
  void open(@TempDir Path folder) throws IOException {
    Map<String, String> version = Map.of("ApiVersion", "1.41", "MinAPIVersion", "1.12");
    engine.routes().add(Access.LOCAL, "GET", "/version", call -> call.respond(200, version));
    api.routes()
        .add(
            Access.LOCAL,
            "POST",
            Paths.CONTAINER_ENDPOINTS + "/names",
            call -> {
              reported.addAll(call.json(Mesh.ContainerNames.class).containers());
              call.respond(204, null);
            });
    engine.openUnix(folder.resolve("engine"));
    api.openUnix(folder.resolve("api"));
    names =
        new ContainerNames(
            new Engine(folder.resolve("engine"), folder.resolve("api")),
            new ClusterCalls(folder.resolve("api")),
            read::countDown);
    cluster.done(TestCluster.createNetwork("net", "mynet"));
    cluster.done(new Command.AttachContainer(TestCluster.AT, "e1", "n1", "mynet", null));
  }

  @AfterEach
  void close() throws IOException {
    engine.close();
    api.close();
  }

  private void serveContainer(String hostname, String... aliases) {
    Map<String, Object> network = Map.of("EndpointID", "d1", "Aliases", aliases);
    Map<String, Object> container =
        Map.of(
            "Config",
            Map.of("Hostname", hostname),
            "NetworkSettings",
            Map.of("Networks", Map.of("mynet", network)));
    engine
        .routes()
        .add(
            Access.LOCAL,
            "GET",
            "/containers/" + ID + "/json",
            call -> call.respond(200, container));
  }

  private void report() throws IOException {
    BoundEndpoint endpoint =
        new BoundEndpoint("d1", "engines", "net", "e1", null, "10.0.1.2", "", "", null, 0);
    names.report(
        List.of(endpoint), Map.of("d1", new ContainerNames.Shown(ID, "box")), cluster.state());
  }

  @Test
  void restartedDaemonKeepsReportedAliases() throws IOException {
    Command.ContainerName named = new Command.ContainerName("e1", ID, "box", List.of("second"));
    cluster.done(new Command.NameContainers(TestCluster.AT, "n1", List.of(named)));
    serveContainer(SHORT_ID, "second", SHORT_ID);
    report();
    assertEquals(List.of(), reported);
  }

  /** The first alias begins as the container's ID does. */
  @Test
  void reportsAliasesAndHostname() throws IOException, InterruptedException {
    serveContainer("host1", "db", SHORT_ID);
    report();
    read.await();
    report();
    assertEquals(List.of("db", "host1"), reported.getLast().aliases());
  }
}
