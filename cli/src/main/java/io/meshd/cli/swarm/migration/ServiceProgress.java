package io.meshd.cli.swarm.migration;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.ApiEnum;
import io.meshd.api.RestartCondition;
import io.meshd.api.TaskState;
import io.meshd.api.UpdateState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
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
  private static final Pattern SLOT_TEMPLATE = Pattern.compile("\\.Task\\.(Slot|Name)");

  static ServiceProgress of(JsonNode service, ImportFile swarm) {
    JsonNode spec = service.path("Spec");
    List<String> notes = new ArrayList<>();
    switch (ApiEnum.find(UpdateState.values(), service.at("/UpdateStatus/State").asText())) {
      case PAUSED -> {
        if (!service.path("PreviousSpec").isObject()) {
          return new ServiceProgress(spec, "its update was paused after failures", notes);
        }
        spec = service.path("PreviousSpec");
        notes.add("its update was paused after failures, so the previous spec is used");
      }
      case UPDATING -> notes.add("its update was in progress: all tasks get the new spec");
      case ROLLBACK_STARTED, ROLLBACK_PAUSED ->
          notes.add("its rollback was incomplete: all tasks get the rollback's target spec");
      case null, default -> {}
    }
    spec = spec.deepCopy();
    return new ServiceProgress(spec, hold(service, spec, swarm, notes), notes);
  }

  /** Returns why the service's tasks must not start, or null; may change the spec instead. */
  private static @Nullable String hold(
      JsonNode service, JsonNode spec, ImportFile swarm, List<String> notes) {
    JsonNode policy = spec.at("/TaskTemplate/RestartPolicy");
    String condition = policy.path("Condition").asText();
    boolean mayEnd =
        RestartCondition.NONE.matches(condition)
            || RestartCondition.ON_FAILURE.matches(condition)
            || policy.path("MaxAttempts").asLong() > 0;
    if (!mayEnd || spec.at("/Mode/Replicated/Replicas").asLong(1) == 0) {
      return null;
    }
    if (!swarm.hasTasks()) {
      if (RestartCondition.NONE.matches(condition)) {
        return "its restart condition is none, and the file does not record whether its tasks"
            + " had finished";
      }
      if (RestartCondition.ON_FAILURE.matches(condition)) {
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
    if (finished == 0) {
      return null;
    }
    if (spec.at("/Mode/Replicated") instanceof ObjectNode replicated) {
      return keepActiveSlots(spec, replicated, active, notes);
    }
    slots(swarm.tasksOf(service)).stream()
        .filter(node -> !active.contains(node) && hasFinishedOn(node, swarm.tasksOf(service)))
        .flatMap(node -> swarm.hostname(node).stream())
        .sorted()
        .forEach(hostname -> exclude(spec, hostname, notes));
    return null;
  }

  /** Reduces the replicas to the unfinished ones. Returns why that is not enough, or null. */
  private static @Nullable String keepActiveSlots(
      JsonNode spec, ObjectNode replicated, Set<String> active, List<String> notes) {
    boolean renumbered = active.stream().anyMatch(slot -> Long.parseLong(slot) > active.size());
    if (renumbered && usesSlotNumbers(spec)) {
      return "some of its tasks had finished, and the others would get their slot numbers";
    }
    long replicas = replicated.path("Replicas").asLong(1);
    if (active.size() < replicas) {
      replicated.put("Replicas", active.size());
      notes.add(
          "scaled to %d of %d replicas because the other tasks had finished; to run them again: meshctl service scale %s=%d"
              .formatted(active.size(), replicas, spec.path("Name").asText(), replicas));
    }
    return null;
  }

  static boolean usesSlotNumbers(JsonNode spec) {
    return SLOT_TEMPLATE.matcher(spec.toString()).find();
  }

  /** Only the last task counts: on a drained node, it was shut down and did not finish. */
  private static boolean hasFinishedOn(String node, Stream<JsonNode> tasks) {
    return tasks
        .filter(task -> task.path("NodeID").asText().equals(node))
        .max(Comparator.comparing(task -> task.at("/Status/Timestamp").asText()))
        .filter(ServiceProgress::isFinished)
        .isPresent();
  }

  private static void exclude(JsonNode spec, String hostname, List<String> notes) {
    String constraint = "node.hostname!=" + hostname;
    spec.withObject("/TaskTemplate/Placement").withArrayProperty("Constraints").add(constraint);
    notes.add(
        "its task on %s had finished; to run it again: meshctl service update --constraint-rm '%s' %s"
            .formatted(hostname, constraint, spec.path("Name").asText()));
  }

  private static boolean isFinished(JsonNode task) {
    String state = task.at("/Status/State").asText();
    return TaskState.COMPLETE.matches(state) || TaskState.FAILED.matches(state);
  }

  static boolean isActive(JsonNode task) {
    String state = task.path("DesiredState").asText();
    return (TaskState.READY.matches(state) || TaskState.RUNNING.matches(state))
        && !isFinished(task);
  }

  /** The slots of tasks; a global service has one on each node. */
  private static Set<String> slots(Stream<JsonNode> tasks) {
    return tasks
        .map(task -> task.path(task.has("Slot") ? "Slot" : "NodeID").asText())
        .collect(Collectors.toSet());
  }
}
