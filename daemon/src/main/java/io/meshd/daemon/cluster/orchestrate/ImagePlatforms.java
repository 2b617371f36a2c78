package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.Nodes;
import io.meshd.api.Services;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a node can run a service's image, by the platforms that the client read from the
 * registry (swarmkit manager/scheduler/filter.go). An empty field fits every node.
 */
final class ImagePlatforms {
  private ImagePlatforms() {}

  /** Two names for one architecture: the kernel's, and the one in images. */
  private static final Map<String, String> IMAGE_NAMES =
      Map.of("x86_64", "amd64", "aarch64", "arm64");

  /** Whether the node has one of the image's platforms, or the spec names none. */
  static boolean include(Services.@Nullable Placement placement, Nodes.Platform node) {
    List<Map<String, Object>> platforms = placement == null ? null : placement.platforms();
    return platforms == null
        || platforms.isEmpty()
        || platforms.stream()
            .anyMatch(
                platform ->
                    fits(architecture(field(platform, "architecture")), architecture(node))
                        && fits(field(platform, "os"), node.os()));
  }

  private static boolean fits(String wanted, String actual) {
    return wanted.isEmpty() || wanted.equals(actual);
  }

  private static String architecture(Nodes.Platform node) {
    return architecture(node.architecture());
  }

  private static String architecture(String name) {
    return IMAGE_NAMES.getOrDefault(name, name);
  }

  /** Reads a field whose name clients write in upper or lower case. */
  private static String field(Map<String, Object> platform, String name) {
    return platform.entrySet().stream()
        .filter(field -> field.getKey().equalsIgnoreCase(name))
        .map(field -> field.getValue() == null ? "" : field.getValue().toString())
        .findFirst()
        .orElse("");
  }
}
