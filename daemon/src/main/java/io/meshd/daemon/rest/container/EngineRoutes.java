package io.meshd.daemon.rest.container;

import io.meshd.daemon.cluster.control.LeaderForwarder;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.rest.service.ProcessImage;
import io.meshd.daemon.state.RegistryAuth;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.NoEngineException;
import io.meshd.daemon.tasks.process.LocalTasks.LocalTask;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Passes calls that no other route serves to the Docker Engine, with their bodies unread. Refuses
 * those under the cluster's own paths, and container calls for process tasks.
 */
final class EngineRoutes {
  private static final Set<String> CLUSTER_PATHS =
      Set.of("swarm", "nodes", "services", "tasks", "secrets", "configs", "mesh");

  private static final Pattern INSPECT =
      Pattern.compile("/(images|plugins)/.+/json|/volumes/[^/]+");

  private final Engine engine;
  private final LocalContainers containers;

  EngineRoutes(Engine engine, LocalContainers containers) {
    this.engine = engine;
    this.containers = containers;
  }

  void addTo(Routes routes) {
    routes.addFallback(this::passOrRefuse);
    routes.add(Access.LOCAL, "GET", "/distribution/{image...}", this::distribution);
  }

  void passOrRefuse(Exchange exchange) throws IOException, InterruptedException {
    String[] path = exchange.path().split("/", -1);
    String noun = path.length > 1 ? path[1] : "";
    if (CLUSTER_PATHS.contains(noun)) {
      throw new ApiException(404, "page not found");
    }
    if (noun.equals("containers") && path.length > 2) {
      refuseForProcess(path);
    }
    pass(exchange);
  }

  /** Refuses a container call for a process task. */
  private void refuseForProcess(String[] path) throws IOException {
    boolean collection = path.length == 3 && (path[2].equals("create") || path[2].equals("prune"));
    if (collection) {
      return;
    }
    String reference = URLDecoder.decode(path[2].replace("+", "%2B"), StandardCharsets.UTF_8);
    LocalTask task = containers.findProcess(reference);
    if (task != null) {
      throw new ApiException(
          501,
          ("%s is a process task of service %s: this operation is not supported for process"
                  + " tasks; scale, update or remove the service instead")
              .formatted(task.name(), task.serviceName()));
    }
  }

  private void pass(Exchange exchange) throws IOException, InterruptedException {
    try {
      engine.pass(exchange, containers.enginesPath(exchange.path()), exchange.body());
    } catch (NoEngineException e) {
      throw new ApiException(isInspect(exchange) ? 404 : 503, String.valueOf(e.getMessage()));
    }
  }

  /**
   * Whether the call inspects one object by name. Without an Engine it does not exist, and {@code
   * docker inspect NAME} goes on to look among services, tasks and nodes.
   */
  private static boolean isInspect(Exchange exchange) {
    return exchange.method().equals("GET") && INSPECT.matcher(exchange.path()).matches();
  }

  /**
   * Answers with an empty digest for a process, which the CLI accepts. Refuses a login that the
   * Engine would send to another registry than its own.
   */
  private void distribution(Exchange exchange) throws IOException, InterruptedException {
    String image = exchange.param("image").replaceFirst("/json$", "");
    if (ProcessImage.isProcess(image)) {
      exchange.respond(
          200, Map.of("Descriptor", Map.of("digest", ""), "Platforms", java.util.List.of()));
      return;
    }
    String login = exchange.header(LeaderForwarder.REGISTRY_AUTH);
    if (login != null && !new RegistryAuth(login).isFor(image)) {
      throw new ApiException(
          400, "X-Registry-Auth is for another registry than the image's: send its login, or none");
    }
    pass(exchange);
  }
}
