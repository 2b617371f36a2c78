package io.meshd.daemon.state;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.meshd.api.Services;
import org.jspecify.annotations.Nullable;

/**
 * What {@code stack rollback} needs to undo a service's last deploy. Only managers have it.
 *
 * @param spec the spec before the deploy. Null if the deploy has created the service, for a job,
 *     and once the point is outdated
 * @param registryAuth the login of that spec
 * @param ranOnce whether that spec's tasks had completed for good; null if it is not known
 * @param outdated whether a deploy of another release has begun since
 * @param replicas the count that the service's file gives
 * @param scaled whether somebody has set another count since
 * @param newLogin whether somebody has set another login since
 * @param edited whether anything else has changed since, if only by a rollback
 * @param undone whether {@code stack rollback} has restored the spec, whatever has happened since
 * @param previousEdited the same for the service's previous spec, which {@code service rollback}
 *     restores
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record UndoPoint(
    Services.@Nullable ServiceSpec spec,
    @Nullable RegistryAuth registryAuth,
    @Nullable Boolean ranOnce,
    boolean outdated,
    long replicas,
    boolean scaled,
    boolean newLogin,
    boolean edited,
    boolean undone,
    boolean previousEdited) {

  /** The point of a deploy that has just sent that many replicas. */
  public UndoPoint(
      Services.@Nullable ServiceSpec spec,
      @Nullable RegistryAuth registryAuth,
      @Nullable Boolean ranOnce,
      long replicas) {
    this(spec, registryAuth, ranOnce, false, replicas, false, false, false, false, true);
  }

  public UndoPoint asOutdated() {
    return new UndoPoint(null, null, null, true, replicas, false, false, false, false, false);
  }

  public UndoPoint with(Services.ServiceSpec other) {
    return new UndoPoint(
        other,
        registryAuth,
        ranOnce,
        outdated,
        replicas,
        scaled,
        newLogin,
        edited,
        undone,
        previousEdited);
  }
}
