package io.meshd.cli.swarm.migration;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a service of a Docker Swarm had done that its spec does not say. A new service with the same
 * spec would run finished tasks again, and would give all tasks a spec whose update was paused.
 *
 * @param spec the one to import
 * @param hold why no task may start until the user asks for it; null if tasks may start
 * @param notes for the plan
 */
record ServiceProgress(JsonNode spec, @Nullable String hold, List<String> notes) {
  private static final Set<String> FINISHED = Set.of("complete", "failed");
  private static final Set<String> WANTED = Set.of("ready", "running");

  static ServiceProgress of(JsonNode service, SwarmCopy swarm) {
    JsonNode spec = service.path("Spec");
    List<String> notes = new ArrayList<>();
    switch (service.at("/UpdateStatus/State").asText()) {
      case "paused" -> {
        if (!service.path("PreviousSpec").isObject()) {
          return new ServiceProgress(spec, "its update was paused after failures", notes);
        }
        spec = service.path("PreviousSpec");
        notes.add("its update was paused after failures, so the previous spec is used");
      }
      case "updating" -> notes.add("its update was in progress: all tasks get the new spec");
      case "rollback_started", "rollback_paused" ->
          notes.add("its rollback was incomplete: all tasks get the rollback's target spec");
      default -> {}
    }
    return new ServiceProgress(spec, hold(service, spec, swarm, notes), notes);
  }

  /** Returns why the service's tasks must not start, or null; may add a note instead. */
  private static @Nullable String hold(
      JsonNode service, JsonNode spec, SwarmCopy swarm, List<String> notes) {
    JsonNode policy = spec.at("/TaskTemplate/RestartPolicy");
    String condition = policy.path("Condition").asText();
    boolean mayEnd =
        condition.equals("none")
            || condition.equals("on-failure")
            || policy.path("MaxAttempts").asLong() > 0;
    if (!mayEnd || spec.at("/Mode/Replicated/Replicas").asLong(1) == 0) {
      return null;
    }
    if (!swarm.hasTasks()) {
      if (condition.equals("none")) {
        return "its restart condition is none, and the file does not record whether its tasks"
            + " had finished";
      }
      if (condition.equals("on-failure")) {
        notes.add("the file does not record whether its tasks had finished: if so, they run again");
      }
      return null;
    }
    Set<String> active = slots(swarm.tasksOf(service).filter(ServiceProgress::isActive));
    long finished =
        slots(swarm.tasksOf(service).filter(ServiceProgress::isFinished)).stream()
            .filter(slot -> !active.contains(slot))
            .count();
    if (finished > 0 && active.isEmpty()) {
      return "its tasks had finished, and would run again";
    }
    if (finished > 0) {
      notes.add("%d of its tasks had finished, and will run again".formatted(finished));
    }
    return null;
  }

  private static boolean isFinished(JsonNode task) {
    return FINISHED.contains(task.at("/Status/State").asText());
  }

  private static boolean isActive(JsonNode task) {
    return WANTED.contains(task.path("DesiredState").asText()) && !isFinished(task);
  }

  /** The slots of tasks; a global service has one on each node. */
  private static Set<String> slots(Stream<JsonNode> tasks) {
    return tasks
        .map(task -> task.path(task.has("Slot") ? "Slot" : "NodeID").asText())
        .collect(Collectors.toSet());
  }
}
