package io.meshd.cli.swarm.migration;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Paths;
import io.meshd.cli.command.Session;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * Waits until the nodes have started the user's containers on the imported overlays. Services that
 * are created earlier could get the fixed addresses of these containers.
 */
final class ContainerWait {
  /** Without a further container. One on another node may have no restart policy. */
  private static final Duration LIMIT = Duration.ofSeconds(20);

  private static final Duration INTERVAL = Duration.ofMillis(300);

  private ContainerWait() {}

  /**
   * @param overlays names of those that this import has created
   * @return the places where containers are missing, such as "front on n2"
   */
  static List<String> await(Session session, List<ImportStep> steps, Collection<String> overlays) {
    List<String> expected = new ArrayList<>();
    for (ImportStep step : steps) {
      if (step instanceof ImportStep.Container container && container.starts()) {
        container.networks().stream()
            .filter(overlays::contains)
            .forEach(network -> expected.add(place(network, container.node())));
      }
    }
    List<String> missing = expected;
    long progress = session.clock().nanoTime();
    while (!missing.isEmpty() && session.clock().nanoTime() - progress < LIMIT.toNanos()) {
      session.clock().pause(INTERVAL);
      List<String> left = new ArrayList<>(expected);
      for (JsonNode endpoint : session.api().getTree(Paths.ENDPOINTS)) {
        left.remove(
            place(endpoint.path("NetworkName").asText(), endpoint.path("NodeName").asText()));
      }
      if (left.size() < missing.size()) {
        missing = left;
        progress = session.clock().nanoTime();
      }
    }
    return missing.stream().distinct().toList();
  }

  private static String place(String network, String node) {
    return network + " on " + node;
  }
}
