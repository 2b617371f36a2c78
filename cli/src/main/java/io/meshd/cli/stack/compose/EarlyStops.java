package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Paths;
import io.meshd.api.RestartCondition;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.cli.command.Session;
import io.meshd.cli.command.TaskStops;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.http.VersionedChange;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Stops what must not run when a service is sent.
 *
 * <p>Before a job, those are the plain services that wait for it and that the deploy changes: their
 * old version must not write during or after a migration. They get the label {@link
 * ComposeLabels#STOPPED_FOR}, which their new spec lacks. So they stay stopped if the deploy is
 * interrupted, and the next one starts them.
 *
 * <p>A service that becomes a job, or the reverse, is removed, because no update changes a mode.
 */
final class EarlyStops {
  private final ExistingStack stack;
  private final Collection<PlannedService> services;
  private final TaskStops stops;
  private final Set<String> asked = new HashSet<>();

  /** Those of {@link #asked} that were down already, which a failed job must not start. */
  private final Set<String> wereDown = new HashSet<>();

  EarlyStops(Session session, ExistingStack stack, Collection<PlannedService> services) {
    this.stack = stack;
    this.services = services;
    stops = new TaskStops(session);
  }

  /** Returns the names of those that still run. Repeat it until there are none. */
  List<String> stopFor(PlannedService next) {
    List<PlannedService> dependents = stoppedFor(next);
    List<String> running = new ArrayList<>();
    for (PlannedService service : dependents) {
      // A dependent stops before the services that it uses.
      if (dependents.stream().anyMatch(other -> other.uses(service) && !hasStopped(other))) {
        running.add(service.name);
        continue;
      }
      if (!asked.contains(service.name)) {
        if (isDown(service)) {
          wereDown.add(service.name);
        }
        change(service, spec -> ComposeLabels.add(spec, labels -> labels.stoppedFor = next.name));
        asked.add(service.name);
      }
      if (!hasStopped(service)) {
        running.add(service.name);
      }
    }
    if (!running.isEmpty() || !next.changesMode()) {
      return running;
    }
    String id = next.deployed.path("ID").asText();
    if (stack.api().find(Paths.SERVICES, id, "") != null) {
      stack.api().call("DELETE", Paths.SERVICES + "/" + id, null);
    }
    return stops.areOver(tasks(next.deployed)) ? List.of() : List.of(next.name);
  }

  List<PlannedService> stoppedFor(PlannedService next) {
    return services.stream()
        .filter(one -> one.awaitedJobs().contains(next) && mustStop(one))
        .toList();
  }

  /** A conversion needs its running task. */
  private static boolean mustStop(PlannedService service) {
    JsonNode old = service.deployed.path("Spec");
    return service.isPlain()
        && old.at("/Mode/Replicated/Replicas").asLong() == 1
        && !service.isConverted()
        && ServiceSender.replacesTasks(service);
  }

  /** Whether the service stays stopped without any label, as after {@code docker stop}. */
  private boolean isDown(PlannedService service) {
    if (service.oldLabels.stopped) {
      return false;
    }
    List<Tasks.Task> tasks = stack.tasks(service.deployed);
    return !tasks.isEmpty()
        && tasks.stream()
            .allMatch(task -> task.status().hasEnded() && task.desires(TaskState.SHUTDOWN));
  }

  private boolean hasStopped(PlannedService service) {
    return asked.contains(service.name) && stops.areOver(tasks(service.deployed));
  }

  private TaskStops.Reading tasks(JsonNode service) {
    String id = service.path("ID").asText();
    return new TaskStops.Reading(
        ExistingStack.tasksOf(stack.api(), stack.name()).stream()
            .filter(task -> task.serviceId().equals(id))
            .toList(),
        Map.of(id, ApiClient.convert(service.path("Spec"), Services.ServiceSpec.class)));
  }

  private void change(PlannedService service, Consumer<ObjectNode> edit) {
    var _ =
        VersionedChange.make(
            () -> {
              JsonNode now = read(service);
              edit.accept(now.withObject("/Spec"));
              stack
                  .api()
                  .call("POST", ExistingStack.updatePath(Paths.SERVICES, now), now.path("Spec"));
              return now;
            });
  }

  private JsonNode read(PlannedService service) {
    return stack.api().getTree(Paths.SERVICES + "/" + ApiClient.encode(service.name));
  }

  /**
   * After a failed deploy, starts the services that it has stopped for a migration that has failed.
   * The others stay stopped, because their data may have the new format. That includes those for
   * which another job has run, and those that an earlier deploy has stopped, whose migration may
   * have completed.
   *
   * @return lines for the error, each after a line feed
   */
  String recover(Set<String> failed) {
    List<String> started = new ArrayList<>();
    List<String> left = new ArrayList<>();
    try {
      Map<String, JsonNode> now = ExistingStack.servicesOf(stack.api(), stack.name());
      for (PlannedService service : services) {
        JsonNode deployed = now.get(service.name);
        if (deployed == null || ComposeLabels.of(deployed.path("Spec")).stoppedFor == null) {
          continue;
        }
        List<PlannedService> jobs =
            service.awaitedJobs().stream().filter(job -> now.containsKey(job.name)).toList();
        if (service.oldLabels.stoppedFor == null
            && !wereDown.contains(service.name)
            && jobs.stream().noneMatch(job -> !failed.contains(job.name) && wasStarted(job, now))
            && jobs.stream().anyMatch(job -> failed.contains(job.name))
            && jobs.stream()
                .allMatch(job -> failed.contains(job.name) ? end(job) : !mayRun(read(job)))) {
          change(service, spec -> spec.withObject("/Labels").remove(ComposeLabels.STOPPED_FOR));
          if (!service.oldLabels.stopped) {
            started.add(service.name);
          }
        } else {
          left.add(service.name);
        }
      }
    } catch (Failure e) {
      return asked.isEmpty()
          ? ""
          : "\nThe services that were stopped for a job may stay so until you deploy again: "
              + e.text();
    }
    return (started.isEmpty()
            ? ""
            : "\nThese were stopped for the failed job, and start again unchanged: "
                + String.join(", ", started))
        + (left.isEmpty()
            ? ""
            : "\nThese stay stopped until then, because a job may have changed their data: %s. To start one unchanged, run `meshctl service update --label-rm %s SERVICE`"
                .formatted(String.join(", ", left), ComposeLabels.STOPPED_FOR));
  }

  /** Whether this deploy has created the job, or begun a new run of it. */
  private static boolean wasStarted(PlannedService job, Map<String, JsonNode> now) {
    String run = "/JobStatus/JobIteration";
    return !Objects.requireNonNull(now.get(job.name)).at(run).equals(job.deployed.at(run));
  }

  /** Makes sure that no further attempt runs beside the old version; false if that cannot be. */
  private boolean end(PlannedService job) {
    JsonNode now = read(job);
    JsonNode policy = now.at("/Spec/TaskTemplate/RestartPolicy");
    boolean endless =
        !RestartCondition.NONE.matches(policy.path("Condition").asText())
            && policy.path("MaxAttempts").asLong() == 0;
    if (!endless && !mayRun(now)) {
      return true;
    }
    if (job.isGlobal()) {
      return false;
    }
    change(job, spec -> spec.withObject("/Mode/ReplicatedJob").put("TotalCompletions", 0));
    stops.await(() -> tasks(now));
    return true;
  }

  /** Whether a task of the job has not ended, or awaits its restart. */
  private boolean mayRun(JsonNode job) {
    return stack.tasks(job).stream()
        .anyMatch(
            task ->
                !task.status().hasEnded()
                    || (task.desires(TaskState.COMPLETE) && !task.is(TaskState.COMPLETE)));
  }
}
