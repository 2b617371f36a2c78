package io.meshd.daemon.state.machine;

import io.meshd.api.Services;
import io.meshd.api.Services.ServiceSpec;
import io.meshd.api.UpdateState;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.DeployMark;
import io.meshd.daemon.state.ServiceRecord;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Decides to which spec a rollback returns after an update, and which deploy that would undo. */
final class PreviousSpec {
  private PreviousSpec() {}

  /** {@code deploy}: the ID of the deploy that the update is part of, or null. */
  static void update(
      Draft draft, ServiceRecord old, ServiceRecord.Edit edit, @Nullable String deploy) {
    ServiceSpec previous = old.spec();
    if (deploy != null && edit.spec.equals(previous)) {
      if (old.updateIs(UpdateState.COMPLETED) && edit.specVersion == old.specVersion()) {
        edit.updateStatus = old.updateStatus(); // any other update is tried again
      }
      return;
    }
    if (draft.means(CommandFormat.COMPOSE_ORDER)) {
      // A stop for a migration, and its end, are no versions to which a rollback could return.
      previous = ComposeLabels.withoutStop(old.spec());
      if (!edit.spec.equals(old.spec()) && ComposeLabels.withoutStop(edit.spec).equals(previous)) {
        return;
      }
    }
    if (draft.means(CommandFormat.STOPPED_SERVICES) && onlyStarts(old.spec(), edit.spec)) {
      return;
    }
    if (deploy != null && onlyRestarts(previous, edit.spec)) {
      return;
    }
    edit.previousSpec = previous;
    edit.previousSpecVersion = old.specVersion();
    edit.previousRegistryAuth = old.registryAuth();
    if (deploy != null) {
      edit.deploy = new DeployMark(deploy, draft.version(), true, null);
    } else if (edit.deploy != null) {
      edit.deploy = edit.deploy.overtaken();
    }
  }

  /** Whether the update starts a stopped service or container, and changes nothing else. */
  private static boolean onlyStarts(ServiceSpec old, ServiceSpec spec) {
    ServiceSpec before = withoutStart(old);
    ServiceSpec after = withoutStart(spec);
    return before.equals(after)
        ? !old.equals(spec)
        : ComposeLabels.isStopped(old)
            && !ComposeLabels.isStopped(spec)
            && onlyRestarts(before, after);
  }

  private static ServiceSpec withoutStart(ServiceSpec spec) {
    Map<String, String> labels =
        new HashMap<>(
            Objects.requireNonNullElse(ComposeLabels.withoutStop(spec).labels(), Map.of()));
    labels.remove(ComposeLabels.START);
    return spec.withLabels(labels);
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
