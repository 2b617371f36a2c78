package io.meshd.daemon.state;

/**
 * The last deploy that has created or changed a service.
 *
 * @param id chosen by meshctl, and the same for all services of a deploy
 * @param version of the state after that change, which orders a stack's deploys
 * @param current whether the spec is still that deploy's, so that a rollback undoes only its change
 */
public record DeployMark(String id, long version, boolean current) {
  public DeployMark overtaken() {
    return new DeployMark(id, version, false);
  }
}
