package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Maps;
import com.google.common.hash.Hashing;
import io.meshd.api.DefaultHostIps;
import io.meshd.api.NodeContainer;
import io.meshd.api.Paths;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;

/** Base of tests of Compose projects. It adds what a deploy reads of the nodes' Engines. */
abstract class ComposeOnSimulation extends MeshctlOnSimulation {
  /** The VOLUMEs of the image, of which each task's container has those that it does not mount. */
  final List<String> imageVolumes = new CopyOnWriteArrayList<>();

  final List<NodeContainer> otherContainers = new CopyOnWriteArrayList<>();

  /** The manager's volumes, as its Engine lists them. */
  final List<Map<String, Object>> volumes = new CopyOnWriteArrayList<>();

  /** The paths of the routes below that respond with 503. */
  final Set<String> failing = ConcurrentHashMap.newKeySet();

  /** The manager's image for a reference, as its Engine inspects it; null if it has none. */
  volatile Function<String, @Nullable Object> images = _ -> null;

  /** Whether the manager has an Engine, without which a deploy pulls nothing. */
  volatile boolean hasEngine;

  volatile DefaultHostIps hostIps = new DefaultHostIps("", "");

  ComposeOnSimulation() {}

  /** With nodes that know log formats up to that one. */
  ComposeOnSimulation(int logFormat) {
    super(1, logFormat);
  }

  @BeforeEach
  void serveEngines() {
    serve(
        Paths.NODE_CONTAINERS,
        exchange ->
            Stream.concat(
                    otherContainers.stream(),
                    simulation.tasks(task -> task.nodeId().equals(exchange.param("id"))).stream()
                        .map(this::container))
                .toList());
    serve(Paths.NODE_HOST_IPS, _ -> hostIps);
    serve("/volumes", _ -> Map.of("Volumes", volumes));
    serve("/images/json", _ -> hasEngine ? List.of() : null);
    serve("/images/{image}/json", exchange -> images.apply(exchange.param("image")));
  }

  void serve(String path, Function<Exchange, @Nullable Object> document) {
    server
        .routes()
        .add(
            Access.LOCAL,
            "GET",
            path,
            exchange -> {
              if (failing.contains(path)) {
                throw new ApiException(503, "the Engine does not respond");
              }
              Object found = document.apply(exchange);
              if (found == null) {
                throw new ApiException(404, "not found");
              }
              exchange.respond(200, found);
            });
  }

  private NodeContainer container(TaskRecord task) {
    return new NodeContainer(
        task.id(),
        task.name(),
        task.serviceName(),
        null,
        null,
        null,
        imageVolumes.stream()
            .map(target -> new NodeContainer.Mounted(anonymous(task.id()), target, true))
            .toList());
  }

  static String anonymous(String taskId) {
    return Hashing.sha256().hashUnencodedChars(taskId).toString();
  }

  /** Deploys the stack {@code s} from the services of a {@link ResolvedProject}. */
  MeshctlResult compose(String services, String... flags) {
    return composeWith("{}", services, flags);
  }

  MeshctlResult composeWith(String rest, String services, String... flags) {
    return run(
        "stack deploy --compose s " + String.join(" ", flags), new ResolvedProject(services, rest));
  }

  JsonNode spec(String service) {
    return assertDoesNotThrow(() -> get("/services/" + service)).path("Spec");
  }

  /** The names of all services, separated by spaces. */
  String services() {
    return meshctl("service ls --format {{.Name}}").replace('\n', ' ');
  }

  /** For a command that stores its ticket, and must change nothing else in services and tasks. */
  void assertUpdatesNothing(Runnable command) {
    pass(60);
    ClusterState before = machine.state();
    command.run();
    assertEquals(before.tasks(), machine.state().tasks());
    assertEquals(
        Maps.transformValues(before.services(), ServiceRecord::withoutBookkeeping),
        Maps.transformValues(machine.state().services(), ServiceRecord::withoutBookkeeping));
  }

  void assertUnchangedAfter(Runnable command) {
    pass(60);
    long version = machine.state().version();
    command.run();
    assertEquals(version, machine.state().version());
  }
}
