package io.meshd.cli.stack;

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
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Reads the {@link Rollout}s of a stack, and of the services outside it for which they wait. */
record RolloutReader(ApiClient api, String stack) {
  /** Returns them by their names, in any letter case. {@code awaited}: names that may not exist. */
  Map<String, Rollout> read(Collection<String> awaited) {
    Map<String, Nodes.Node> nodes = new HashMap<>();
    api.list(Paths.NODES, List.of(), Nodes.Node[].class)
        .forEach(node -> nodes.put(node.id(), node));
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

  /**
   * Reads the services last, so that a rollback's tasks are never taken for those of the deploy.
   */
  private Map<String, Rollout> read(
      FilterSpec ofTasks, FilterSpec ofServices, Map<String, Nodes.Node> nodes) {
    Map<String, List<Tasks.Task>> current = tasks(ofTasks, true);
    Map<String, List<Tasks.Task>> outdated = tasks(ofTasks, false);
    Map<String, Rollout> rollouts = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    for (Services.Service service :
        api.list(Paths.SERVICES, List.of(ofServices), Services.Service[].class)) {
      rollouts.put(
          service.spec().name(),
          new Rollout(
                  service,
                  current.getOrDefault(service.id(), List.of()),
                  outdated.getOrDefault(service.id(), List.of()),
                  0,
                  nodes)
              .withoutPausedNodes());
    }
    return rollouts;
  }

  private Map<String, List<Tasks.Task>> tasks(FilterSpec which, boolean upToDate) {
    return api
        .list(
            Paths.TASKS,
            List.of(which, new FilterSpec("_up-to-date", "" + upToDate)),
            Tasks.Task[].class)
        .stream()
        .filter(task -> !task.desires(TaskState.REMOVE))
        .collect(Collectors.groupingBy(Tasks.Task::serviceId));
  }
}
