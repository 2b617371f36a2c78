package io.meshd.daemon.state;

import com.fasterxml.jackson.annotation.JsonInclude;
import org.jspecify.annotations.Nullable;

/**
 * The last deploy that has created or changed a service.
 *
 * @param id chosen by meshctl, and the same for all services of a deploy
 * @param version of the state after that change, which orders a stack's deploys
 * @param current whether the spec is still that deploy's, and the previous spec the one before it
 * @param undo null in the records of meshd 0.9, and on workers
 */
public record DeployMark(
    String id,
    long version,
    boolean current,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable UndoPoint undo) {
  public DeployMark overtaken() {
    return new DeployMark(id, version, false, undo);
  }

  public DeployMark with(@Nullable UndoPoint other) {
    return new DeployMark(id, version, current, other);
  }
}
