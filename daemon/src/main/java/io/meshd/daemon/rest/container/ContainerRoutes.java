package io.meshd.daemon.rest.container;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.rest.logs.LogFrames;
import io.meshd.daemon.rest.logs.LogMerge;
import io.meshd.daemon.rest.logs.LogRequest;
import io.meshd.daemon.rest.network.EngineNetworkMirror;
import io.meshd.daemon.rest.request.Filters;
import io.meshd.daemon.rest.service.ProcessImage;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineAnswer;
import io.meshd.daemon.tasks.engine.NoEngineException;
import io.meshd.daemon.tasks.process.LocalTasks.LocalTask;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

/** {@code /containers}: this node's process tasks together with its Engine's containers. */
final class ContainerRoutes {
  /** Filters that can match a process task. */
  private static final Set<String> PROCESS_FILTERS =
      Set.of("id", "name", "status", "label", "is-task", "ancestor", "network", "exited", "health");

  /** Filters that never match a process task. */
  private static final Set<String> ENGINE_FILTERS =
      Set.of("before", "expose", "isolation", "publish", "since", "volume");

  private static final Set<String> FILTERS =
      java.util.stream.Stream.of(PROCESS_FILTERS, ENGINE_FILTERS)
          .flatMap(Set::stream)
          .collect(java.util.stream.Collectors.toUnmodifiableSet());

  private final LocalContainers containers;
  private final Engine engine;
  private final EngineNetworkMirror mirror;
  private final EngineContainerList ofEngine;
  private final Clock clock;

  ContainerRoutes(
      LocalContainers containers, Engine engine, EngineNetworkMirror mirror, Clock clock) {
    this.containers = containers;
    this.engine = engine;
    this.mirror = mirror;
    this.ofEngine = new EngineContainerList(engine, mirror);
    this.clock = clock;
  }

  void addTo(Routes routes) {
    routes.add(Access.LOCAL, "GET", Paths.CONTAINERS + "/json", this::list);
    routes.add(Access.LOCAL, "GET", Paths.CONTAINERS + "/{id}/json", this::inspect);
    routes.add(Access.LOCAL, "GET", Paths.CONTAINERS + "/{id}/logs", this::logs);
  }

  private void list(Exchange exchange) throws IOException {
    Filters filters = Filters.of(exchange, FILTERS);
    List<JsonNode> all = new ArrayList<>(processes(exchange, filters));
    int limit = limit(exchange);
    try {
      all.addAll(ofEngine.list(exchange, filters, limit, containers.state()));
    } catch (NoEngineException e) {
      containers.requireNoContainers(e);
    }
    exchange.respond(
        200,
        all.stream()
            .sorted(
                Comparator.comparingLong((JsonNode one) -> one.path("Created").asLong()).reversed())
            .limit(limit > 0 ? limit : Long.MAX_VALUE)
            .toList());
  }

  private static int limit(Exchange exchange) {
    String text = exchange.query("limit");
    return text != null && text.matches("[0-9]{1,9}") ? Integer.parseInt(text) : 0;
  }

  private List<JsonNode> processes(Exchange exchange, Filters filters) {
    if (ENGINE_FILTERS.stream().anyMatch(key -> !filters.get(key).isEmpty())) {
      return List.of();
    }
    boolean all = exchange.flag("all") || !filters.get("status").isEmpty() || limit(exchange) > 0;
    Instant now = Instant.now(clock);
    ClusterState state = containers.state();
    return containers.list().stream()
        .filter(task -> all || task.state().equals("running"))
        .filter(task -> matches(task, filters, state))
        .map(task -> ContainerView.listed(task, state, now))
        .filter(container -> filters.labels("label", container.labels()))
        .<JsonNode>map(Json.MAPPER::valueToTree)
        .toList();
  }

  private static boolean matches(LocalTask task, Filters filters, ClusterState state) {
    return filters.found("id", task.id())
        && (filters.found("name", task.name()) || filters.found("name", "/" + task.name()))
        && filters.found("status", task.state())
        && filters.any("exited", code -> code.equals(String.valueOf(task.exitCode())))
        && filters.any("health", "none"::equals)
        && filters.any("ancestor", ProcessImage::isProcess)
        && filters.any("network", network -> ContainerView.isOn(task, network, state))
        && !Boolean.FALSE.equals(filters.flag("is-task"));
  }

  private void inspect(Exchange exchange) throws IOException {
    LocalTask task = containers.findForInspect(exchange.param("id"));
    if (task == null) {
      inspectInEngine(exchange);
    } else {
      exchange.respond(200, ContainerView.inspected(task, containers.state()));
    }
  }

  private void inspectInEngine(Exchange exchange) throws IOException {
    String query = exchange.rawQuery().isEmpty() ? "" : "?" + exchange.rawQuery();
    try (EngineAnswer answer =
        engine.stream(exchange, containers.enginesPath(exchange.path()) + query)) {
      if (!answer.ok()) {
        answer.answer(exchange);
        return;
      }
      JsonNode container = answer.json();
      EngineContainerList.showOriginals(container, mirror.originals(containers.state()));
      exchange.respondRaw(200, "application/json", Json.bytes(container));
    }
  }

  private void logs(Exchange exchange) throws IOException, InterruptedException {
    LocalTask task = containers.findProcess(exchange.param("id"));
    if (task == null) {
      engine.pass(exchange, containers.enginesPath(exchange.path()), exchange.body());
      return;
    }
    LogRequest request = LogRequest.of(exchange);
    Thread reader = Thread.currentThread();
    exchange.onDisconnect(reader::interrupt);
    // Not closed after an error, or the client would take the log for complete.
    OutputStream out = exchange.stream(200, LogFrames.CONTENT_TYPE);
    containers.runtime().logs(task.id(), request.selection(), LogMerge.lines(request, out));
  }
}
