package io.meshd.cli.stack;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Deploys;
import io.meshd.api.DryRuns;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.api.SourceKind;
import io.meshd.api.Tasks;
import io.meshd.api.UpdateState;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.cli.command.ServiceOrder;
import io.meshd.cli.command.Session;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.http.VersionedChange;
import io.meshd.cli.stack.plan.DependentRestarts;
import io.meshd.cli.stack.plan.DeployPlan;
import io.meshd.cli.stack.plan.NodeVersions;
import io.meshd.cli.stack.plan.PlanCheck;
import io.meshd.cli.stack.plan.StartCondition;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The updates that undo a deploy, in the order of the restored specs. */
final class RollbackPlan implements DeployPlan {

  private final Session session;
  private final ApiClient api;
  private final StackServices stack;
  private final UndoneJobs jobs;

  /** By name, in the order in which they are sent. */
  private final Map<String, Step> steps = new LinkedHashMap<>();

  /** The running tasks of the services that only restart with a restored dependency, by name. */
  private final Map<String, List<Tasks.Task>> restarts = new TreeMap<>();

  /** The managers of meshd 0.9, if a step would depend on their knowledge of the volumes. */
  private final List<String> oldManagers;

  private final Map<String, Map<String, StartCondition>> dependencies = new LinkedHashMap<>();
  private final PlanCheck check;

  /**
   * One service that is to have the version from before the deploy.
   *
   * @param spec that version
   * @param undone whether it has that spec already
   * @param stoppedAtEngine whether somebody has stopped its container with {@code docker stop}
   */
  record Step(
      Services.Service service,
      Services.ServiceSpec spec,
      boolean undone,
      boolean stoppedAtEngine) {
    String name() {
      return spec.name();
    }

    Services.Deploy deploy() {
      return Objects.requireNonNull(service.deploy());
    }

    boolean isStopped() {
      return stoppedAtEngine || !ComposeLabels.withoutStop(service.spec()).equals(service.spec());
    }

    /** A rollback that has paused is tried again. */
    boolean needsUpdate() {
      Services.UpdateStatus update = service.updateStatus();
      return !undone || (update != null && update.is(UpdateState.ROLLBACK_PAUSED));
    }

    /** For a deploy that meshd 0.9 has recorded, that version is the previous spec. */
    boolean hasUndoPoint() {
      return deploy().undo() != null;
    }

    /** A leader of 0.9 does not know whether a move has left that source on another node. */
    boolean restoresSourceUnchecked() {
      return needsUpdate()
          && !hasUndoPoint()
          && !dataSources(service.spec()).containsAll(dataSources(spec));
    }

    private static List<String> dataSources(Services.ServiceSpec spec) {
      return Stream.ofNullable(spec.taskTemplate().containerSpec().mounts())
          .flatMap(List::stream)
          .filter(SourceKind::writesData)
          .map(mount -> String.valueOf(mount.source()))
          .toList();
    }

    /** A leader of 0.9 restores the previous spec without the label that keeps it stopped. */
    boolean couldStartAfterJob() {
      return needsUpdate() && !hasUndoPoint() && ComposeLabels.stoppedFor(service.spec()) != null;
    }
  }

  RollbackPlan(Session session, UndoChoice choice, StackServices stack) {
    List<Step> all = choice.steps;
    jobs = new UndoneJobs(session, stack, choice.jobs);
    this.stack = stack;
    this.session = session;
    api = session.api();
    Map<String, Services.ServiceSpec> specs = new HashMap<>();
    stack.all().forEach((name, service) -> specs.put(name, service.spec()));
    all.forEach(step -> specs.put(step.name(), step.spec()));
    ServiceOrder order = new ServiceOrder(specs.values());
    // A service needs more others than each of those does. Where the order is free, the last
    // change is undone first, because it may have taken a port that an earlier one gave up.
    all.stream()
        .sorted(
            Comparator.comparing((Step step) -> !step.isStopped())
                .thenComparingInt(step -> order.needs(step.name()).size())
                .thenComparingLong(step -> -step.deploy().index()))
        .forEach(step -> steps.put(step.name(), step));
    check =
        new PlanCheck(
            api,
            steps.values().stream()
                .filter(Step::needsUpdate)
                .map(
                    step ->
                        new DryRuns.Call(
                            step.hasUndoPoint() ? DryRuns.UNDO_SERVICE : DryRuns.UPDATE_SERVICE,
                            subject(step.name()),
                            Json.MAPPER.valueToTree(step.spec())))
                .toList());
    findRestarts(choice);
    // No slot has moved between a failed deploy and its automatic rollback.
    oldManagers =
        !choice.protectsData && all.stream().anyMatch(Step::restoresSourceUnchecked)
            ? NodeVersions.older(api, NodeVersions.STORED_HOLDS, Set.of())
            : List.of();
    StartConditions conditions =
        new StartConditions(order, name -> !dependencies.containsKey(name));
    Stream.concat(
            steps.values().stream().filter(step -> !step.isStopped()).map(Step::name),
            restarts.keySet().stream())
        .distinct()
        .sorted(Comparator.comparingInt(name -> order.needs(name).size()))
        .forEachOrdered(name -> dependencies.put(name, conditions.of(name)));
  }

