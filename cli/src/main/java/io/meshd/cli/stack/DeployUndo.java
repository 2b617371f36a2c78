package io.meshd.cli.stack;

import io.meshd.api.Deploys;
import io.meshd.api.Services;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.cli.command.Session;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.service.Rollout;
import io.meshd.cli.service.RolloutReader;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Rolls back the services that one deploy has changed. It removes nothing, and runs no job. */
final class DeployUndo {
  private final DeployRun run;
  private final Session session;
  private final String stack;
  private final long begunNanos;

  /** The stack's services, by name. */
  private final Map<String, Services.Service> services;

  /** Whether this command has superseded the earlier ones already. */
  private boolean begun;

  DeployUndo(DeployRun run) {
    this.run = run;
    session = run.session();
    stack = run.stack();
    begunNanos = session.clock().nanoTime();
    services = StackServices.read(session.api(), stack, "?undo=true").all();
  }

  /** Undoes the stack's last deploy that changed something. */
  void last(DeployTurn turn, boolean dryRun) {
    String id = lastDeploy();
    Predicate<Services.Service> ofDeploy =
        one -> isOf(id, one) && UndoChoice.undoOf(one).since() != Deploys.Since.OUTDATED;
    UndoChoice choice = choose(ofDeploy, false);
    if (choice.steps.isEmpty() && !choice.relabelled.isEmpty()) {
      throw new Failure(
          "stack %s cannot be rolled back: its last deploy has changed only meshd's own labels of %s, and managers of meshd 0.9 keep no earlier spec. To go back, deploy the older file"
              .formatted(stack, String.join(", ", choice.relabelled)));
    }
    RollbackPlan plan = plan(choice);
    if (!plan.errors().isEmpty()) {
      throw new Failure(
          "the stack cannot be rolled back, and nothing was changed:\n  "
              + String.join("\n  ", plan.errors()));
    }
    if (!dryRun && !begun) {
      // Only a rollback that passes its checks supersedes a deploy. That may have written since.
      turn.begin();
      DeployUndo again = new DeployUndo(run);
      if (!again.services.equals(services)) {
        again.begun = true;
        again.last(turn, false);
        return;
      }
    }
    choice.left.forEach(session.out()::println);
    List<String> others =
        services.values().stream().filter(ofDeploy.negate()).map(one -> one.spec().name()).toList();
    if (!others.isEmpty()) {
      session.out().println("Not changed by the last deploy: " + String.join(", ", others));
    }
    warnOfStopped(choice);
    if (dryRun) {
      plan.printDryRun();
    } else {

      carryOut(plan);
    }
    if (!choice.edited.isEmpty()) {
      throw new Failure(
          "the rollback of stack %s %s incomplete, because these services were changed after the deploy: %s. To undo the deploy there too, deploy the older file"
              .formatted(stack, dryRun ? "would be" : "is", String.join(", ", choice.edited)));
    }
    if (!dryRun && !run.detach()) {
      session
          .out()
          .println(
              choice.steps.isEmpty()
                  ? "The last deploy of stack %s has left nothing to roll back: to go further back, deploy the older file"
                      .formatted(stack)
                  : "Stack " + stack + " is rolled back");
    }
  }

