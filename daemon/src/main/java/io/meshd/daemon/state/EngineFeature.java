package io.meshd.daemon.state;

import io.meshd.api.Containers;
import io.meshd.api.Device;
import io.meshd.api.Services;
import java.util.Arrays;
import java.util.Comparator;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Settings of a task that only newer Docker Engines have, the oldest first (moby,
 * api/docs/CHANGELOG.md). An older Engine would ignore most of them without a word.
 */
public enum EngineFeature {
  HEALTH_START_INTERVAL("the start interval of health checks", "1.44", 25),
  RECURSIVE_READ_ONLY("recursively read-only mounts", "1.44", 25),
  CDI_DEVICES("CDI devices", "1.44", 25),
  VOLUME_SUBPATHS("subpaths of volumes", "1.45", 26),
  TMPFS_OPTIONS("options of tmpfs mounts", "1.46", 27),
  ENDPOINT_SYSCTLS("per-interface sysctls", "1.46", 27),
  INTERFACE_NAMES("interface names", "1.48", 28),
  IMAGE_MOUNTS("image mounts", "1.48", 28),
  RESTRICTED_EGRESS("allow-to", "1.48", 28);

  private final String words;
  private final String apiVersion;
  private final int release;

  EngineFeature(String words, String apiVersion, int release) {
    this.words = words;
    this.apiVersion = apiVersion;
    this.release = release;
  }

  String apiVersion() {
    return apiVersion;
  }

  /** For a sentence: {@code image mounts (Engine 28, API 1.48)}. */
  public String text() {
    return "%s (Engine %d, API %s)".formatted(words, release, apiVersion);
  }

  /** Whether a task must not run without it. Otherwise the task is only healthy later. */
  public boolean required() {
    return this != HEALTH_START_INTERVAL;
  }

  /** The newest required feature of a task: an Engine that has it has all. Null for none. */
  public static @Nullable EngineFeature newestRequired(Services.TaskSpec task) {
    return Arrays.stream(values())
        .filter(feature -> feature.required() && feature.isUsedBy(task))
        .max(Comparator.naturalOrder())
        .orElse(null);
  }

  public boolean isUsedBy(Services.TaskSpec task) {
    return switch (this) {
      case HEALTH_START_INTERVAL -> {
        Containers.HealthConfig health = task.containerSpec().healthcheck();
        yield health != null && health.startInterval() != null && health.startInterval() != 0;
      }
      case RECURSIVE_READ_ONLY ->
          anyBind(task, bind -> Boolean.TRUE.equals(bind.readOnlyForceRecursive()));
      case CDI_DEVICES -> HostAccessCheck.devices(task).stream().anyMatch(Device::isCdiName);
      case VOLUME_SUBPATHS ->
          mounts(task)
              .map(Containers.Mount::volumeOptions)
              .anyMatch(
                  volume ->
                      volume != null && volume.subpath() != null && !volume.subpath().isEmpty());
      case TMPFS_OPTIONS ->
          mounts(task)
              .map(Containers.Mount::tmpfsOptions)
              .anyMatch(
                  tmpfs -> tmpfs != null && tmpfs.options() != null && !tmpfs.options().isEmpty());
      case ENDPOINT_SYSCTLS -> hasDriverOption(task, Services.NetworkAttachmentConfig.SYSCTLS);
      case INTERFACE_NAMES ->
          hasDriverOption(task, Services.NetworkAttachmentConfig.INTERFACE_NAME);
      case IMAGE_MOUNTS -> mounts(task).anyMatch(mount -> "image".equals(mount.type()));
      case RESTRICTED_EGRESS ->
          task.hasRestrictedEgress() && !Services.TaskSpec.PROCESS.equals(task.runtime());
    };
  }

  private static Stream<Containers.Mount> mounts(Services.TaskSpec task) {
    return ServiceSpecs.mounts(task).stream();
  }

  private static boolean anyBind(Services.TaskSpec task, Predicate<Containers.BindOptions> test) {
    return mounts(task)
        .map(Containers.Mount::bindOptions)
        .anyMatch(bind -> bind != null && test.test(bind));
  }

  private static boolean hasDriverOption(Services.TaskSpec task, String name) {
    return task.networks() != null
        && task.networks().stream()
            .anyMatch(one -> one.driverOpts() != null && one.driverOpts().containsKey(name));
  }
}
