package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The versions that the stack's services have of one image.
 *
 * @param services those that have one, with the latest choice first
 */
record DeployedImages(ExistingStack stack, ImageName name, List<JsonNode> services) {
  /** The image as the file names it. Docker's stack client sets this label too. */
  static final String NAME_LABEL = "com.docker.stack.image";

  /**
   * Counts the stack's choices for the image's name. After an interrupted or rolled back upgrade,
   * it tells the services that have the new version from those that still need it.
   */
  private static final String CHOICE_LABEL = "meshd.compose.image-choice";

  static DeployedImages of(ExistingStack stack, ImageName name) {
    return new DeployedImages(
        stack,
        name,
        stack.services().values().stream()
            .filter(service -> runs(service.path("Spec"), name))
            .sorted(
                Comparator.comparingLong(DeployedImages::choice)
                    .thenComparing(service -> version(service).isPinned())
                    .thenComparingLong(service -> service.at("/Version/Index").asLong())
                    .reversed())
            .toList());
  }

  /** Whether a spec has a version of the named image, and nobody has set another by hand. */
  static boolean runs(JsonNode spec, ImageName name) {
    ImageVersion version = ImageVersion.of(spec);
    return name.matches(
        version.isId() ? spec.path("Labels").path(NAME_LABEL).asText() : version.reference());
  }

  private static long choice(JsonNode service) {
    return service.at("/Spec/Labels").path(CHOICE_LABEL).asLong();
  }

  static ImageVersion version(JsonNode service) {
    return ImageVersion.of(service.path("Spec"));
  }

  Optional<ImageVersion> latest() {
    return services.stream().findFirst().map(DeployedImages::version);
  }

  /** Labels a spec with the number of its version, which is higher than all before if it is new. */
  void number(ImageVersion version, ObjectNode labels) {
    long choice =
        services.stream()
            .filter(service -> version(service).reference().equals(version.reference()))
            .findFirst()
            .map(DeployedImages::choice)
            .orElse(-1L);
    long highest = services.isEmpty() ? 0 : choice(services.getFirst());
    labels.put(CHOICE_LABEL, "" + (choice == highest ? highest : highest + 1));
  }

  /** A label of the service with the latest choice; empty if it has none. */
  String label(String key) {
    return services.isEmpty() ? "" : services.getFirst().at("/Spec/Labels").path(key).asText();
  }

  boolean isRunning() {
    return services.stream()
        .flatMap(service -> stack.tasks(service).stream())
        .anyMatch(task -> task.is(TaskState.RUNNING));
  }

  static String reference(Tasks.Task task) {
    return Objects.requireNonNullElse(task.spec().containerSpec().image(), "");
  }
}
