package io.meshd.cli.stack;

import io.meshd.api.Availability;
import io.meshd.api.Nodes;
import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.api.SpecOutline;
import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
import io.meshd.cli.command.Session;
import io.meshd.cli.command.WaitClock;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.FilterSpec;
import io.meshd.cli.grammar.GoDuration;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.service.Progress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Waits until each service of a deploy has kept a final {@link Rollout.Verdict} for long enough.
 */
final class StackWatch {
  /** Covers an election, and a restart of the daemon. */
  private static final Duration API_OUTAGE = Duration.ofMinutes(1);

  private final ApiClient api;
  private final WaitClock clock;
  private final String stack;
  private final Set<String> deployed;
  private final Progress progress;
  private final Map<String, Seen> seen = new TreeMap<>();
  private long respondedNanos;

  private record Seen(Rollout.Verdict verdict, long sinceNanos) {}

  /** {@code deployed}: the services' names; empty for all of the stack. */
  StackWatch(Session session, String stack, Set<String> deployed, boolean quiet) {
    this.api = session.api();
    this.clock = session.clock();
    this.stack = stack;
    this.deployed = deployed;
    this.progress = Progress.of(session, quiet);
  }

  /**
   * @throws Failure with the cause
   */
  void await(GoDuration timeout) {
    respondedNanos = clock.nanoTime();
    if (!clock.until(Duration.ofNanos(timeout.nanos()), this::isDone)) {
      throw new Failure(
          "stack %s has not converged after %s, and its deploy continues:%s"
              .formatted(stack, timeout, describe(one -> !is(one, Rollout.State.DONE))));
    }
  }

  private boolean isDone() {
    Map<String, Rollout> rollouts;
    try {
      rollouts = read();
      respondedNanos = clock.nanoTime();
    } catch (Failure e) {
      if (clock.nanoTime() - respondedNanos > API_OUTAGE.toNanos()) {
        throw e;
      }
      progress.show("retrying", HumanText.ellipsis(e.text(), 68));
      return false;
    }
    for (String name : deployed.isEmpty() ? rollouts.keySet() : deployed) {
      Rollout rollout = rollouts.get(name);
      if (rollout == null) {
        throw new Failure("service " + name + " was removed during the deploy");
      }
      Rollout.Verdict verdict = rollout.judge(clock.now());
      seen.merge(
          name,
          new Seen(verdict, clock.nanoTime()),
          (old, now) -> old.verdict.equals(verdict) ? old : now);
      progress.show(
          name,
          progress instanceof Progress.Terminal
              ? HumanText.ellipsis(verdict.text(), Math.max(12, 76 - name.length()))
              : verdict.text());
    }
    String failures = describe(one -> is(one, Rollout.State.FAILED));
    if (!failures.isEmpty()) {
      throw new Failure("the deploy of stack " + stack + " has failed:" + failures);
    }
    return seen.values().stream().allMatch(one -> is(one, Rollout.State.DONE));
  }

  private boolean is(Seen one, Rollout.State state) {
    return one.verdict.state() == state
        && clock.nanoTime() - one.sinceNanos >= one.verdict.proof().toNanos();
  }

  private String describe(Predicate<Seen> which) {
    return seen.entrySet().stream()
        .filter(one -> which.test(one.getValue()))
        .map(
            one ->
                "\n  "
                    + one.getKey()
                    + ": "
                    + one.getValue().verdict.text()
                    + (one.getValue().verdict.state() == Rollout.State.DONE
                        ? ", but not for long enough"
                        : ""))
        .collect(Collectors.joining());
  }

  /**
   * Reads the services last, so that a rollback's tasks are never taken for those of the deploy.
   */
  private Map<String, Rollout> read() {
    FilterSpec label = new FilterSpec("label", SpecOutline.STACK_LABEL + "=" + stack);
    Map<String, List<Tasks.Task>> current = tasks(label, true);
    Map<String, List<Tasks.Task>> outdated = tasks(label, false);
    Set<String> paused =
        api.list(Paths.NODES, List.of(), Nodes.Node[].class).stream()
            .filter(node -> node.spec().is(Availability.PAUSE))
            .map(Nodes.Node::id)
            .collect(Collectors.toSet());
    Map<String, Rollout> rollouts = new TreeMap<>();
    for (Services.Service service :
        api.list(Paths.SERVICES, List.of(label), Services.Service[].class)) {
      rollouts.put(
          service.spec().name(),
          new Rollout(
                  service,
                  current.getOrDefault(service.id(), List.of()),
                  outdated.getOrDefault(service.id(), List.of()),
                  0)
              .without(paused));
    }
    return rollouts;
  }

  private Map<String, List<Tasks.Task>> tasks(FilterSpec label, boolean upToDate) {
    return api
        .list(
            Paths.TASKS,
            List.of(label, new FilterSpec("_up-to-date", "" + upToDate)),
            Tasks.Task[].class)
        .stream()
        .filter(task -> !task.desires(TaskState.REMOVE))
        .collect(Collectors.groupingBy(Tasks.Task::serviceId));
  }
}
