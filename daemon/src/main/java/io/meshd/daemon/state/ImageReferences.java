package io.meshd.daemon.state;

import io.meshd.api.Containers;
import io.meshd.api.Services;
import java.util.stream.Stream;

/**
 * Finds and compares references to images. The state machine stores digests of the keys, so these
 * must not change without a new log format.
 */
public final class ImageReferences {
  private ImageReferences() {}

  /** The image of a task, and those that it mounts. */
  public static Stream<String> of(Services.TaskSpec task) {
    Stream<String> mounted =
        ServiceSpecs.mounts(task).stream()
            .filter(mount -> mount != null && "image".equals(mount.type()))
            .map(Containers.Mount::source)
            .flatMap(Stream::ofNullable);
    return Stream.concat(Stream.of(RegistryAuth.imageOf(task)), mounted)
        .filter(reference -> !reference.isEmpty());
  }

  /** The same, and the ID of the image that it has run: a tag may have moved since. */
  public static Stream<String> of(TaskRecord task) {
    return Stream.concat(
        of(task.spec()), Stream.ofNullable(task.status().imageId()).filter(id -> !id.isEmpty()));
  }

  /** Whether two references name the same repository. */
  public static boolean shareRepository(String one, String other) {
    return repository(one).equals(repository(other));
  }

  private static String repository(String reference) {
    return key(reference.replaceFirst("@.*", "")).replaceFirst(":[^:]*$", "");
  }

  /**
   * A text that all spellings of a reference share: its digest or ID alone, or else its short name
   * with a tag.
   */
  public static String key(String reference) {
    if (reference.contains("@") || reference.startsWith("sha256:")) {
      return reference.substring(reference.indexOf('@') + 1);
    }
    if (reference.matches("\\p{XDigit}{64}")) {
      return "sha256:" + reference;
    }
    String name = reference.replaceFirst("^((index\\.)?docker\\.io/)?(library/)?", "");
    return name.lastIndexOf(':') > name.lastIndexOf('/') ? name : name + ":latest";
  }
}
