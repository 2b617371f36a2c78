package io.meshd.daemon.state.machine;

import io.meshd.api.Services.ServiceSpec;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.DeployMark;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.UndoPoint;
import io.meshd.daemon.state.UndoPoint.Phase;
import io.meshd.daemon.state.format.Command;
import java.util.List;
import java.util.Objects;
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
      edit.deployTicket = ticket(service, command.ticket());
      draft.services = draft.services.plus(service.id(), edit.build());
    }
    return "";
  }

  /** The service's ticket after a command that has this one, or none. */
  static @Nullable Long ticket(ServiceRecord service, @Nullable Long ticket) {
    Long stored = service.deployTicket();
    if (ticket != null && stored != null && stored > ticket) {
      throw Refusal.precondition("a newer deploy or rollback has superseded this one");
    }
    return ticket == null ? stored : ticket;
  }

  static String end(Draft draft, Command.EndDeploy command) {
    List<ServiceRecord> services = servicesOf(draft, command.stack());
    boolean hasChanged = services.stream().anyMatch(one -> belongsTo(one, command));
    for (ServiceRecord service : services) {
      DeployMark mark = service.deploy();
      UndoPoint undo = service.undoPoint();
      if (mark != null && undo != null && belongsTo(service, command)) {
        put(
            draft,
            service,
            new DeployMark(command.deploy(), mark.version(), mark.current(), undo.in(Phase.LAST)));
      } else if (mark != null && undo != null && hasChanged) {
        put(draft, service, mark.with(undo.in(Phase.EARLIER)));
      }
    }
    return "";
  }

  private static boolean belongsTo(ServiceRecord service, Command.EndDeploy command) {
    DeployMark mark = service.deploy();
    return mark != null
        && (mark.id().equals(command.deploy())
            || (isUnfinished(mark) && command.services().contains(service.name())));
  }

  static @Nullable DeployMark ofNewService(Draft draft, Command.CreateService command) {
    String deploy = command.deploy();
    if (deploy == null) {
      return null;
    }
    UndoPoint undo =
        new UndoPoint(
            null, null, phase(command.ticket()), replicas(command.spec()), false, false, false);
    return new DeployMark(
        deploy, draft.version(), true, draft.means(CommandFormat.UNDO_POINTS) ? undo : null);
  }

  /** Replaces the mark that {@link PreviousSpec} has set by the rules of meshd 0.9. */
  static void onUpdate(
      Draft draft, ServiceRecord old, ServiceRecord.Edit edit, Command.UpdateService command) {
    DeployMark mark = old.deploy();
    UndoPoint undo = old.undoPoint();
    long replicas = replicas(edit.spec);
    long ofFile = undo == null ? replicas(old.spec()) : undo.replicas();
    boolean rescaled = replicas != replicas(old.spec());
    // The leader's rollback restores the previous spec, which is of the same release after scaling.
    boolean sameRelease =
        command.byUser()
            ? command.release() == Command.Release.SAME || edit.spec.equals(old.spec())
            : mark == null || !mark.current();
    String deploy = command.deploy();
    // A repeated deploy may take back what was scaled or stopped, and is still no new release.
    if (deploy != null && (!sameRelease || (rescaled && replicas != ofFile))) {
      endUnfinished(draft, old, deploy);
      edit.deploy = new DeployMark(deploy, draft.version(), true, before(old, edit.spec, command));
    } else if (mark == null || undo == null) {
      edit.deploy = mark;
    } else {
      boolean undoes = command.release() == Command.Release.UNDONE;
      boolean byPerson = command.byUser() && !undoes;
      boolean loggedOut = byPerson && edit.registryAuth == null && old.registryAuth() != null;
      ServiceSpec restored = undoes ? undo.spec() : null;
      UndoPoint next =
          new UndoPoint(
              undo.spec(),
              loggedOut ? null : undo.registryAuth(),
              undoes ? Phase.LAST : undo.phase(),
              deploy != null ? replicas : restored != null ? replicas(restored) : ofFile,
              deploy != null
                  ? undo.scaled() && replicas != ofFile
                  : undo.scaled() || (byPerson && sameRelease && rescaled),
              undo.newLogin()
                  || (byPerson && !Objects.equals(edit.registryAuth, old.registryAuth())),
              undo.edited() || !sameRelease);
      DeployMark kept = mark.equals(edit.deploy) ? mark : mark.overtaken();
      edit.deploy = kept.equals(mark) && next.equals(undo) ? mark : kept.with(next);
    }
  }

  private static UndoPoint before(
      ServiceRecord old, ServiceSpec deployed, Command.UpdateService command) {
    ServiceSpec spec = ComposeLabels.withoutStop(old.spec());
    if (replicas(spec) == 0) {
      // Somebody may have stopped the service for this deploy, so only a file's 0 is restored.
      UndoPoint earlier = old.undoPoint();
      spec = spec.withReplicas(earlier == null ? replicas(deployed) : earlier.replicas());
    }
    boolean job = ServiceSpecs.job(spec);
    return new UndoPoint(
        job ? null : spec,
        job ? null : old.registryAuth(),
        phase(command.ticket()),
        replicas(deployed),
        false,
        false,
        false);
  }

  /** A deploy that overwrites a change of an unfinished one does not complete that one. */
  private static void endUnfinished(Draft draft, ServiceRecord changed, String deploy) {
    DeployMark own = changed.deploy();
    UndoPoint undo = changed.undoPoint();
    String stack = ServiceSpecs.stack(changed.spec());
    if (own == null
        || undo == null
        || stack == null
        || !isUnfinished(own)
        || own.id().equals(deploy)
        || undo.edited()
        || ServiceSpecs.job(changed.spec())) {
      return;
    }
    for (ServiceRecord service : servicesOf(draft, stack)) {
      DeployMark mark = service.deploy();
      UndoPoint other = service.undoPoint();
      if (mark != null && other != null && isUnfinished(mark) && !mark.id().equals(deploy)) {
        put(draft, service, mark.with(other.in(Phase.EARLIER)));
      }
    }
  }

  /** A client without a ticket never says that it has finished. */
  private static Phase phase(@Nullable Long ticket) {
    return ticket == null ? Phase.LAST : Phase.UNFINISHED;
  }

  private static boolean isUnfinished(DeployMark mark) {
    UndoPoint undo = mark.undo();
    return undo != null && undo.phase() == Phase.UNFINISHED;
  }

  private static long replicas(ServiceSpec spec) {
    return ServiceSpecs.replicas(spec);
  }

  private static void put(Draft draft, ServiceRecord service, DeployMark mark) {
    if (!mark.equals(service.deploy())) {
      ServiceRecord.Edit edit = service.new Edit();
      edit.deploy = mark;
      draft.services = draft.services.plus(service.id(), edit.build());
    }
  }

  private static List<ServiceRecord> servicesOf(Draft draft, String stack) {
    return draft.services.values().stream()
        .filter(service -> stack.equals(ServiceSpecs.stack(service.spec())))
        .toList();
  }
}
