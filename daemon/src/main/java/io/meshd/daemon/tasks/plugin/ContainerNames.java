package io.meshd.daemon.tasks.plugin;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Mesh;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.tasks.engine.Engine;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the cluster the names of Docker's containers. A container's name is known when it joins a
 * network, before its process starts. Its aliases are in the container's own record, which Docker
 * locks until the container runs; so they are read on another thread.
 */
final class ContainerNames {
  private static final Logger LOG = LoggerFactory.getLogger(ContainerNames.class);

  /** Length of the ID that Docker gives a container as hostname and alias. */
  private static final int SHORT_ID = 12;

  private final Engine engine;
  private final ClusterCalls cluster;
  private final Runnable onNews;

  /** Aliases by Docker's ID of the endpoint; while they are being read, those of the state. */
  private final Map<String, List<String>> aliases = new ConcurrentHashMap<>();

  /** An endpoint's container, as Docker shows it. */
  record Shown(String container, String name) {}

  /** {@code onNews}: called when aliases have been read. */
  ContainerNames(Engine engine, ClusterCalls cluster, Runnable onNews) {
    this.engine = engine;
    this.cluster = cluster;
    this.onNews = onNews;
  }

  /** Reports new and changed names; {@code docker}: endpoints of containers, by Docker's ID. */
  void report(List<BoundEndpoint> known, Map<String, Shown> docker, ClusterState state)
      throws IOException {
    aliases.keySet().retainAll(docker.keySet());
    List<Mesh.ContainerName> news = new ArrayList<>();
    for (BoundEndpoint endpoint : known) {
      Shown shown = docker.get(endpoint.id());
      EndpointRecord record =
          endpoint.endpointId() == null ? null : state.endpoints().get(endpoint.endpointId());
      if (shown == null || record == null) {
        continue;
      }
      List<String> others = aliases.get(endpoint.id());
      if (others == null) {
        others = reported(record, shown.container());
        aliases.put(endpoint.id(), others);
        ask(endpoint.id(), shown.container(), others);
      }
      EndpointRecord.Container said = new EndpointRecord.Container(shown.container(), others);
      if (!said.equals(record.container()) || !shown.name().equals(record.name())) {
        news.add(new Mesh.ContainerName(record.id(), shown.container(), shown.name(), others));
      }
    }
    if (!news.isEmpty()) {
      cluster.name(news);
    }
  }

  /** The aliases that an earlier daemon of this node has reported for the container. */
  private static List<String> reported(EndpointRecord record, String container) {
    EndpointRecord.Container before = record.container();
    return before != null && before.id().equals(container) ? before.aliases() : List.of();
  }

  private void ask(String endpointId, String container, List<String> before) {
    Thread.ofVirtual()
        .name("container-aliases")
        .start(
            () -> {
              try {
                List<String> found = aliases(endpointId, container);
                if (!found.equals(before) && aliases.replace(endpointId, before, found)) {
                  onNews.run();
                }
              } catch (IOException | ApiException e) {
                LOG.debug("cannot read the aliases of container {}: {}", container, e.getMessage());
                aliases.remove(endpointId);
              }
            });
  }

  /** The container's names beside its own: aliases and hostname, without the short ID. */
  private List<String> aliases(String endpointId, String container) throws IOException {
    Set<String> found = new LinkedHashSet<>();
    JsonNode record = engine.document("/containers/" + container + "/json");
    for (JsonNode network : record.path("NetworkSettings").path("Networks")) {
      if (network.path("EndpointID").asText().equals(endpointId)) {
        network.path("Aliases").forEach(alias -> found.add(alias.asText()));
        // Since Engine 26 it is no longer among the aliases.
        found.add(record.path("Config").path("Hostname").asText());
      }
    }
    found.remove("");
    found.remove(container.substring(0, SHORT_ID));
    return List.copyOf(found);
  }
}
