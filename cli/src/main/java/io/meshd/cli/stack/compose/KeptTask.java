package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Nodes;
import io.meshd.api.settings.ComposeLabels;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What a converted service keeps of its last task with Swarm's life cycle. A label of the service
 * has it, and one of the node, which like the volumes outlasts {@code stack rm}.
 *
 * @param hostname empty if the container did not have its ID as its hostname
 * @param volumes the names of its anonymous volumes, by target
 */
record KeptTask(String nodeId, String hostname, Map<String, String> volumes) {
  /** Has the node's ID, a comma, and the value of {@link ComposeLabels#CONVERTED}. */
  private static final String SERVICE_LABEL = "meshd.compose.kept-task";

  /** Null if the service was not converted. */
  static @Nullable KeptTask find(PlannedService service, ExistingStack stack) {
    if (!service.deployed.isMissingNode()) {
      String[] parts =
          service.deployed.at("/Spec/Labels").path(SERVICE_LABEL).asText().split(",", 2);
      return parts.length < 2 ? null : parse(parts[0], parts[1]);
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
        .map(node -> parse(node.id(), ExistingStack.labels(node).getOrDefault(label, "")))
        .findFirst()
        .orElse(null);
  }

  private static KeptTask parse(String nodeId, String text) {
    List<String> parts = List.of(text.split(",", -1));
    Map<String, String> volumes = new TreeMap<>();
    for (String part : parts.subList(1, parts.size())) {
      int equals = part.lastIndexOf('=');
      if (equals > 0) {
        volumes.put(
            part.substring(0, equals).replace("%2C", ",").replace("%25", "%"),
            part.substring(equals + 1));
      }
    }
    return new KeptTask(nodeId, parts.getFirst(), volumes);
  }

  private String text() {
    StringBuilder text = new StringBuilder(hostname);
    volumes.forEach(
        (target, name) ->
            text.append(',')
                .append(target.replace("%", "%25").replace(",", "%2C"))
                .append('=')
                .append(name));
    return text.toString();
  }

  /** Mounts the kept volumes in place of those that stand for anonymous ones. */
  void applyTo(PlannedService service) {
    service.labels().put(SERVICE_LABEL, nodeId + "," + text());
    for (JsonNode mount : PlannedService.mounts(service.spec, "volume").toList()) {
      volumes.forEach(
          (target, name) -> {
            if (mount
                .path("Source")
                .asText()
                .equals(MountSettings.anonymousName(service, target))) {
              ((ObjectNode) mount).put("Source", name);
              if (!service.isPlain()) {
                service.file.refuse(
                    "its %s is the volume %s from before its conversion, which several tasks must not share by accident: mount that as an external volume, or mount another one there"
                        .formatted(target, name));
              }
            }
          });
    }
  }

  /** Whether the service still mounts one of the volumes. */
  boolean holdsData(PlannedService service) {
    return PlannedService.sources(service.spec, "volume").anyMatch(volumes::containsValue);
  }

  /** Call it before the service is sent: by this label the node spares the volumes. */
  void labelNode(PlannedService service, ExistingStack stack) {
    if (stack.nodes().containsKey(nodeId)) {
      stack.labelNode(nodeId, ComposeLabels.CONVERTED + service.name, text());
    }
  }
}
