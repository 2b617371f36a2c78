package io.meshd.cli.stack;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.api.SpecOutline;
import io.meshd.api.Tasks;
import io.meshd.cli.command.ServiceOrder;
import io.meshd.cli.command.TaskStops;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.FilterSpec;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.http.VersionedChange;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * A stack's services at one time.
 *
 * @param all by name
 */
record StackServices(ApiClient api, String stack, Map<String, Services.Service> all) {
  static StackServices read(ApiClient api, String stack) {
    return read(api, stack, "");
  }

  /** {@code query}: of the list of services, with its question mark. */
  static StackServices read(ApiClient api, String stack, String query) {
    Map<String, Services.Service> all = new TreeMap<>();
    api.list(Paths.SERVICES + query, filter(stack), Services.Service[].class)
        .forEach(service -> all.put(service.spec().name(), service));
    return new StackServices(api, stack, all);
  }

  private static List<FilterSpec> filter(String stack) {
    return List.of(new FilterSpec("label", SpecOutline.STACK_LABEL + "=" + stack));
  }

  /** The full names of the services that a user has named, or without names of all but the jobs. */
  List<String> select(List<String> names) {
    if (all.isEmpty()) {
      throw new Failure("nothing found in stack: " + stack);
    }
    return names.isEmpty()
        ? all.keySet().stream().filter(name -> !isJob(name)).toList()
        : names.stream().map(this::fullName).map(this::requireNoJob).distinct().toList();
  }

  /** The full name of a service that a user has named in full, or as in the stack's file. */
  String fullName(String name) {
    String ofFile = stack + "_" + name.replace('.', '-');
    String full = all.containsKey(ofFile) ? ofFile : name;
    if (!all.containsKey(full)) {
      throw new Failure(
          "stack %1$s has no service %2$s: `meshctl stack services %1$s` lists them"
              .formatted(stack, name));
    }
    return full;
  }

  private String requireNoJob(String full) {
    if (isJob(full)) {
      throw new Failure(
          "%1$s is a job, which is neither stopped nor started: a deploy or `meshctl service update --force %1$s` runs it"
              .formatted(full));
    }
    return full;
  }

  Services.Service get(String name) {
    return Objects.requireNonNull(all.get(name));
  }

  boolean isJob(String name) {
    return get(name).jobStatus() != null;
  }

  ServiceOrder order() {
    return new ServiceOrder(all.values().stream().map(Services.Service::spec).toList());
  }

  /** Reads all tasks of the stack, also its one-off tasks. */
  List<Tasks.Task> tasks() {
    return api.list(Paths.TASKS, filter(stack), Tasks.Task[].class);
  }

  /** Reads the present tasks of these services. */
  TaskStops.Reading tasks(Collection<String> names) {
    Map<String, Services.ServiceSpec> specs =
        names.stream()
            .map(this::get)
            .collect(Collectors.toMap(Services.Service::id, Services.Service::spec));
    return new TaskStops.Reading(
        tasks().stream().filter(task -> specs.containsKey(task.serviceId())).toList(), specs);
  }

  /** Reads the present tasks of one service, and fails if it has been removed. */
  TaskStops.Reading tasksOf(String name) {
    String id = get(name).id();
    return new TaskStops.Reading(
        api.list(Paths.TASKS, List.of(new FilterSpec("service", id)), Tasks.Task[].class).stream()
            .filter(task -> task.serviceId().equals(id))
            .toList(),
        Map.of(id, get(name).spec()));
  }

  /** Edits the service's present spec, and sends it if that has changed it. */
  void change(String name, Consumer<ObjectNode> edit) {
    String path = Paths.SERVICES + "/" + get(name).id();
    var _ =
        VersionedChange.make(
            () -> {
              JsonNode now = api.getTree(path);
              ObjectNode spec = now.withObject("/Spec").deepCopy();
              edit.accept(spec);
              if (!spec.equals(now.path("Spec"))) {
                api.call("POST", path + "/update?version=" + now.at("/Version/Index"), spec);
              }
              return now;
            });
  }
}
