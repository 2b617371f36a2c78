package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Nodes;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.api.settings.ComposeLabels.KeptTask;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds and applies the {@link KeptTask} of a converted service. A label of the service has it, and
 * one of the node, which like the volumes outlasts {@code stack rm}.
 */
final class KeptTasks {
  private KeptTasks() {}

  /** Null if the service was not converted. */
  static @Nullable KeptTask find(PlannedService service, ExistingStack stack) {
    if (!service.deployed.isMissingNode()) {
      return service.oldLabels.keptTask;
    }
    String label = ComposeLabels.CONVERTED + service.name;
    List<Nodes.Node> labeled =
        stack.nodes().values().stream()
            .filter(node -> ExistingStack.labels(node).containsKey(label))
            .toList();
    if (labeled.size() > 1) {
      service.file.refuse("only the node with its data may have the label " + label);
    }
    return labeled.stream()
        .map(node -> KeptTask.parse(node.id(), ExistingStack.labels(node).getOrDefault(label, "")))
        .findFirst()
        .orElse(null);
  }

  /** Mounts the kept volumes in place of those that stand for anonymous ones. */
  static void apply(KeptTask kept, PlannedService service) {
    service.newLabels.keptTask = kept;
    for (JsonNode mount : PlannedService.mounts(service.spec, "volume").toList()) {
      String source = mount.path("Source").asText();
      for (Map.Entry<String, String> volume : kept.volumes().entrySet()) {
        if (source.equals(MountSettings.anonymousName(service, volume.getKey()))) {
          ((ObjectNode) mount).put("Source", volume.getValue());
          if (!service.isPlain()) {
            service.file.refuse(
                "its %s is the volume %s from before its conversion, which several tasks must not share by accident: mount that as an external volume, or mount another one there"
                    .formatted(volume.getKey(), volume.getValue()));
          }
        }
      }
    }
  }

  /** Whether the service still mounts one of the volumes. */
  static boolean holdsData(KeptTask kept, PlannedService service) {
    return PlannedService.sources(service.spec, "volume").anyMatch(kept.volumes()::containsValue);
  }

  /** Call it before the service is sent: by this label the node spares the volumes. */
  static void labelNode(PlannedService service, ExistingStack stack) {
    KeptTask kept = service.kept;
    if (kept != null && stack.nodes().containsKey(kept.nodeId())) {
      stack.labelNode(kept.nodeId(), ComposeLabels.CONVERTED + service.name, kept.text());
    }
  }
}
