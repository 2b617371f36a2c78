package io.meshd.daemon.state;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.meshd.api.Services;
import org.jspecify.annotations.Nullable;

/**
 * What {@code stack rollback} needs to undo a service's last deploy. Only managers have it.
 *
 * @param spec the spec before the deploy. Null if the deploy has created the service, for a job,
 *     and in the phase {@code EARLIER}
 * @param registryAuth the login of that spec
 * @param replicas the count that the service's file gives
 * @param scaled whether somebody has set another count since
 * @param newLogin whether somebody has set another login since
 * @param edited whether anything else has changed since, if only by a rollback
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record UndoPoint(
    Services.@Nullable ServiceSpec spec,
    @Nullable RegistryAuth registryAuth,
    Phase phase,
    long replicas,
    boolean scaled,
    boolean newLogin,
    boolean edited) {

  /** The place of the deploy among those of its stack. */
  public enum Phase {
    /** It has not sent all its services. A deploy that completes it takes over its changes. */
    UNFINISHED,
    LAST,
    /** A later deploy has changed other services, so this one can no longer be undone. */
    EARLIER
  }

  public UndoPoint in(Phase next) {
    return next == Phase.EARLIER
        ? new UndoPoint(null, null, next, replicas, scaled, newLogin, edited)
        : new UndoPoint(spec, registryAuth, next, replicas, scaled, newLogin, edited);
  }

  public UndoPoint with(Services.ServiceSpec other) {
    return new UndoPoint(other, registryAuth, phase, replicas, scaled, newLogin, edited);
  }
}
