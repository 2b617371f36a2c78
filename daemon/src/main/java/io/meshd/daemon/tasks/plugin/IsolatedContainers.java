package io.meshd.daemon.tasks.plugin;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.tasks.engine.Engine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tests whether a container whose overlays are all internal has no other network either, and so may
 * have no external DNS. Only the Engine knows that. It is asked when a query needs it, because its
 * events can come after the container's first query. Each network is asked for its containers: it
 * has a new one before the container's process starts, and the Engine's list of containers only
 * later. Thread-safe; blocks.
 */
final class IsolatedContainers implements Predicate<Path> {
  private static final Logger LOG = LoggerFactory.getLogger(IsolatedContainers.class);

  /** A result is used for so long: a container may send very many queries. */
  private static final Duration CACHED = Duration.ofSeconds(1);

  private final Engine engine;
  private final Supplier<List<BoundEndpoint>> endpoints;

  /** By sandbox. Guarded by this. */
  private final Map<Path, Result> results = new HashMap<>();

  private record Result(boolean isolated, long nanos) {}

  IsolatedContainers(Engine engine, Supplier<List<BoundEndpoint>> endpoints) {
    this.engine = engine;
    this.endpoints = endpoints;
  }

  /** Returns true also when the Engine does not answer. */
  @Override
  public synchronized boolean test(Path sandbox) {
    results.values().removeIf(result -> System.nanoTime() - result.nanos() > CACHED.toNanos());
    return results
        .computeIfAbsent(sandbox, _ -> new Result(ask(sandbox), System.nanoTime()))
        .isolated();
  }

  private boolean ask(Path sandbox) {
    List<BoundEndpoint> own =
        endpoints.get().stream().filter(one -> sandbox.toString().equals(one.sandbox())).toList();
    try {
      String container = own.isEmpty() ? "" : containerOf(own.getFirst());
      Set<String> overlays = new HashSet<>();
      own.forEach(endpoint -> overlays.add(endpoint.networkId()));
      for (JsonNode network : engine.document("/networks")) {
        String id = network.path("Id").asText();
        if (!overlays.contains(id)
            && !network.path("Internal").asBoolean()
            && EngineWatch.containersOn(engine, id).has(container)) {
          return false;
        }
      }
    } catch (IOException | ApiException e) {
      LOG.debug("cannot read the networks of the container in {}: {}", sandbox, e.getMessage());
    }
    return true;
  }

  /** The ID of an endpoint's container; empty if there is none. */
  private String containerOf(BoundEndpoint endpoint) throws IOException {
    for (var on : EngineWatch.containersOn(engine, endpoint.networkId()).properties()) {
      if (on.getValue().path("EndpointID").asText().equals(endpoint.id())) {
        return on.getKey();
      }
    }
    return "";
  }
}
