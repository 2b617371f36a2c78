package io.meshd.daemon.rest.service;

import com.fasterxml.jackson.core.type.TypeReference;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import io.meshd.api.PlainText;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.VolumeHome;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Reads the nodes of a new service's slots from a call of {@link Paths#IMPORT_SERVICE}. */
final class ImportedHomes {
  private static final int MAX_HOSTNAME = 255;

  private ImportedHomes() {}

  static Map<Long, VolumeHome> read(Exchange exchange, ClusterState state) {
    Map<Long, @Nullable String> hostnames;
    try {
      String text = Objects.requireNonNullElse(exchange.query("homes"), "");
      hostnames = Json.MAPPER.readValue(text, new TypeReference<>() {});
    } catch (IOException _) {
      throw invalid();
    }
    if (hostnames == null || hostnames.isEmpty()) {
      throw invalid();
    }
    Map<Long, VolumeHome> homes = new HashMap<>();
    hostnames.forEach(
        (slot, hostname) -> {
          if (slot == null
              || slot < 1
              || hostname == null
              || hostname.isEmpty()
              || !hostname.equals(PlainText.line(hostname, MAX_HOSTNAME))) {
            throw invalid();
          }
          homes.put(slot, VolumeHome.on(nodeId(hostname, state), hostname));
        });
    return homes;
  }

  private static ApiException invalid() {
    return new ApiException(400, "invalid homes: expected a JSON object of hostnames by slot");
  }

  /** Empty if no such node has joined. */
  private static String nodeId(String hostname, ClusterState state) {
    List<String> ids =
        state.nodes().values().stream()
            .filter(node -> node.hostname().equals(hostname))
            .map(NodeRecord::id)
            .toList();
    if (ids.size() > 1) {
      throw new ApiException(
          409,
          "its data is on %s, but several nodes have that hostname: remove or rename the others"
              .formatted(hostname));
    }
    return ids.isEmpty() ? "" : ids.getFirst();
  }
}
