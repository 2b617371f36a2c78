package io.meshd.daemon.state.machine;

import io.meshd.api.RestartCondition;
import io.meshd.api.Services;
import io.meshd.api.Services.ServiceSpec;
import io.meshd.api.TaskExits;
import io.meshd.api.TaskState;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.api.settings.PeriodicWork;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.DeployMark;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.StackTurn;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.UndoPoint;
import io.meshd.daemon.state.format.Command;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps what the services know of their stack's deploys: which one may write, and how the last one
 * is undone. All of it is stored in the services, and so goes when they do.
 */
final class DeployTransitions {
  private DeployTransitions() {}

  static String begin(Draft draft, Command.BeginDeploy command) {
    for (ServiceRecord service : servicesOf(draft, command.stack())) {
      ServiceRecord.Edit edit = service.new Edit();
      edit.stackTurn = turn(service, command.ticket());
      draft.services = draft.services.plus(service.id(), edit.build());
    }
    return "";
  }

  /** Returns the deploy's ID, which for a repetition is that of the first attempt. */
  static String announce(Draft draft, Command.AnnounceRelease command) {
    List<ServiceRecord> services = servicesOf(draft, command.stack());
    List<StackTurn> known =
        services.stream()
            .flatMap(service -> Stream.ofNullable(turn(service, command.ticket())))
            .filter(turn -> turn.deploy() != null)
            .distinct()
            .toList();
    if (known.size() == 1 && command.digest().equals(known.getFirst().digest())) {
      return Objects.requireNonNull(known.getFirst().deploy());
    }
    for (ServiceRecord service : services) {
      ServiceRecord.Edit edit = service.new Edit();
      edit.stackTurn = new StackTurn(command.ticket(), command.deploy(), command.digest());
      UndoPoint undo = service.undoPoint();
      if (command.changes() && edit.deploy != null && undo != null) {
        edit.deploy = edit.deploy.with(undo.asOutdated());
      }
      draft.services = draft.services.plus(service.id(), edit.build());
    }
    return command.deploy();
  }

  /** The service's turn after a command that has this ticket, or none. */
  private static @Nullable StackTurn turn(ServiceRecord service, @Nullable Long ticket) {
    StackTurn old = service.stackTurn();
    if (ticket == null || old == null) {
      return ticket == null ? old : new StackTurn(ticket, null, null);
    }
    if (old.ticket() > ticket) {
      throw Refusal.precondition(
          "a later deploy, rollback, stop or start has superseded this command");
    }
    return new StackTurn(ticket, old.deploy(), old.digest());
  }

  static @Nullable DeployMark ofNewService(Draft draft, Command.CreateService command) {
    String deploy = command.deploy();
    if (deploy == null) {
      return null;
    }
    UndoPoint undo = new UndoPoint(null, null, null, ServiceSpecs.replicas(command.spec()));
    return new DeployMark(
        deploy, draft.version(), true, draft.means(CommandFormat.UNDO_POINTS) ? undo : null);
  }

  /** Replaces the mark that {@link PreviousSpec} has set by the rules of meshd 0.9. */
  static void onUpdate(
      Draft draft, ServiceRecord old, ServiceRecord.Edit edit, Command.UpdateService command) {
    edit.stackTurn = turn(old, command.ticket());
    DeployMark mark = old.deploy();
    UndoPoint undo = old.undoPoint();
    long replicas = ServiceSpecs.replicas(edit.spec);
    long had = ServiceSpecs.replicas(old.spec());
    boolean sameRelease = command.release() == Command.Release.SAME || edit.spec.equals(old.spec());
    // A repeated deploy may take back what was scaled or stopped, and is still no new release.
    boolean newCount = replicas != had && (undo == null || replicas != undo.replicas());
    String deploy = command.deploy();
    if (deploy != null && (!sameRelease || newCount)) {
      edit.deploy = new DeployMark(deploy, draft.version(), true, before(draft, old, replicas));
    } else if (mark == null || undo == null) {
      edit.deploy = mark;
    } else {
      UndoPoint next = followed(undo, old, edit, command, sameRelease);
      DeployMark kept = mark.equals(edit.deploy) ? mark : mark.overtaken();
      edit.deploy = kept.equals(mark) && next.equals(undo) ? mark : kept.with(next);
    }
  }

  /** The undo point after an update that brings no new release by a deploy. */
  private static UndoPoint followed(
      UndoPoint undo,
      ServiceRecord old,
      ServiceRecord.Edit edit,
      Command.UpdateService command,
      boolean sameRelease) {
    long replicas = ServiceSpecs.replicas(edit.spec);
    boolean undoes = command.release() == Command.Release.UNDONE;
    boolean byPerson = command.byUser() && !undoes;
    boolean newLogin = byPerson && !Objects.equals(edit.registryAuth, old.registryAuth());
    boolean scales =
        byPerson
            && replicas != ServiceSpecs.replicas(old.spec())
            && (sameRelease || command.rollback() == null);
    ServiceSpec restored = undoes ? undo.spec() : null;
    long ofFile = restored == null ? undo.replicas() : ServiceSpecs.replicas(restored);
    boolean restoresPrevious = command.rollback() != null && !undoes && !sameRelease;
    boolean deploys = command.deploy() != null;
    return new UndoPoint(
        undo.spec(),
        newLogin && edit.registryAuth == null ? null : undo.registryAuth(),
        undo.ranOnce(),
        undo.outdated(),
        deploys ? replicas : ofFile,
        deploys ? undo.scaled() && replicas != ofFile : undo.scaled() || scales,
        undo.newLogin() || newLogin,
        restoresPrevious ? undo.previousEdited() : undo.edited() || !sameRelease,
        undo.undone() || undoes,
        Objects.equals(edit.previousSpec, old.previousSpec())
            ? undo.previousEdited()
            : undo.edited());
  }

  private static UndoPoint before(Draft draft, ServiceRecord old, long replicas) {
    ServiceSpec spec = ComposeLabels.withoutStop(old.spec());
    if (ServiceSpecs.job(spec)) {
      return new UndoPoint(null, null, null, replicas);
    }
    if (ServiceSpecs.replicas(spec) == 0) {
      // Somebody may have stopped the service for this deploy, so only a file's 0 is restored.
      UndoPoint earlier = old.undoPoint();
      spec = spec.withReplicas(earlier == null ? replicas : earlier.replicas());
    }
    Services.RestartPolicy restart = spec.taskTemplate().restartPolicy();
    List<TaskRecord> tasks =
        draft.groups.tasksOfService(draft, old.id()).stream().filter(old::isUpToDate).toList();
    boolean ranOnce =
        restart != null
            && (restart.is(RestartCondition.NONE) || restart.is(RestartCondition.ON_FAILURE))
            && !PeriodicWork.publishesPorts(spec)
            && tasks.stream().anyMatch(DeployTransitions::hasCompleted)
            && tasks.stream().allMatch(task -> hasCompleted(task) || !task.wanted());
    return new UndoPoint(spec, old.registryAuth(), tasks.isEmpty() ? null : ranOnce, replicas);
  }

  private static boolean hasCompleted(TaskRecord task) {
    TaskExits exits = task.status().exits();
    return exits == null
        ? task.status().state() == TaskState.COMPLETE
        : exits.staysStopped() && exits.last().is(TaskState.COMPLETE);
  }

  private static List<ServiceRecord> servicesOf(Draft draft, String stack) {
    return draft.services.values().stream()
        .filter(service -> stack.equals(ServiceSpecs.stack(service.spec())))
        .toList();
  }
}
