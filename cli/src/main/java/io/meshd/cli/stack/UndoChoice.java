package io.meshd.cli.stack;

import io.meshd.api.Deploys;
import io.meshd.api.Deploys.Since;
import io.meshd.api.Services;
import io.meshd.api.SourceKind;
import io.meshd.api.TaskExits;
import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.cli.service.Rollout;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Sorts the services of a deploy into those that a rollback restores, and those that it leaves. */
final class UndoChoice {
  private static final List<TaskState> STARTED =
      List.of(TaskState.STARTING, TaskState.RUNNING, TaskState.COMPLETE, TaskState.FAILED);

  final List<RollbackPlan.Step> steps = new ArrayList<>();

  /** A line for each service that keeps its spec, with the reason. */
  final List<String> left = new ArrayList<>();

  /** The names of those among them that do not even restart with a restored dependency. */
  final List<String> notRestarted = new ArrayList<>();

  /** The names of those among them that somebody has edited. */
  final List<String> edited = new ArrayList<>();

  /** The names of those among them whose previous spec a repeated deploy has replaced. */
  final List<String> relabelled = new ArrayList<>();

  /** The names of those among them whose new image may have changed their data. */
  final List<String> upgraded = new ArrayList<>();

  /** The names of the jobs whose runs the deploy has started. Other names are ignored. */
  final List<String> jobs = new ArrayList<>();

  /** True for the rollback that follows a failed deploy. */
  final boolean protectsData;

  /** {@code protectsData}: whether a service stays if its new image may have written data. */
  UndoChoice(boolean protectsData) {
    this.protectsData = protectsData;
  }

  /** {@code service}: with its {@link Deploys.Undo}, which the rollout's record lacks. */
  void add(Services.Service service, Rollout rollout) {
    String name = service.spec().name();
    Deploys.Undo undo = undoOf(service);
    Services.ServiceSpec spec = undo.spec();
    boolean stopped = ComposeLabels.isStopped(service.spec());
    // How the new version has ended does not tell whether the old one was meant to keep running.
    boolean once = Objects.requireNonNullElse(undo.ranOnce(), rollout.runsOnce() && !stopped);
    if (service.jobStatus() != null) {
      jobs.add(name);
    }
    if (service.jobStatus() != null || once) {
      notRestarted.add(name);
      leave(name, "a rollback would run it again");
    } else if (undo.since() == Since.EDITED) {
      edited.add(name);
      leave(name, "somebody has changed it after that deploy, and a rollback would undo that too");
    } else if (spec == null) {
      leave(name, "that deploy has created it");
    } else if (isOnlyRelabelled(service)) {
      relabelled.add(name);
      leave(name, "that deploy has changed only meshd's own labels");
    } else if (protectsData && mayHaveChangedData(service.spec(), spec, rollout)) {
      leaveUpgraded(name);
    } else {
      boolean atEngine =
          !stopped
              && Objects.requireNonNull(service.deploy()).undo() != null
              && isStoppedByUser(rollout);
      steps.add(new RollbackPlan.Step(service, spec, undo.since() == Since.UNDONE, atEngine));
    }
  }

  void leaveUpgraded(String name) {
    upgraded.add(name);
    leave(
        name,
        "its new image has run, and may have changed its data. If the old one can read that, run `meshctl service rollback %s`"
            .formatted(name));
  }

  void leave(String name, String reason) {
    if (protectsData) {
      notRestarted.add(name); // it may be the one that has failed
    }
    left.add("Service %s stays as it is: %s".formatted(name, reason));
  }

  /** Managers of meshd 0.9 know only whether the previous spec is the one before the deploy. */
  static Deploys.Undo undoOf(Services.Service service) {
    Services.Deploy deploy = Objects.requireNonNull(service.deploy());
    Services.UpdateStatus update = service.updateStatus();
    Deploys.Undo stored = deploy.undo();
    if (stored != null) {
      return stored;
    }
    if (deploy.current()) {
      return new Deploys.Undo(Since.DEPLOYED, null, service.previousSpec());
    }
    return update != null && update.rollback()
        ? new Deploys.Undo(Since.UNDONE, null, service.spec())
        : new Deploys.Undo(Since.EDITED, null, null);
  }

  /** Managers of meshd 0.9 record such a deploy as a release, and forget the spec before it. */
  private static boolean isOnlyRelabelled(Services.Service service) {
    Services.ServiceSpec previous = service.previousSpec();
    return Objects.requireNonNull(service.deploy()).current()
        && previous != null
        && ComposeLabels.release(previous).equals(ComposeLabels.release(service.spec()));
  }

  private static boolean isStoppedByUser(Rollout rollout) {
    Tasks.Task last = rollout.current().isEmpty() ? null : rollout.current().getLast();
    TaskExits exits = last == null ? null : last.status().exits();
    return exits != null && exits.staysStopped() && exits.last().is(TaskState.SHUTDOWN);
  }

  private static boolean mayHaveChangedData(
      Services.ServiceSpec now, Services.ServiceSpec before, Rollout rollout) {
    Services.ContainerSpec container = now.taskTemplate().containerSpec();
    return !Objects.equals(before.taskTemplate().containerSpec().image(), container.image())
        && Stream.ofNullable(container.mounts())
            .flatMap(List::stream)
            .anyMatch(SourceKind::writesData)
        && rollout.current().stream().anyMatch(UndoChoice::hasRun);
  }

  private static boolean hasRun(Tasks.Task task) {
    return STARTED.stream().anyMatch(task::is)
        || (task.status().hasEnded()
            && task.status().containerStatus() != null
            && !task.is(TaskState.REJECTED));
  }
}
