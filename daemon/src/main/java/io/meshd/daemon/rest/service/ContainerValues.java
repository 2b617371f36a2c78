package io.meshd.daemon.rest.service;

import io.meshd.api.Containers;
import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.daemon.state.ServiceSpecs;
import java.math.BigDecimal;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Refuses what no Engine would run, with the messages of a Docker Swarm: otherwise the service is
 * made, and each of its tasks is rejected. What a service has already may stay.
 */
final class ContainerValues {
  private static final long LEAST_NANO_CPUS = 1_000_000;
  private static final long LEAST_MEMORY = 4 << 20;
  private static final long LEAST_HEALTH_NANOS = 1_000_000;

  private static final String LABEL = "[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?";
  private static final String HOST =
      "(?:" + LABEL + "(?:\\." + LABEL + ")*+|\\[[0-9a-fA-F:]+])(?::[0-9]+)?";
  private static final String PART = "[a-z0-9]+(?:(?:\\.|__?|-+)[a-z0-9]+)*+";

  /** {@code [HOST/]NAME[:TAG][@DIGEST]}. */
  private static final Pattern IMAGE =
      Pattern.compile(
          "(?:%s/)?%s(?:/%s)*+(?::\\w[\\w.-]{0,127})?(?:@[A-Za-z][\\w+.-]*:[0-9a-fA-F]{32,})?"
              .formatted(HOST, PART, PART));

  private static final int LONGEST_IMAGE = 1000;

  private ContainerValues() {}

  /**
   * @param old the service's template until now
   * @throws IllegalArgumentException naming the value
   */
  static void check(Services.TaskSpec task, Services.@Nullable TaskSpec old) {
    String image = task.containerSpec().image();
    if (image != null
        && !image.isEmpty()
        && (old == null || !image.equals(old.containerSpec().image()))
        && (image.length() > LONGEST_IMAGE || !IMAGE.matcher(image).matches())) {
      throw new IllegalArgumentException(
          "ContainerSpec: \"" + image + "\" is not a valid repository/tag");
    }
    List<Containers.Mount> known = old == null ? List.of() : ServiceSpecs.mounts(old);
    ServiceSpecs.mounts(task).stream()
        .filter(mount -> !known.contains(mount))
        .forEach(ContainerValues::checkMountType);
    Containers.HealthConfig health = task.containerSpec().healthcheck();
    if (health != null && (old == null || !health.equals(old.containerSpec().healthcheck()))) {
      checkHealth(health);
    }
    if (task.resources() != null
        && (old == null || !Objects.equals(task.resources(), old.resources()))) {
      checkAmounts(Json.MAPPER.convertValue(task.resources(), Containers.Resources.class));
    }
  }

  private static void checkMountType(Containers.Mount mount) {
    String why =
        switch (Objects.requireNonNullElse(mount.type(), "")) {
          case "cluster" -> "meshd does not support cluster (CSI) volumes";
          case "npipe" -> "named pipes exist only on Windows";
          default -> null;
        };
    if (why != null) {
      throw new IllegalArgumentException(
          "ContainerSpec: mount %s has type %s, but %s: use volume, bind or tmpfs"
              .formatted(mount.target(), mount.type(), why));
    }
  }

  private static void checkHealth(Containers.HealthConfig health) {
    checkTime("Interval", health.interval());
    checkTime("Timeout", health.timeout());
    checkTime("StartPeriod", health.startPeriod());
    checkTime("StartInterval", health.startInterval());
    if (health.retries() != null && health.retries() < 0) {
      throw new IllegalArgumentException(
          "ContainerSpec: Retries in HealthConfig cannot be negative");
    }
  }

  private static void checkTime(String name, @Nullable Long nanos) {
    if (nanos != null && nanos != 0 && nanos < LEAST_HEALTH_NANOS) {
      throw new IllegalArgumentException(
          "ContainerSpec: " + name + " in HealthConfig cannot be less than 1ms");
    }
  }

  /** Small amounts are mostly ones without their unit. */
  private static void checkAmounts(Containers.Resources resources) {
    Containers.Limits limits = resources.limits();
    if (limits != null) {
      checkAmounts(limits.nanoCpus(), limits.memoryBytes());
    }
    Containers.Reservations reservations = resources.reservations();
    if (reservations != null) {
      checkAmounts(reservations.nanoCpus(), reservations.memoryBytes());
    }
    checkSwap(resources);
  }

  private static void checkSwap(Containers.Resources resources) {
    Long swap = resources.swapBytes();
    Long memory = resources.limits() == null ? null : resources.limits().memoryBytes();
    if (swap != null && (memory == null || memory == 0)) {
      throw new IllegalArgumentException("memory swap provided, but no memory-limit was set");
    }
    if (swap != null && swap < -1) {
      throw new IllegalArgumentException(
          "invalid swap value " + swap + ": must be a number of bytes, or -1 for unlimited");
    }
    Long swappiness = resources.memorySwappiness();
    if (swappiness != null && (swappiness < -1 || swappiness > 100)) {
      throw new IllegalArgumentException(
          "invalid memory swappiness " + swappiness + ": must be between 0 and 100, or -1");
    }
  }

  private static void checkAmounts(@Nullable Long nanoCpus, @Nullable Long memoryBytes) {
    if (nanoCpus != null && nanoCpus != 0 && nanoCpus < LEAST_NANO_CPUS) {
      throw new IllegalArgumentException(
          "invalid cpu value %s: Must be at least %s"
              .formatted(processors(nanoCpus), processors(LEAST_NANO_CPUS)));
    }
    if (memoryBytes != null && memoryBytes != 0 && memoryBytes < LEAST_MEMORY) {
      throw new IllegalArgumentException(
          "invalid memory value " + memoryBytes + ": Must be at least 4MiB");
    }
  }

  private static String processors(long nanoCpus) {
    return BigDecimal.valueOf(nanoCpus, 9).stripTrailingZeros().toPlainString();
  }
}
