package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Nodes;
import io.meshd.api.settings.ComposeLabels;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Limits a service to the nodes that can run its image: those of its {@code platform}, or else of
 * the registry's platforms. Platforms are written as {@code linux/amd64}.
 */
final class PlatformSettings {
  /** The names of architectures in images, by the kernel's. */
  private static final Map<String, String> ARCHITECTURES =
      Map.of("x86_64", "amd64", "aarch64", "arm64");

  private final ManagerImages manager;
  private final String projectNode;
  private final List<Nodes.Node> nodes;

  PlatformSettings(ManagerImages manager, String projectNode) {
    this.manager = manager;
    this.projectNode = projectNode;
    nodes = List.copyOf(manager.stack().nodes().values());
  }

  void translate(PlannedService service, ImageVersion version, ImageChoice choice) {
    Setting platform = service.file.get("platform");
    List<String> listed = ofRegistry(version, choice);
    if (!listed.isEmpty() || platform.isSet()) {
      service.newLabels.platforms = listed;
    }
    List<String> allowed = listed;
    if (platform.isSet()) {
      if (!platform.text().matches("linux(/.+)?")) {
        platform.refuse("only Linux is supported");
      }
      allowed = List.of(platform.text().replaceFirst("^linux/?([^/]*).*", "linux/$1"));
    } else if (version.local()) {
      // The node may run its copy by emulation.
      List<String> own =
          nodes.stream()
              .filter(node -> node.id().equals(projectNode))
              .map(node -> "linux/" + architecture(node))
              .toList();
      allowed = listed.containsAll(own) ? listed : own;
    } else if (listed.isEmpty() && version.hasDigest()) {
      withVersion(version, choice)
          .filter(spec -> ComposeLabels.of(spec).platforms == null)
          .map(spec -> spec.at("/TaskTemplate/Placement/Platforms"))
          .filter(old -> !old.isEmpty())
          .ifPresent(old -> service.task.withObject("/Placement").set("Platforms", old));
    }
    for (String one : allowed) {
      String[] parts = one.split("/", -1);
      ObjectNode field = service.task.withArray("/Placement/Platforms").addObject();
      // Nodes name their version of 32-bit ARM, so "arm" would match none.
      if (!parts[1].matches("|arm")) {
        field.put("Architecture", parts[1]);
      }
      field.put("OS", parts[0]);
    }
  }

  /** The label saves a request at each deploy, which registries count as a pull. */
  private List<String> ofRegistry(ImageVersion version, ImageChoice choice) {
    return withVersion(version, choice)
        .map(spec -> ComposeLabels.of(spec).platforms)
        .filter(listed -> !listed.isEmpty())
        .or(
            () ->
                version.hasDigest() && choice.mayAskRegistry()
                    ? manager
                        .registries()
                        .find(version.reference())
                        .map(ImageRegistries.Found::platforms)
                    : Optional.empty())
        .orElse(List.of());
  }

  private static Optional<JsonNode> withVersion(ImageVersion version, ImageChoice choice) {
    return choice.deployed().services().stream()
        .filter(service -> DeployedImages.version(service).reference().equals(version.reference()))
        .map(service -> service.path("Spec"))
        .findFirst();
  }

  /**
   * Refuses a placed service that would stay pending because of its platform. A task cannot ask its
   * Engine for a foreign platform, so emulation needs that image on the project's node.
   */
  void requireNode(PlannedService service) {
    boolean tied =
        service
            .task
            .at("/Placement/Constraints")
            .valueStream()
            .anyMatch(constraint -> constraint.asText().equals(ComposeLabels.tieTo(projectNode)));
    List<Nodes.Node> candidates =
        nodes.stream().filter(node -> !tied || node.id().equals(projectNode)).toList();
    if (candidates.isEmpty()
        || service.spec.at("/Mode/Replicated/Replicas").asLong(1) == 0
        || candidates.stream().anyMatch(node -> fits(service, architecture(node)))) {
      return;
    }
    if (candidates.size() == 1 && hasForeignImage(service)) {
      service.task.withObject("/Placement").remove("Platforms");
      service.newLabels.emulated = true;
      return;
    }
    String wanted = String.join(", ", platforms(service).findValuesAsText("Architecture"));
    service
        .file
        .get(service.file.get("platform").isSet() ? "platform" : "image")
        .refuse(
            candidates.size() == 1
                ? "needs %s, but the project's node is %s: to emulate it, run `docker compose pull` and the deploy there"
                    .formatted(wanted, architecture(candidates.getFirst()))
                : "no node is %s, and only a service on the project's node can be emulated"
                    .formatted(wanted));
  }

  private boolean hasForeignImage(PlannedService service) {
    String image = ImageVersion.of(service.spec).reference();
    if (!manager.onProjectNode()) {
      return service.oldLabels.emulated
          && DeployedImages.version(service.deployed).reference().equals(image);
    }
    JsonNode copy = manager.inspect(image);
    return !copy.isMissingNode() && fits(service, copy.path("Architecture").asText());
  }

  /** Whether the manager's Engine would pull a variant of the image that the service can use. */
  boolean fitsManager(PlannedService service) {
    return fits(service, normalized(manager.stack().info().path("Architecture").asText()));
  }

  private static boolean fits(PlannedService service, String architecture) {
    return platforms(service).isEmpty()
        || platforms(service)
            .valueStream()
            .map(platform -> normalized(platform.path("Architecture").asText()))
            .anyMatch(wanted -> wanted.isEmpty() || wanted.equals(architecture));
  }

  private static JsonNode platforms(PlannedService service) {
    return service.task.at("/Placement/Platforms");
  }

  private static String architecture(Nodes.Node node) {
    return normalized(node.description().platform().architecture());
  }

  private static String normalized(String architecture) {
    return ARCHITECTURES.getOrDefault(architecture, architecture);
  }
}
