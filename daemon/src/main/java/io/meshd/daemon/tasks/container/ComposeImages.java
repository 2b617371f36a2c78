package io.meshd.daemon.tasks.container;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Containers;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.tasks.runtime.DesiredContainer;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Adds to the container of a Compose service what depends on its image. Pure. */
final class ComposeImages {
  private ComposeImages() {}

  static boolean concern(DesiredContainer container) {
    return ComposeLabels.keepsVolumes(container.spec())
        || ComposeLabels.containerName(container.spec()) != null;
  }

  /** {@code image}: as the Engine inspects it. */
  static DesiredContainer complete(DesiredTask task, DesiredContainer container, JsonNode image) {
    Map<String, String> labels = new LinkedHashMap<>(container.labels());
    if (ComposeLabels.containerName(container.spec()) != null) {
      labels.put(ComposeLabels.IMAGE_ID, image.path("Id").asText());
    }
    return new DesiredContainer(
            container.spec(), labels, container.networks(), container.nodeLocalNetworks())
        .withMounts(
            ComposeLabels.keepsVolumes(container.spec())
                ? withVolumes(task, container, image)
                : container.mounts());
  }

  /**
   * A deploy mounts the image's volumes itself, by the same names. These are left if it could not
   * read the image, or somebody has changed that since.
   */
  private static List<Containers.Mount> withVolumes(
      DesiredTask task, DesiredContainer container, JsonNode image) {
    List<Containers.Mount> mounts = new ArrayList<>(container.mounts());
    Set<String> covered = new HashSet<>();
    mounts.forEach(mount -> covered.add(ComposeLabels.target(String.valueOf(mount.target()))));
    // The name is SERVICE.SLOT.ID, where SLOT is the value of the template {{.Task.Slot}}.
    String slot =
        task.name().substring(task.serviceName().length() + 1, task.name().lastIndexOf('.'));
    for (Map.Entry<String, JsonNode> volume : image.at("/Config/Volumes").properties()) {
      String target = ComposeLabels.target(volume.getKey());
      if (covered.add(target)) {
        String name = ComposeLabels.volumeName(task.serviceName(), target, slot);
        mounts.add(new Containers.Mount("volume", name, target, null, null, null, null, null));
      }
    }
    return mounts;
  }
}
