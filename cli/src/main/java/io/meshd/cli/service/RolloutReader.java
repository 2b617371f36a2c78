package io.meshd.cli.service;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Nodes;
import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.api.SpecOutline;
import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
import io.meshd.cli.grammar.FilterSpec;
import io.meshd.cli.http.ApiClient;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Reads {@link Rollout}s. It reads a service after its tasks, so that a rollback's tasks are never
 * taken for those of the update.
 */
public record RolloutReader(ApiClient api) {
  private static final String WITH_TIME = "?time=true";

  /** Reads one service, by its name or ID. */
  Rollout service(String reference) {
    Map<String, Nodes.Node> nodes = nodes();
    FilterSpec which = new FilterSpec("service", reference);
    List<Tasks.Task> current = tasks(which, true);
    List<Tasks.Task> outdated = tasks(which, false);
    Services.Service service =
        api.get(
            Paths.SERVICES + "/" + ApiClient.encode(reference) + WITH_TIME, Services.Service.class);
    return rollout(service, current, outdated, nodes);
  }

  /**
   * Reads a stack's services, and those outside it for which they wait, by their names in any
   * letter case. {@code awaited}: names that may not exist.
   */
  public Map<String, Rollout> stack(String stack, Collection<String> awaited) {
    Map<String, Nodes.Node> nodes = nodes();
    FilterSpec label = new FilterSpec("label", SpecOutline.STACK_LABEL + "=" + stack);
    Map<String, Rollout> all = read(label, label, nodes);
    for (String name : awaited) {
      JsonNode other = all.containsKey(name) ? null : api.find(Paths.SERVICES, name, "");
      if (other != null) {
        String id = other.path("ID").asText();
        all.putAll(read(new FilterSpec("service", id), new FilterSpec("id", id), nodes));
      }
    }
    return all;
  }

  private Map<String, Nodes.Node> nodes() {
    Map<String, Nodes.Node> nodes = new HashMap<>();
    api.list(Paths.NODES, List.of(), Nodes.Node[].class)
        .forEach(node -> nodes.put(node.id(), node));
    return nodes;
  }

  private Map<String, Rollout> read(
      FilterSpec ofTasks, FilterSpec ofServices, Map<String, Nodes.Node> nodes) {
    Map<String, List<Tasks.Task>> current = byService(tasks(ofTasks, true));
    Map<String, List<Tasks.Task>> outdated = byService(tasks(ofTasks, false));
    Map<String, Rollout> rollouts = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    for (Services.Service service :
        api.list(Paths.SERVICES + WITH_TIME, List.of(ofServices), Services.Service[].class)) {
      rollouts.put(
          service.spec().name(),
          rollout(
              service,
              current.getOrDefault(service.id(), List.of()),
              outdated.getOrDefault(service.id(), List.of()),
              nodes));
    }
    return rollouts;
  }

  private static Rollout rollout(
      Services.Service service,
      List<Tasks.Task> upToDate,
      List<Tasks.Task> outdated,
      Map<String, Nodes.Node> nodes) {
    // A job that runs again with the same spec still has the tasks of its last run for a moment.
    Services.JobStatus job = service.jobStatus();
    List<Tasks.Task> current =
        upToDate.stream()
            .filter(task -> job == null || Objects.equals(task.jobIteration(), job.jobIteration()))
            .toList();
    return new Rollout(service, current, outdated, 0, nodes).withoutPausedNodes();
  }

  private static Map<String, List<Tasks.Task>> byService(List<Tasks.Task> tasks) {
    return tasks.stream().collect(Collectors.groupingBy(Tasks.Task::serviceId));
  }

  private List<Tasks.Task> tasks(FilterSpec which, boolean upToDate) {
    return api
        .list(
            Paths.TASKS,
            List.of(which, new FilterSpec("_up-to-date", "" + upToDate)),
            Tasks.Task[].class)
        .stream()
        .filter(task -> !task.desires(TaskState.REMOVE))
        .toList();
  }
}
