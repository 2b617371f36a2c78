package io.meshd.daemon.rest.network;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Paths;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.rest.request.Filters;
import io.meshd.daemon.rest.request.RequestTime;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineAnswer;
import io.meshd.daemon.tasks.engine.NetworkInstances;
import io.meshd.daemon.tasks.engine.NoEngineException;
import java.io.IOException;
import java.time.Clock;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code /networks/prune}: removes the overlays that nothing uses, and the Engine's own networks
 * without containers, except docker_gwbridge. The Engine's own prune would remove that too. In a
 * Docker Swarm it always has an endpoint, and here containers on an overlay reach the outside
 * through it.
 */
final class NetworkPruneRoutes {
  private static final Logger LOG = LoggerFactory.getLogger(NetworkPruneRoutes.class);
  private static final String GATEWAY_BRIDGE = "docker_gwbridge";
  private static final String NOT_LABELLED = "label!";

  private final UnusedOverlays overlays;
  private final Engine engine;
  private final Clock clock;

  NetworkPruneRoutes(UnusedOverlays overlays, Engine engine, Clock clock) {
    this.overlays = overlays;
    this.engine = engine;
    this.clock = clock;
  }

  void addTo(Routes routes) {
    routes.add(Access.LOCAL, "POST", Paths.NETWORKS + "/prune", this::prune);
  }

  private void prune(Exchange exchange) throws Exception {
    Filters filters = Filters.of(exchange, Set.of("label", NOT_LABELLED, "until"));
    Instant until = until(filters);
    List<String> removed =
        new ArrayList<>(
            overlays.remove(
                exchange,
                network -> matches(network.labels(), network.created(), filters, until),
                new NodeLocalNetworks(engine)));
    try {
      for (JsonNode network : unused(filters)) {
        if (isPrunable(network, filters, until) && remove(network)) {
          removed.add(network.path("Name").asText());
        }
      }
    } catch (NoEngineException _) {
      // without an Engine there are only overlays
    }
    exchange.respond(200, Map.of("NetworksDeleted", removed));
  }

  private @Nullable Instant until(Filters filters) {
    List<String> times = filters.get("until");
    if (times.size() > 1) {
      throw new ApiException(400, "more than one until filter specified");
    }
    return times.isEmpty()
        ? null
        : RequestTime.parse(
            "filter until", times.getFirst(), Instant.now(clock), ZoneId.systemDefault());
  }

  private JsonNode unused(Filters filters) throws IOException {
    Map<String, List<String>> query =
        filters.get("label").isEmpty()
            ? Map.of("dangling", List.of("true"))
            : Map.of("dangling", List.of("true"), "label", filters.get("label"));
    return engine.document(Paths.NETWORKS + "?filters=" + Engine.query(query));
  }

  private static boolean isPrunable(JsonNode network, Filters filters, @Nullable Instant until) {
    Map<String, String> labels = new HashMap<>();
    network.path("Labels").properties().forEach(l -> labels.put(l.getKey(), l.getValue().asText()));
    return !network.path("Name").asText().equals(GATEWAY_BRIDGE)
        && !network.path("Scope").asText().equals("swarm")
        && !EngineNetworkMirror.isMadeHere(network)
        && NetworkInstances.clusterId(network).isEmpty()
        && matches(labels, network.path("Created").asText(), filters, until);
  }

  private static boolean matches(
      Map<String, String> labels, String created, Filters filters, @Nullable Instant until) {
    return filters.labels("label", labels)
        && (filters.get(NOT_LABELLED).isEmpty() || !filters.labels(NOT_LABELLED, labels))
        && (until == null || !OffsetDateTime.parse(created).toInstant().isAfter(until));
  }

  /** Removes one network; false when the Engine refuses, which does not stop the others. */
  private boolean remove(JsonNode network) throws IOException {
    String path = Paths.NETWORKS + "/" + Engine.encoded(network.path("Id").asText());
    try (EngineAnswer answer = engine.call("DELETE", null, path, null)) {
      var _ = answer.json();
      return true;
    } catch (ApiException e) {
      LOG.info(
          "cannot prune network {} from the Docker Engine: {}",
          network.path("Name").asText(),
          e.text());
      return false;
    }
  }
}
