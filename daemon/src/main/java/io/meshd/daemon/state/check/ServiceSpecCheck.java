package io.meshd.daemon.state.check;

import io.meshd.api.ApiEnum;
import io.meshd.api.RestartCondition;
import io.meshd.api.Services;
import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.HostAccessCheck;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.ServiceSpecs;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Checks a service spec in swarmkit's order and words (manager/controlapi/service.go). */
public final class ServiceSpecCheck {
  private ServiceSpecCheck() {}

  private static final List<String> CONDITIONS = ApiEnum.words(RestartCondition.values());
  private static final Set<String> FAILURE_ACTIONS = Set.of("pause", "continue", "rollback");
  private static final Set<String> ORDERS = Set.of("stop-first", "start-first");

  /**
   * @return the spec with modes, protocols and replicas filled in, and its networks unchanged
   */
  public static Services.ServiceSpec checked(Services.ServiceSpec spec) {
    ObjectNames.check(spec.name());
    checkTask(spec.taskTemplate());
    Services.ServiceMode mode = mode(spec);
    if (ServiceSpecs.job(spec)) {
      checkJob(spec);
    } else {
      checkUpdate(spec.updateConfig());
      checkUpdate(spec.rollbackConfig());
    }
    return new Services.ServiceSpec(
        spec.name(),
        spec.labels() == null ? Map.of() : spec.labels(),
        spec.taskTemplate(),
        mode,
        spec.updateConfig(),
        spec.rollbackConfig(),
        spec.networks(),
        EndpointSpecCheck.checked(spec.endpointSpec()));
  }

  private static void checkTask(Services.@Nullable TaskSpec task) {
    if (task == null) {
      throw Refusal.invalid("TaskSpec: missing runtime");
    }
    checkRestart(task.restartPolicy());
    Services.Placement placement = task.placement();
    if (placement != null && placement.constraints() != null) {
      placement.constraints().forEach(Constraint::parse);
    }
    checkRuntime(task);
    HostAccessCheck.check(task);
  }

  private static void checkRuntime(Services.TaskSpec task) {
    String runtime =
        task.runtime() == null || task.runtime().isEmpty() ? "container" : task.runtime();
    Services.ContainerSpec container = task.containerSpec();
    switch (runtime) {
      case "process" -> {
        if (container == null || (isEmpty(container.command()) && isEmpty(container.args()))) {
          throw Refusal.invalid("the process runtime requires a command");
        }
        checkEnvironment(container.env());
      }
      case "container" -> {
        if (container == null || container.image() == null || container.image().isEmpty()) {
          throw Refusal.invalid("ContainerSpec: image reference must be provided");
        }
        checkEnvironment(container.env());
      }
      default ->
          throw new Refusal(
              Outcome.Reason.UNIMPLEMENTED,
              "RuntimeSpec: unimplemented runtime in service spec: \""
                  + runtime
                  + "\" (use process or container)");
    }
  }

  private static boolean isEmpty(@Nullable List<String> list) {
    return list == null || list.isEmpty();
  }

  private static void checkEnvironment(@Nullable List<String> env) {
    for (String entry : env == null ? List.<String>of() : env) {
      if (entry.isEmpty() || entry.startsWith("=")) {
        throw Refusal.invalid("invalid environment variable: its name is empty");
      }
    }
  }

  private static void checkRestart(Services.@Nullable RestartPolicy policy) {
    if (policy == null) {
      return;
    }
    String condition = policy.condition();
    if (condition != null && !condition.isEmpty() && !CONDITIONS.contains(condition)) {
      throw Refusal.invalid("invalid RestartCondition: \"" + condition + "\"");
    }
    refuseNegative("restart-delay", policy.delay());
    refuseNegative("restart-window", policy.window());
    refuseNegative("restart-max-attempts", policy.maxAttempts());
  }

  private static void refuseNegative(String name, @Nullable Long value) {
    if (negative(value)) {
      throw Refusal.invalid("TaskSpec: " + name + " cannot be negative");
    }
  }

  private static boolean negative(@Nullable Long value) {
    return value != null && value < 0;
  }

  /** Refuses what jobs have no use for: an update ends all their tasks and starts new ones. */
  private static void checkJob(Services.ServiceSpec spec) {
    if (spec.updateConfig() != null) {
      throw Refusal.invalid("Jobs may not have an update config");
    }
    if (spec.rollbackConfig() != null) {
      throw Refusal.invalid("Jobs may not have a rollback config");
    }
  }

  private static Services.ServiceMode mode(Services.ServiceSpec spec) {
    Services.ServiceMode mode = spec.mode();
    if (mode != null && ServiceSpecs.job(spec)) {
      return jobMode(mode, ServiceSpecs.maxConcurrent(spec));
    }
    if (mode != null && mode.global() != null) {
      if (mode.replicated() != null) {
        throw Refusal.invalid("cannot specify both replicated mode and global mode");
      }
      return mode;
    }
    long replicas = ServiceSpecs.replicas(spec);
    if (replicas < 0) {
      throw Refusal.invalid("Number of replicas must be non-negative");
    }
    return new Services.ServiceMode(new Services.Replicated(replicas), null);
  }

  private static Services.ServiceMode jobMode(Services.ServiceMode mode, long maxConcurrent) {
    Services.ReplicatedJob job = mode.replicatedJob();
    if (mode.replicated() != null
        || mode.global() != null
        || (job != null && mode.globalJob() != null)) {
      throw Refusal.invalid("must specify only one service mode");
    }
    if (job == null) {
      return mode;
    }
    if (maxConcurrent < 0) {
      throw Refusal.invalid("Maximum concurrent jobs must not be negative");
    }
    Long total = job.totalCompletions();
    if (negative(total)) {
      throw Refusal.invalid("Total completed jobs must not be negative");
    }
    return new Services.ServiceMode(
        new Services.ReplicatedJob(maxConcurrent, total == null ? maxConcurrent : total), null);
  }

  private static void checkUpdate(Services.@Nullable UpdateConfig update) {
    if (update == null) {
      return;
    }
    refuseNegative("update-parallelism", update.parallelism());
    refuseNegative("update-delay", update.delay());
    refuseNegative("update-monitor", update.monitor());
    Double ratio = update.maxFailureRatio();
    if (ratio != null && !(ratio >= 0 && ratio <= 1)) {
      throw Refusal.invalid(
          "TaskSpec: update-maxfailureratio cannot be less than 0 or bigger than 1");
    }
    String action = update.failureAction();
    if (action != null && !action.isEmpty() && !FAILURE_ACTIONS.contains(action)) {
      throw Refusal.invalid("unrecognized update failure action " + action);
    }
    String order = update.order();
    if (order != null && !order.isEmpty() && !ORDERS.contains(order)) {
      throw Refusal.invalid("unrecognized update order " + order);
    }
  }
}
