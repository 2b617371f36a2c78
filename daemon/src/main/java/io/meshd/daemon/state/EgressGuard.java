package io.meshd.daemon.state;

import io.meshd.api.Services;
import java.util.List;

/**
 * Up to 0.8, a worker's copy of a task with {@code allow-to} has a variable with an invalid
 * template, which is not meant for the task. Stored tasks still have it.
 */
public final class EgressGuard {
  private static final String VARIABLE = EgressPolicy.LABEL + "={{needsNewerMeshd}}";

  private EgressGuard() {}

  public static Services.TaskSpec remove(Services.TaskSpec spec) {
    List<String> env = spec.containerSpec().env();
    if (env == null || !spec.hasRestrictedEgress()) {
      return spec;
    }
    List<String> own = env.stream().filter(variable -> !variable.equals(VARIABLE)).toList();
    return spec.with(spec.containerSpec().withEnv(own), spec.runtime());
  }
}
