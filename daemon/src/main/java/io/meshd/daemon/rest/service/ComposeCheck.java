package io.meshd.daemon.rest.service;

import io.meshd.api.Services;
import io.meshd.api.SpecOutline;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.ServiceSpecs;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Refuses the changes by which a service of a Compose project would lose its data or its name. */
final class ComposeCheck {
  private ComposeCheck() {}

  /** {@code old}: the stored spec; null for a new service. */
  static void check(Services.ServiceSpec spec, Services.@Nullable ServiceSpec old) {
    requireOneTask(spec);
    if (old != null
        && old.labels() != null
        && old.labels().containsKey(ComposeLabels.LIFE_CYCLE)
        && ComposeLabels.needsConversion(spec)) {
      throw ClusterAccess.refused(
          Outcome.Reason.INVALID_ARGUMENT,
          "service %s would lose Compose's life cycle, and with it the data in its image's volumes: deploy it with a newer meshctl than 0.7"
              .formatted(old.name()));
    }
  }

  /**
   * Refuses an update that takes a service out of its project. Docker's stack client replaces all
   * labels, and has removed the services of {@code --prune} before its first update.
   */
  static void requireProject(Services.ServiceSpec spec, Services.ServiceSpec old) {
    Map<String, String> before = Objects.requireNonNullElse(old.labels(), Map.of());
    if (ComposeLabels.node(old) != null && ComposeLabels.node(spec) == null) {
      throw ClusterAccess.refused(
          Outcome.Reason.INVALID_ARGUMENT,
          "service %s belongs to a Compose project, and would lose its node, settings and data by an update without the label %s, such as that of `docker stack deploy`: run `meshctl stack deploy --compose %s` in the project's directory, which also restores any services that --prune has removed"
              .formatted(
                  old.name(),
                  ComposeLabels.NODE,
                  before.getOrDefault(SpecOutline.STACK_LABEL, "STACK")));
    }
  }

  /** A second task would wait for the name for ever, or write to the first one's own volume. */
  private static void requireOneTask(Services.ServiceSpec spec) {
    String name = ComposeLabels.containerName(spec.taskTemplate());
    String exclusive =
        name != null
            ? "the container name " + name
            : ServiceSpecs.mounts(spec.taskTemplate()).stream()
                .filter(
                    mount ->
                        ComposeLabels.isPlain(spec.taskTemplate())
                            && ComposeLabels.isAnonymous(String.valueOf(mount.source())))
                .map(mount -> "the anonymous volume at " + mount.target())
                .findFirst()
                .orElse(null);
    Services.UpdateConfig rollback = spec.rollbackConfig();
    Services.ReplicatedJob job = spec.mode() == null ? null : spec.mode().replicatedJob();
    boolean several =
        job == null
            ? ServiceSpecs.replicas(spec) > 1
            : Objects.requireNonNullElse(job.maxConcurrent(), 1L) > 1;
    if (exclusive != null
        && (several
            || ServiceSpecs.startsFirst(spec)
            || (rollback != null && rollback.startsFirst()))) {
      throw ClusterAccess.refused(
          Outcome.Reason.INVALID_ARGUMENT,
          "only one task at a time can have %s: for several replicas or start-first, change the project's file and deploy it"
              .formatted(exclusive));
    }
  }
}
