package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.OneOffs;
import io.meshd.api.Services;
import io.meshd.api.SpecOutline;
import io.meshd.api.Tasks;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.cli.command.ServiceOrder;
import io.meshd.cli.command.Session;
import io.meshd.cli.command.TaskStops;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.http.ApiFailure;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Removes a Compose project as {@code docker compose down} does: each service after its dependents
 * have stopped, and then the stack's other objects. Repeating it resumes an interrupted removal.
 */
public final class ProjectRemoval {
  private final Session session;
  private final ApiClient api;
  private final String stack;

  /** Those that are left, by name. */
  private final Map<String, JsonNode> services;

  private final Map<String, Services.ServiceSpec> specs = new HashMap<>();

  public ProjectRemoval(Session session, String stack) {
    this.session = session;
    this.api = session.api();
    this.stack = stack;
    services = ExistingStack.servicesOf(api, stack);
    for (JsonNode service : services.values()) {
      specs.put(
          service.path("ID").asText(),
          ApiClient.convert(service.path("Spec"), Services.ServiceSpec.class));
    }
  }

  /** Whether the stack is a project, or what an interrupted removal has left of one. */
  public boolean isProject() {
    return specs.values().stream().anyMatch(spec -> ComposeLabels.node(spec) != null)
        || ExistingStack.tasksOf(api, stack).stream()
            .anyMatch(task -> ComposeLabels.isUsedBy(task.spec()));
  }

  /**
   * @throws Failure if a task does not stop, or an object cannot be removed
   */
  public void run() {
    TaskStops stops = new TaskStops(session);
    List<Tasks.Task> tasks = ExistingStack.tasksOf(api, stack);
    stops.note(tasks);
    // One-off tasks depend on the services, and may be of one that was never deployed.
    tasks.stream()
        .map(Tasks.Task::serviceId)
        .filter(OneOffs::is)
        .distinct()
        .forEach(id -> remove("service", id, id));
    stops.await(this::tasksOfRemoved);
    for (List<String> group : new ServiceOrder(specs.values()).dependentsFirst(services.keySet())) {
      for (String name : group) {
        remove("service", name, Objects.requireNonNull(services.remove(name)).path("ID").asText());
      }
      stops.await(this::tasksOfRemoved);
    }
    List<String> errors = new ArrayList<>();
    for (String kind : List.of("secret", "config", "network")) {
      String label = SpecOutline.STACK_LABEL + "=" + stack;
      for (JsonNode object : api.getTree(ExistingStack.withLabel("/" + kind + "s", label))) {
        try {
          remove(
              kind,
              object.path("Name").asText(object.at("/Spec/Name").asText()),
              object.path("Id").asText(object.path("ID").asText()));
        } catch (Failure e) {
          errors.add(e.text());
        }
      }
    }
    if (!errors.isEmpty()) {
      throw new Failure(String.join("\n", errors));
    }
  }

  private TaskStops.Reading tasksOfRemoved() {
    Set<String> left =
        services.values().stream().map(one -> one.path("ID").asText()).collect(Collectors.toSet());
    List<Tasks.Task> tasks = ExistingStack.tasksOf(api, stack);
    return new TaskStops.Reading(
        tasks.stream().filter(task -> !left.contains(task.serviceId())).toList(), specs);
  }

  private void remove(String kind, String name, String id) {
    session.out().println("Removing " + kind + " " + name);
    session.out().flush();
    try {
      api.call("DELETE", "/%ss/%s".formatted(kind, id), null);
    } catch (ApiFailure e) {
      if (!e.notFound()) {
        throw new Failure("cannot remove %s %s: %s".formatted(kind, name, e.text()));
      }
    }
  }
}
