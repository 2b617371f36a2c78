package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.Services;
import io.meshd.daemon.state.RegistryAuth;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.Times;
import io.meshd.daemon.state.format.Command;
import java.util.Objects;

/**
 * Drops the spec of a failed update after its rollback, so that {@code service rollback} does not
 * restore it. No command removes a previous spec. So a second rollback, to the service's current
 * spec, replaces it.
 */
final class FailedSpec {
  private FailedSpec() {}

  /** Plans that rollback if it is needed; the service's tasks then wait for the next state. */
  static boolean drop(ServiceRecord service, Plan plan) {
    Services.UpdateStatus status = service.updateStatus();
    if (status == null || !service.keepsFailedSpec()) {
      return false;
    }
    plan.add(
        new Command.UpdateService(
            Times.format(plan.now()),
            service.id(),
            service.version(),
            service.spec(),
            Objects.requireNonNullElse(status.message(), "update rolled back"),
            Objects.requireNonNullElse(service.registryAuth(), RegistryAuth.NONE)));
    return true;
  }
}
