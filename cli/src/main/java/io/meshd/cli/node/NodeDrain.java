package io.meshd.cli.node;

import io.meshd.api.Availability;
import io.meshd.api.Nodes;
import io.meshd.api.OneOffs;
import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.api.settings.PeriodicWork;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.ClusterPoll;
import io.meshd.cli.command.TaskWaits;
import io.meshd.cli.command.Terminals;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.FilterSpec;
import io.meshd.cli.grammar.GoDuration;
import io.meshd.cli.service.Progress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(description = "Drain a node, and wait until its tasks have stopped")
public final class NodeDrain extends CliCommand {
  private static final Duration SLOW_STOP = Duration.ofSeconds(25);

  @Option(
      names = "--timeout",
      paramLabel = "duration",
      description =
          "Fail if tasks still run after this time (ns|us|ms|s|m|h) (default: wait as long as tasks can stop)")
  GoDuration timeout = new GoDuration(0);

  @Option(
      names = {"-f", "--force"},
      description = "Do not prompt for confirmation if tasks will wait for their data or leave it")
  boolean force;

  @Option(names = "--dry-run", description = "Print what the drain would do, without draining")
  boolean dryRun;

  /** The tasks that have not ended, by ID. */
  private final Map<String, Shown> waiting = new LinkedHashMap<>();

  private final Map<String, Services.ServiceSpec> specs = new HashMap<>();

  /** The tasks that this poll has read, by service ID. */
  private final Map<String, List<Tasks.Task>> ofService = new HashMap<>();

  private record Shown(String name, String step) {}

  /** {@code hung}: the names of the tasks that should have stopped long ago. */
  private record Reading(Map<String, Shown> tasks, List<String> hung, Nodes.Node node) {}

  @Override
  public Arguments rule() {
    return Arguments.exactly(1, "[OPTIONS] NODE");
  }

  @Override
  public int run() {
    if (timeout.nanos() < 0) {
      throw new Failure("--timeout must not be negative");
    }
    Nodes.Node node = api().get(NodeReference.path(api(), argument(0)), Nodes.Node.class);
    String name = node.description().hostname();
    List<Services.Service> services = services();
    services.forEach(service -> specs.put(service.id(), service.spec()));
    DrainQuestion question = new DrainQuestion(session());
    boolean concernsData = question.warn(node, services);
    if (dryRun) {
      preview(node);
      return 0;
    }
    if (concernsData
        && !force
        && !node.spec().is(Availability.DRAIN)
        && session().terminal()
        && Terminals.isTerminal(0)
        && !question.confirm(name)) {
      throw new Failure(name + " was not drained");
    }
    NodeEditor.set(session(), node.id(), "Availability", Availability.DRAIN);
    TaskWaits waits = new TaskWaits(session().clock());
    Progress retries = new Progress.Plain(out());
    boolean drained =
        new ClusterPoll(session().clock(), error -> retries.show("retrying", error))
            .until(
                Duration.ofNanos(timeout.nanos()),
                () -> read(node.id(), waits),
                now -> isDrained(now, waits));
    warnOfMissingReplicas();
    warnOfQuorum(node);
    if (!drained) {
      String rest =
          waiting.isEmpty()
              ? "it is not ready"
              : "still there: "
                  + waiting.values().stream().map(Shown::name).collect(Collectors.joining(", "));
      throw new Failure(
          "%s is not drained after %s, and the drain continues; %s".formatted(name, timeout, rest));
    }
    out().println(name + " is drained");
    return 0;
  }

  private void preview(Nodes.Node node) {
    List<FilterSpec> filters = List.of(new FilterSpec("node", node.id()));
    api().list(Paths.TASKS, filters, Tasks.Task[].class).stream()
        .filter(task -> !task.status().hasEnded())
        .map(
            task ->
                name(task)
                    + (task.jobIteration() == null ? ": would stop" : ": would finish first"))
        .sorted()
        .forEach(out()::println);
    warnOfQuorum(node);
    out().println(node.description().hostname() + " was not drained, because this is a dry run");
  }

  private Reading read(String id, TaskWaits waits) {
    List<String> hung = new ArrayList<>();
    ofService.clear();
    Map<String, Shown> now = new LinkedHashMap<>();
    for (Tasks.Task task :
        api().list(Paths.TASKS, List.of(new FilterSpec("node", id)), Tasks.Task[].class)) {
      if (!task.status().hasEnded()) {
        now.put(task.id(), describe(task));
      }
      if (waits.doesNotStop(task, specs.get(task.serviceId()))) {
        hung.add(name(task));
      }
    }
    // After the tasks: the leader forgets some of those on a node that is down.
    return new Reading(now, hung, api().get(Paths.NODES + "/" + id, Nodes.Node.class));
  }

