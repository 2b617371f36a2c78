package io.meshd.daemon.observe.doctor.cluster;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.FindingCode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Reports services whose tasks run different images: without a digest in the name, each node uses
 * the image that it has under that name.
 */
public final class ImageFindings {
  /** Length of {@code sha256:} and the twelve digits that Docker shows. */
  private static final int SHOWN = 19;

  private ImageFindings() {}

  /**
   * Images with the same name may differ between CPU architectures, and the same image has another
   * ID in another store, so these are compared apart.
   */
  private record Image(String service, String name, String architecture, String store) {}

  /** {@code leader}: its hostname. */
  public static List<Finding> of(String leader, ClusterState state) {
    Notes notes = new Notes(leader, "images");
    Map<Image, Map<String, Set<String>>> running = new LinkedHashMap<>();
    for (TaskRecord task : state.tasks().values()) {
      NodeRecord node = state.nodes().get(task.nodeId());
      String name = task.spec().containerSpec().image();
      String id = task.status().imageId();
      if (node != null
          && task.serving()
          && !task.oneOff()
          && id != null
          && name != null
          && name.indexOf('@') < 0) {
        String architecture = node.description().platform().architecture();
        running
            .computeIfAbsent(
                new Image(task.serviceName(), name, architecture, node.imageStore()),
                image -> new TreeMap<>())
            .computeIfAbsent(id.substring(0, Math.min(SHOWN, id.length())), each -> new TreeSet<>())
            .add(node.hostname());
      }
    }
    running.values().removeIf(nodes -> nodes.size() == 1);
    running.forEach((image, nodes) -> addImageWarning(notes, image, nodes));
    if (running.isEmpty()) {
      notes.ok("each service runs the same image on all its nodes");
    }
    return notes.findings();
  }

  /**
   * @param nodes hostnames by image ID
   */
  private static void addImageWarning(Notes notes, Image image, Map<String, Set<String>> nodes) {
    List<String> parts = new ArrayList<>();
    nodes.forEach((id, those) -> parts.add(id + " on " + String.join(", ", those)));
    notes
        .about("service", image.service)
        .warning(
            FindingCode.IMAGES_DIFFER,
            "image %s of service %s is not the same on all nodes: %s"
                .formatted(image.name, image.service, String.join("; ", parts)),
            ("run `meshctl service update --image %1$s@sha256:DIGEST %2$s`, or run `docker"
                    + " pull %1$s` on these nodes and then `meshctl service update --force %2$s`")
                .formatted(image.name, image.service));
  }
}
