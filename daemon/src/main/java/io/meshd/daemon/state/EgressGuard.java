package io.meshd.daemon.state;

import io.meshd.api.Services;
import java.util.List;
import java.util.stream.Stream;

/**
 * Keeps meshd 0.6, which ignores unknown fields, from starting a task with {@code allow-to}. A
 * downgraded worker is drained, but may see its tasks before that. So a worker's copy of such a
 * task has a variable with an invalid template, for which 0.6 rejects it.
 */
public final class EgressGuard {
  private static final String VARIABLE = EgressPolicy.LABEL + "={{needsNewerMeshd}}";

  private EgressGuard() {}

  /** Can be repeated. */
  public static TaskRecord add(TaskRecord task) {
    if (!task.spec().hasRestrictedEgress()) {
      return task;
    }
    TaskRecord.Edit edit = task.new Edit();
    edit.spec = with(task.spec(), Stream.of(VARIABLE));
    return edit.build();
  }

  public static Services.TaskSpec remove(Services.TaskSpec spec) {
    return spec.hasRestrictedEgress() ? with(spec, Stream.empty()) : spec;
  }

  private static Services.TaskSpec with(Services.TaskSpec spec, Stream<String> guard) {
    Stream<String> own =
        Stream.ofNullable(spec.containerSpec().env())
            .flatMap(List::stream)
            .filter(variable -> !variable.equals(VARIABLE));
    return spec.with(
        spec.containerSpec().withEnv(Stream.concat(own, guard).toList()), spec.runtime());
  }
}