  /** Undoes what it can of a deploy that has just failed, and returns the end of its error. */
  String afterFailure(String id, DeployedSpecs deployed) {
    UndoChoice choice = choose(one -> deployed.hasChanged(one, id), true);
    // An earlier attempt may have succeeded long ago, so only a person undoes that.
    UndoChoice earlier = choose(one -> isOf(id, one) && !deployed.hasChanged(one, id), true);
    earlier.upgraded.forEach(choice::leaveUpgraded);
    earlier.edited.forEach(
        name ->
            choice.leave(
                name,
                "somebody has changed it after an earlier deploy of the same files. `meshctl service rollback %s` restores its previous spec"
                    .formatted(name)));
    earlier.steps.stream()
        .filter(step -> !step.undone())
        .forEach(
            step ->
                choice.leave(
                    step.name(),
                    "an earlier deploy of the same files has changed it, which `meshctl stack rollback %s` undoes"
                        .formatted(stack)));
    choice.jobs.addAll(deployed.names()); // also those that it has only run again
    RollbackPlan plan = plan(choice);
    plan.errors().forEach(error -> choice.left.add("Cannot roll back " + error));
    if (choice.steps.removeIf(plan::refuses)) {
      plan = plan(choice);
    }
    choice.left.forEach(session.err()::println);
    carryOut(plan);
    return choice.steps.isEmpty()
        ? "the deploy of stack %s has failed, and no further service was rolled back"
            .formatted(stack)
        : "the deploy of stack %s has failed, and these services were rolled back: %s"
            .formatted(
                stack,
                choice.steps.stream()
                    .map(RollbackPlan.Step::name)
                    .collect(Collectors.joining(", ")));
  }

  private String lastDeploy() {
    if (services.isEmpty()) {
      throw new Failure("nothing found in stack: " + stack);
    }
    Services.Service last =
        services.values().stream()
            .filter(one -> one.deploy() != null)
            .max(Comparator.comparingLong(one -> Objects.requireNonNull(one.deploy()).index()))
            .orElseThrow(
                () ->
                    new Failure(
                        "no deploy by meshctl is recorded for stack %s: use `meshctl service rollback`, or deploy the older file"
                            .formatted(stack)));
    return Objects.requireNonNull(last.deploy()).id();
  }

  private UndoChoice choose(Predicate<Services.Service> which, boolean protectsData) {
    Map<String, Rollout> rollouts = new RolloutReader(session.api()).stack(stack, List.of());
    UndoChoice choice = new UndoChoice(protectsData);
    services.forEach(
        (name, service) -> {
          Rollout rollout = rollouts.get(name);
          if (rollout != null && which.test(service)) {
            choice.add(service, rollout);
          }
        });
    return choice;
  }

  private RollbackPlan plan(UndoChoice choice) {
    return new RollbackPlan(session, choice, new StackServices(session.api(), stack, services));
  }

  private void warnOfStopped(UndoChoice choice) {
    services.forEach(
        (name, service) -> {
          RollbackPlan.Step step =
              choice.steps.stream().filter(one -> one.name().equals(name)).findAny().orElse(null);
          String job = ComposeLabels.stoppedFor(service.spec());
          if (job != null) {
            warn(
                name,
                "a deploy has stopped it for the job %s. If it can read the data as it is now, run `meshctl service update --label-rm %s %s`"
                    .formatted(job, ComposeLabels.STOPPED_FOR, name));
          } else if (ComposeLabels.isStopped(service.spec())) {
            // The response to an update has this warning.
            if (step == null || !step.needsUpdate()) {
              warn(name, "run `meshctl stack start %s %s` to start it".formatted(stack, name));
            }
          } else if (step != null && DeployedSpecs.replicas(step.spec()) == 0) {
            warn(name, "it has 0 replicas");
          }
        });
  }

  private void warn(String stopped, String advice) {
    session.err().println("WARNING: service %s stays stopped: %s".formatted(stopped, advice));
  }

  private void carryOut(RollbackPlan plan) {
    DeployedSpecs sent = new DeployedSpecs(session.api(), stack);
    DeployStages stages = run.stages(plan, run.prepare(plan, begunNanos), sent, "");
    try {
      new StackWatch(session, stack, sent, stages, run.quiet())
          .awaitRollback(run.timeout(), begunNanos);
    } catch (Failure e) {
      throw DeployTurn.wasSuperseded(e)
          ? e
          : new Failure(e.text() + stages.describeHeld("run `meshctl stack rollback`"));
    }
  }

  private static boolean isOf(String id, Services.Service service) {
    Services.Deploy deploy = service.deploy();
    return deploy != null && deploy.id().equals(id);
  }
}
