package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
import io.meshd.api.settings.ComposeLabels;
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
    return name.matches(version.isId() ? ComposeLabels.of(spec).imageName : version.reference());
  }

  private static long choice(JsonNode service) {
    return ComposeLabels.of(service.path("Spec")).imageChoice;
  }

  static ImageVersion version(JsonNode service) {
    return ImageVersion.of(service.path("Spec"));
  }

  Optional<ImageVersion> latest() {
    return services.stream().findFirst().map(DeployedImages::version);
  }

  /** The number of a version, which is higher than all before if it is new. */
  long number(ImageVersion version) {
    long choice =
        services.stream()
            .filter(service -> version(service).reference().equals(version.reference()))
            .findFirst()
            .map(DeployedImages::choice)
            .orElse(-1L);
    long highest = services.isEmpty() ? 0 : choice(services.getFirst());
    return choice == highest ? highest : highest + 1;
  }

  /** The tag's ID that the service with the latest choice has recorded; empty if it has none. */
  String tagId() {
    return services.isEmpty() ? "" : ComposeLabels.of(services.getFirst().path("Spec")).tagId;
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
