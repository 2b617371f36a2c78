package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Paths;
import io.meshd.api.SpecOutline;
import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
import io.meshd.cli.grammar.FilterSpec;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.http.ApiFailure;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What the cluster has before a deploy.
 *
 * @param info the response to {@code GET /info} of the manager that meshctl calls
 * @param services the stack's, by name
 */
record ExistingStack(ApiClient api, String name, JsonNode info, Map<String, JsonNode> services) {
  static ExistingStack read(ApiClient api, String name) {
    return new ExistingStack(api, name, api.getTree(Paths.INFO), servicesOf(api, name));
  }

  static Map<String, JsonNode> servicesOf(ApiClient api, String stack) {
    Map<String, JsonNode> services = new TreeMap<>();
    api.getTree(withLabel(Paths.SERVICES, SpecOutline.STACK_LABEL + "=" + stack))
        .forEach(service -> services.put(service.at("/Spec/Name").asText(), service));
    return services;
  }

  static String withLabel(String path, String label) {
    return ApiClient.filtered(path, FilterSpec.json(List.of(new FilterSpec("label", label))));
  }

  /** Marks an object as the stack's. */
  void label(ObjectNode object) {
    object.withObject("/Labels").put(SpecOutline.STACK_LABEL, name);
  }

  List<Tasks.Task> tasks(JsonNode service) {
    return api.list(
        Paths.TASKS,
        List.of(new FilterSpec("service", service.path("ID").asText())),
        Tasks.Task[].class);
  }

  boolean hasLiveTask(JsonNode service) {
    return tasks(service).stream()
        .anyMatch(
            task ->
                !task.status().hasEnded()
                    && !task.desires(TaskState.SHUTDOWN)
                    && !task.desires(TaskState.REMOVE));
  }

  /** A missing node if the manager's Engine lacks the object, or the manager has no Engine. */
  JsonNode fromEngine(String path) {
    try {
      return api.getTree(path);
    } catch (ApiFailure e) {
      if (e.notFound() || e.status() == 503) {
        return MissingNode.getInstance();
      }
      throw e;
    }
  }

  static String updatePath(String collection, JsonNode object) {
    return "%s/%s/update?version=%s"
        .formatted(collection, object.path("ID").asText(), object.at("/Version/Index"));
  }
}
