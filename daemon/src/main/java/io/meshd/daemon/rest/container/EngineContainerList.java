package io.meshd.daemon.rest.container;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Networks;
import io.meshd.api.Paths;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.rest.network.EngineNetworkMirror;
import io.meshd.daemon.rest.request.Filters;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineAnswer;
import io.meshd.daemon.tasks.engine.TaskContainers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Lists the Engine's containers. Applies the filter {@code is-task} itself, because the Engine does
 * not know which of its containers are tasks. Shows the cluster's networks by their IDs in {@code
 * GET /networks}, which clients compare, and not by those of the Engine's mirrors.
 */
final class EngineContainerList {
  private static final String IS_TASK = "is-task";
  private static final String NETWORK = "network";

  /** The label with the ID of a container's task. */
  private final Engine engine;

  private final EngineNetworkMirror mirror;

  EngineContainerList(Engine engine, EngineNetworkMirror mirror) {
    this.engine = engine;
    this.mirror = mirror;
  }

  /**
   * The containers that a client's request asks for.
   *
   * @param limit the number of the newest containers to return, or 0
   */
  List<JsonNode> list(Exchange exchange, Filters filters, int limit, ClusterState state)
      throws IOException {
    Boolean tasks = filters.flag(IS_TASK);
    Map<String, Networks.Network> networks = mirror.originals(state);
    Map<String, List<String>> known = new HashMap<>(filters.values());
    known.remove(IS_TASK);
    known.computeIfPresent(NETWORK, (_, references) -> withMirrors(references, networks));
    String query =
        "?all=%b&size=%b&limit=%d&filters=%s"
            .formatted(
                exchange.flag("all") || limit > 0,
                exchange.flag("size"),
                tasks == null ? limit : 0, // the Engine would count containers that are left out
                Engine.query(known));
    List<JsonNode> found = new ArrayList<>();
    try (EngineAnswer answer =
        engine.call("GET", exchange.apiVersion(), Paths.CONTAINERS + "/json" + query, null)) {
      for (JsonNode container : answer.json()) {
        if (tasks == null || tasks == TaskContainers.isTask(container)) {
          showOriginals(container, networks);
          found.add(container);
        }
      }
    }
    return found;
  }

  /** Adds the Engine's IDs of the cluster's networks that the references name. */
  private static List<String> withMirrors(
      List<String> references, Map<String, Networks.Network> networks) {
    List<String> all = new ArrayList<>(references);
    networks.forEach(
        (mirror, network) -> {
          if (references.stream()
              .anyMatch(one -> network.name().equals(one) || network.id().startsWith(one))) {
            all.add(mirror);
          }
        });
    return all;
  }

  /** Replaces the IDs of mirrors in a container, as it is listed or inspected. */
  static void showOriginals(JsonNode container, Map<String, Networks.Network> networks) {
    for (JsonNode settings : container.path("NetworkSettings").path("Networks")) {
      Networks.Network network = networks.get(settings.path("NetworkID").asText());
      if (network != null && settings instanceof ObjectNode object) {
        object.put("NetworkID", network.id());
      }
    }
  }
}