  private void findRestarts(UndoChoice choice) {
    List<Tasks.Task> tasks = stack.tasks();
    for (Services.Service service : stack.all().values()) {
      String name = service.spec().name();
      List<Tasks.Task> running = DependentRestarts.running(service.id(), tasks);
      boolean due =
          DependentRestarts.isDue(service.spec(), running)
              || ComposeLabels.names(service.spec(), ComposeLabels.RESTARTS_WITH).stream()
                  .map(steps::get)
                  .filter(target -> target != null && !target.isStopped())
                  .anyMatch(target -> check.changesTasks(subject(target.name())));
      if (due && !running.isEmpty() && !choice.notRestarted.contains(name) && !replaces(name)) {
        restarts.put(name, running);
      }
    }
  }

  /**
   * A label would replace the previous spec, which is all that a step without an undo point has.
   */
  private void markRestarts() {
    restarts.forEach(
        (name, running) -> {
          Step step = steps.get(name);
          if ((step == null || step.hasUndoPoint()) && DependentRestarts.mayMark(stack.get(name))) {
            stack.change(name, spec -> DependentRestarts.mark(spec, running));
          }
        });
  }

  private static String subject(String name) {
    return "service " + name;
  }

  /** Why updates would be refused. */
  List<String> errors() {
    Stream<String> ofStopped =
        steps.values().stream()
            .filter(Step::couldStartAfterJob)
            .map(
                step ->
                    subject(step.name())
                        + ": "
                        + ComposeLabels.whyStoppedFor(step.service().spec()));
    Stream<String> ofSources =
        steps.values().stream()
            .filter(step -> !oldManagers.isEmpty() && step.restoresSourceUnchecked())
            .map(
                step ->
                    "%s: it would mount an earlier volume or directory, and meshd 0.9 cannot tell whether a move has left that on another node: upgrade meshd on %s; or, if the service has not moved, deploy the older file"
                        .formatted(subject(step.name()), String.join(", ", oldManagers)));
    return Stream.of(check.errors().stream(), ofStopped, ofSources).flatMap(one -> one).toList();
  }

  boolean refuses(Step step) {
    return check.refuses(subject(step.name())) || step.couldStartAfterJob();
  }

  @Override
  public boolean isDeploy() {
    return false;
  }

  @Override
  public void printDryRun() {
    check.warnings().forEach(warning -> session.err().println("WARNING: " + warning));
    for (Step step : steps.values()) {
      if (!step.needsUpdate()) {
        session.out().println(alreadyUndone(step));
        continue;
      }
      check.printUpdate(session.out(), subject(step.name()), step.name(), false);
      Map<String, StartCondition> targets = dependencies.getOrDefault(step.name(), Map.of());
      if (!targets.isEmpty()) {
        session.out().println("  after " + String.join(", ", targets.keySet()));
      }
    }
    restarts.keySet().forEach(name -> session.out().println("Would restart service " + name));
    session.out().println("Nothing was changed");
  }

  /** Sends the stopped services, for which there is nothing to wait. */
  @Override
  public void prepare() {
    jobs.cancelWaiting();
    markRestarts();
    for (Step step : steps.values()) {
      if (step.isStopped()) {
        session.out().println(send(step.name(), ""));
      }
    }
  }

  @Override
  public Map<String, Map<String, StartCondition>> dependencies() {
    return dependencies;
  }

  @Override
  public boolean replaces(String name) {
    return restarts.containsKey(name) || check.replacesTasks(subject(name));
  }

  @Override
  public String send(String name, String deploy) {
    Step step = steps.get(name);
    if (!restarts.containsKey(name)) {
      return restore(Objects.requireNonNull(step));
    }
    String restored = step != null && step.needsUpdate() ? restore(step) + "\n" : "";
    stack.change(
        name,
        spec -> {
          spec.withObject("/Labels").remove(ComposeLabels.RESTART_DUE);
          ObjectNode task = spec.withObject("/TaskTemplate");
          task.put("ForceUpdate", task.path("ForceUpdate").asLong() + 1);
        });
    return restored + "Restarting service " + name;
  }

  private String restore(Step step) {
    String name = step.name();
    if (!step.needsUpdate()) {
      return alreadyUndone(step);
    }
    jobs.cancelWaiting(); // an attempt may have failed meanwhile
    if (!step.hasUndoPoint() && step.undone()) {
      // The paused rollback has swapped the two specs. This update makes both the restored one.
      post(step.service(), step.spec(), "none");
      var _ = VersionedChange.make(() -> post(read(step), step.spec(), "previous"));
    } else if (!step.hasUndoPoint()) {
      post(step.service(), step.spec(), "previous");
    } else {
      if (step.stoppedAtEngine()) {
        // Without the label, the new spec would start a new container.
        stack.change(name, spec -> ComposeLabels.add(spec, labels -> labels.stopped = true));
      }
      // The leader refuses this if the service has been edited since the plan was made.
      var _ = VersionedChange.make(() -> post(read(step), step.spec(), Deploys.ROLLBACK));
    }
    return "Rolling back service " + name;
  }

  private Services.Service read(Step step) {
    return api.get(Paths.SERVICES + "/" + step.service().id(), Services.Service.class);
  }

  private JsonNode post(Services.Service service, Services.ServiceSpec spec, String rollback) {
    JsonNode response =
        api.post(
            "%s/%s/update?version=%d&rollback=%s"
                .formatted(Paths.SERVICES, service.id(), service.version().index(), rollback),
            spec,
            JsonNode.class);
    response.path("Warnings").forEach(warning -> session.err().println(warning.asText()));
    return response;
  }

  private static String alreadyUndone(Step step) {
    return "Service " + step.name() + " is rolled back already";
  }
}
