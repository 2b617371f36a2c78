package io.meshd.daemon.state.machine;

import io.meshd.api.Services;
import io.meshd.api.Services.ServiceSpec;
import io.meshd.api.UpdateState;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.DeployMark;
import io.meshd.daemon.state.ServiceRecord;
import org.jspecify.annotations.Nullable;

/** Decides to which spec a rollback returns after an update, and which deploy that would undo. */
final class PreviousSpec {
  private PreviousSpec() {}

  /** {@code deploy}: the ID of the deploy that the update is part of, or null. */
  static void update(
      Draft draft, ServiceRecord old, ServiceRecord.Edit edit, @Nullable String deploy) {
    boolean knowsStops = draft.means(CommandFormat.COMPOSE_ORDER);
    boolean byDeploy = deploy != null;
    boolean undoPoints = draft.means(CommandFormat.UNDO_POINTS);
    if (undoPoints
        ? keepsVersion(old, edit, byDeploy)
        : keptVersionUntil09(old.spec(), edit.spec, byDeploy, knowsStops)) {
      // A repeated deploy leaves the monitoring of its update as it is, and retries a failed one.
      if (byDeploy
          && (undoPoints || edit.spec.equals(old.spec()))
          && edit.specVersion == old.specVersion()
          && (old.updateIs(UpdateState.COMPLETED)
              || (undoPoints && old.updateIs(UpdateState.UPDATING)))) {
        edit.updateStatus = old.updateStatus();
      }
      return;
    }
    edit.previousSpec = knowsStops ? ComposeLabels.withoutStop(old.spec()) : old.spec();
    edit.previousSpecVersion = old.specVersion();
    edit.previousRegistryAuth = old.registryAuth();
    if (deploy != null) {
      edit.deploy = new DeployMark(deploy, draft.version(), true, null);
    } else if (edit.deploy != null) {
      edit.deploy = edit.deploy.overtaken();
    }
  }

  /**
   * Whether the update brings no new version, so that the previous spec stays. That is a repeated
   * deploy, a stop, a start, or another change of {@link ComposeLabels#OUTSIDE_RELEASES}. Any other
   * update counts even if it changes nothing, as in Swarm.
   *
   * <p>An update that interrupts a rollback always counts. The leader then replaces the remaining
   * tasks in an ordinary update, whose failure must not restore the spec that was being undone.
   */
  private static boolean keepsVersion(
      ServiceRecord old, ServiceRecord.Edit edit, boolean byDeploy) {
    if (old.updateIs(UpdateState.ROLLBACK_STARTED) || old.updateIs(UpdateState.ROLLBACK_PAUSED)) {
      return false;
    }
    ServiceSpec before = ComposeLabels.release(old.spec());
    ServiceSpec after = ComposeLabels.release(edit.spec);
    boolean starts = ComposeLabels.isStopped(old.spec()) && !ComposeLabels.isStopped(edit.spec);
    return before.equals(after)
        ? byDeploy || !edit.spec.equals(old.spec())
        : (byDeploy || starts) && onlyRestarts(before, after);
  }

  /** The rule for older log entries. Of the labels, it ignores only a stop for a migration. */
  private static boolean keptVersionUntil09(
      ServiceSpec old, ServiceSpec spec, boolean byDeploy, boolean knowsStops) {
    ServiceSpec previous = knowsStops ? ComposeLabels.withoutStop(old) : old;
    return spec.equals(old)
        ? byDeploy
        : (knowsStops && ComposeLabels.withoutStop(spec).equals(previous))
            || (byDeploy && onlyRestarts(previous, spec));
  }

  /** A restart that fails must not make the leader go back to an older version. */
  private static boolean onlyRestarts(ServiceSpec old, ServiceSpec spec) {
    Services.UpdateConfig config = spec.updateConfig();
    return (config == null || !"rollback".equals(config.failureAction()))
        && withoutRestarts(old).equals(withoutRestarts(spec));
  }

  private static ServiceSpec withoutRestarts(ServiceSpec spec) {
    return spec.withTaskTemplate(spec.taskTemplate().withForceUpdate(0));
  }
}
