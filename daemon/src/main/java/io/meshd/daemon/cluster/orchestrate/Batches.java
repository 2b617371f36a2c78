package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.Json;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.format.Command;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * Turns the plans of all services into few commands of bounded size. Services share a command,
 * except one whose last attempt at that step has failed: it cannot make the others fail again.
 */
final class Batches {
  /** Maximum number of tasks in one command. */
  static final int MAX_TASKS = 500;

  /** Maximum size of a command's items: half of what a log entry takes. */
  static final int MAX_BYTES = 128 << 10;

  /** Maximum size of the task specs that one command adds to the state, and so to an update. */
  static final int MAX_SPEC_BYTES = 2 << 20;

  /** A command, with the step that it does for these services. */
  record Batch(Command command, Step step, Set<String> serviceIds) {}

  private record Item<T>(String serviceId, T value) {}

  private final List<Plan> plans;
  private final ServiceProblems problems;
  private final List<Batch> batches = new ArrayList<>();

  private Batches(List<Plan> plans, ServiceProblems problems) {
    this.plans = plans;
    this.problems = problems;
  }

  /** The commands in the order to propose them. {@code at}: their time. */
  static List<Batch> of(List<Plan> plans, ServiceProblems problems, String at) {
    Batches all = new Batches(plans, problems);
    all.share(Step.DELETE, Plan::deletes, ids -> new Command.RemoveTasks(at, ids));
    for (TaskState state : List.of(TaskState.COMPLETE, TaskState.SHUTDOWN, TaskState.REMOVE)) {
      all.share(
          Step.END, plan -> plan.ends(state), ids -> new Command.SetDesiredState(at, ids, state));
    }
    plans.forEach(plan -> all.create(plan, Step.REPLACE, at));
    plans.forEach(plan -> all.create(plan, Step.ADD, at));
    all.share(Step.ASSIGN, Plan::assignments, some -> new Command.AssignTasks(at, some));
    all.share(Step.REPORT, Plan::reports, some -> new Command.ReportTasks(at, some));
    for (Plan plan : plans) {
      for (Command command : plan.updates()) {
        all.batches.add(new Batch(command, Step.UPDATE, Set.of(plan.serviceId())));
      }
    }
    return List.copyOf(all.batches);
  }

  private <T> void share(
      Step step, Function<Plan, Collection<T>> values, Function<List<T>, Command> command) {
    Map<String, List<Item<T>>> groups = new LinkedHashMap<>();
    for (Plan plan : plans) {
      String group = problems.has(plan.serviceId(), step) ? plan.serviceId() : "";
      groups.computeIfAbsent(group, _ -> new ArrayList<>()).addAll(items(plan, values.apply(plan)));
    }
    groups.values().forEach(items -> split(step, items, MAX_TASKS, command));
  }

  private void create(Plan plan, Step step, String at) {
    ServiceRecord service = plan.service();
    List<Command.NewTask> tasks = plan.creates(step);
    if (service == null || tasks.isEmpty()) {
      return;
    }
    int specBytes = tasks.size() == 1 ? 1 : Json.bytes(service.spec().taskTemplate()).length;
    split(
        step,
        items(plan, tasks),
        Math.clamp(MAX_SPEC_BYTES / specBytes, 1, MAX_TASKS),
        some -> new Command.CreateTasks(at, service.id(), some, service.jobIteration()));
  }

  private static <T> List<Item<T>> items(Plan plan, Collection<T> values) {
    return values.stream().map(value -> new Item<>(plan.serviceId(), value)).toList();
  }

  private <T> void split(
      Step step, List<Item<T>> items, int maxItems, Function<List<T>, Command> command) {
    int next = 0;
    while (next < items.size()) {
      List<T> values = new ArrayList<>();
      Set<String> serviceIds = new HashSet<>();
      int bytes = 0;
      for (; next < items.size() && values.size() < maxItems; next++) {
        Item<T> item = items.get(next);
        bytes += Json.bytes(item.value).length;
        if (bytes > MAX_BYTES && !values.isEmpty()) {
          break;
        }
        values.add(item.value);
        serviceIds.add(item.serviceId);
      }
      batches.add(new Batch(command.apply(List.copyOf(values)), step, serviceIds));
    }
  }
}
