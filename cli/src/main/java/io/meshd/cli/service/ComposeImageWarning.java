package io.meshd.cli.service;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.api.settings.DisposableData;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Warns that {@code service update --image} may lose a VOLUME that the new image adds to a service
 * of a Compose project. Only a deploy writes such a volume into the spec, and ties the service to
 * its node.
 */
final class ComposeImageWarning {
  private ComposeImageWarning() {}

  static Optional<String> of(JsonNode spec) {
    Map<String, String> labels =
        spec.path("Labels")
            .propertyStream()
            .collect(Collectors.toMap(Map.Entry::getKey, label -> label.getValue().asText()));
    boolean keeps = ComposeLabels.of(spec).keepVolumes;
    if (!ComposeLabels.of(spec).lifeCycle
        || DisposableData.isSet(labels)
        || (keeps && staysOnItsNode(spec))) {
      return Optional.empty();
    }
    return Optional.of(
        "WARNING: if the new image adds a VOLUME, %s. To keep that data, change the image in the project's file, and run `meshctl stack deploy --compose`"
            .formatted(
                keeps
                    ? "it is empty in each task that starts on another node"
                    : "it is empty in each new task"));
  }

  private static boolean staysOnItsNode(JsonNode spec) {
    return spec.path("Mode").has("Global")
        || spec.at("/TaskTemplate/Placement/Constraints")
            .valueStream()
            .anyMatch(one -> one.asText().matches("\\s*node\\.(hostname|id)\\s*==.*"));
  }
}
