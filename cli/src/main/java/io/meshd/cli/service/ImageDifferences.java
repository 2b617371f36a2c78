package io.meshd.cli.service;

import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
import io.meshd.cli.task.NameResolver;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Finds images that differ between nodes under one name. An image without a digest can: each node
 * uses the one it has.
 */
final class ImageDifferences {
  /** The length of {@code sha256:} and the twelve digits that Docker shows. */
  private static final int SHORT_DIGEST_LENGTH = 19;

  private ImageDifferences() {}

  /** The same image has another ID in another store, so the stores are compared apart. */
  private record Image(String name, String store) {}

  /** Returns a sentence for each image that is not the same for all running tasks. */
  static List<String> of(List<Tasks.Task> tasks, NameResolver names) {
    Map<Image, Map<String, TreeSet<String>>> nodesByImage = new LinkedHashMap<>();
    for (Tasks.Task task : tasks) {
      Tasks.ContainerStatus status = task.status().containerStatus();
      String image = task.spec().containerSpec().image();
      String node = task.nodeId();
      if (status != null
          && status.imageId() != null
          && image != null
          && node != null
          && task.is(TaskState.RUNNING)) {
        nodesByImage
            .computeIfAbsent(new Image(image, names.imageStore(node)), key -> new TreeMap<>())
            .computeIfAbsent(status.imageId(), id -> new TreeSet<>())
            .add(names.node(node));
      }
    }
    List<String> sentences = new ArrayList<>();
    nodesByImage.forEach(
        (image, nodes) -> {
          if (nodes.size() > 1) {
            List<String> parts = new ArrayList<>();
            nodes.forEach(
                (id, hosts) ->
                    parts.add(
                        id.substring(0, Math.min(SHORT_DIGEST_LENGTH, id.length()))
                            + " on "
                            + String.join(", ", hosts)));
            sentences.add(
                "image %s is not the same on all nodes: %s"
                    .formatted(image.name, String.join("; ", parts)));
          }
        });
    return sentences;
  }
}