  private boolean isDrained(Reading now, TaskWaits waits) {
    Nodes.Node node = now.node;
    String name = node.description().hostname();
    if (!node.spec().is(Availability.DRAIN)) {
      throw new Failure(
          "the availability of %s was set to %s meanwhile"
              .formatted(name, node.spec().availability()));
    }
    if (node.status().state().equals("down")) {
      throw new Failure(
          name + " is set to drain, but it is down and cannot confirm that its tasks have stopped");
    }
    show(now.tasks);
    boolean ready = TaskWaits.isReady(node);
    if (timeout.nanos() == 0 && (waits.staysUnready(node) || (ready && !now.hung.isEmpty()))) {
      throw new Failure(
          "%s is not drained, and the drain continues: %s; run `meshctl doctor`"
              .formatted(
                  name,
                  ready
                      ? "it does not stop " + String.join(", ", now.hung)
                      : TaskWaits.describe(node)));
    }
    return now.tasks.isEmpty() && ready;
  }

  private String name(Tasks.Task task) {
    Services.ServiceSpec spec = specs.get(task.serviceId());
    return (spec == null ? task.serviceId() : spec.name())
        + (task.slot() == null || task.slot() == 0 ? "" : "." + task.slot());
  }

  private Shown describe(Tasks.Task task) {
    String name = name(task);
    if (task.jobIteration() != null && task.desires(TaskState.COMPLETE)) {
      return new Shown(
          name,
          OneOffs.is(task.serviceId())
              ? "waiting for the command to finish"
              : "waiting for the job to finish");
    }
    if (task.desires(TaskState.RUNNING)) {
      return new Shown(name, "running until it is replaced" + troubleOfReplacement(task));
    }
    boolean slow =
        Instant.parse(task.updatedAt()).plus(SLOW_STOP).isBefore(session().clock().now());
    return new Shown(
        name,
        slow ? "still stopping; if its grace period is over, run `meshctl doctor`" : "stopping");
  }

  private String troubleOfReplacement(Tasks.Task old) {
    return ofService
        .computeIfAbsent(
            old.serviceId(),
            id ->
                api().list(Paths.TASKS, List.of(new FilterSpec("service", id)), Tasks.Task[].class))
        .stream()
        .filter(
            task ->
                Objects.equals(task.slot(), old.slot())
                    && task.status().err() != null
                    && task.createdAt().compareTo(old.createdAt()) > 0)
        .map(
            task ->
                ", for five minutes at most; a replacement has the error: " + task.status().err())
        .reduce("", (_, last) -> last);
  }

  private void show(Map<String, Shown> now) {
    waiting.forEach(
        (id, task) -> {
          if (!now.containsKey(id)) {
            out().println(task.name + ": ended");
          }
        });
    now.forEach(
        (id, task) -> {
          if (!task.equals(waiting.get(id))) {
            out().println(task.name + ": " + task.step);
          }
        });
    out().flush();
    waiting.clear();
    waiting.putAll(now);
  }

  private List<Services.Service> services() {
    return List.of(api().get(Paths.SERVICES + "?status=true", Services.Service[].class));
  }

  private void warnOfMissingReplicas() {
    for (Services.Service service : services()) {
      Services.ServiceStatus status = service.serviceStatus();
      if (service.jobStatus() == null
          && !ComposeLabels.isStopped(service.spec())
          && status != null
          && status.runningTasks() < status.desiredTasks()) {
        warnOfMissingReplicas(service, status);
      }
    }
  }

  private void warnOfMissingReplicas(Services.Service service, Services.ServiceStatus status) {
    List<FilterSpec> filters =
        List.of(
            new FilterSpec("service", service.id()),
            new FilterSpec("desired-state", TaskState.RUNNING.word()));
    List<Tasks.Task> tasks = api().list(Paths.TASKS, filters, Tasks.Task[].class);
    Predicate<Tasks.Task> awaitsNextRun =
        task -> task.is(TaskState.COMPLETE) && PeriodicWork.is(service.spec());
    long present = status.runningTasks() + tasks.stream().filter(awaitsNextRun).count();
    if (present >= status.desiredTasks()) {
      return;
    }
    String cause =
        tasks.stream()
            .filter(task -> !task.is(TaskState.RUNNING) && !awaitsNextRun.test(task))
            .map(task -> task.status().err())
            .map(error -> ": " + Objects.requireNonNullElse(error, "a replacement is starting"))
            .findFirst()
            .orElse("");
    session()
        .err()
        .printf(
            "WARNING: %s has %d of %d replicas%s%n",
            service.spec().name(), present, status.desiredTasks(), cause);
  }

  private void warnOfQuorum(Nodes.Node drained) {
    int managers = 0;
    int others = 0;
    for (Nodes.Node node : api().get(Paths.NODES, Nodes.Node[].class)) {
      Nodes.ManagerStatus status = node.managerStatus();
      managers += status == null ? 0 : 1;
      others +=
          status != null
                  && status.reachability().equals("reachable")
                  && !node.id().equals(drained.id())
              ? 1
              : 0;
    }
    if (drained.managerStatus() != null && 2 * others <= managers) {
      session()
          .err()
          .printf(
              "WARNING: without %s, %d of %d managers are reachable, which is no quorum. While it reboots, tasks keep running but nothing can be changed or rescheduled.%n",
              drained.description().hostname(), others, managers);
    }
  }
}
