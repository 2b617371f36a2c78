package io.meshd.cli.stack;

import io.meshd.api.Deploys;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.http.ApiFailure;
import io.meshd.cli.stack.plan.DeployPlan;

/**
 * The place of this command among the deploys, rollbacks, stops and starts of its stack; see {@link
 * Deploys}.
 *
 * @param ticket 0 if the managers are too old to order deploys
 */
record DeployTurn(ApiClient api, String stack, long ticket) {
  /** Call it first, so that a slow plan does not make an older deploy the newer one. */
  static DeployTurn take(ApiClient api, String stack) {
    String path = Deploys.TICKET + "?stack=" + ApiClient.encode(stack);
    try {
      return new DeployTurn(api, stack, api.get(path, Deploys.Ticket.class).number());
    } catch (ApiFailure e) {
      if (e.notFound()) {
        return new DeployTurn(api, stack, 0); // meshd 0.9
      }
      throw e;
    }
  }

  /** Supersedes the earlier commands. A later one makes all further calls fail. */
  void begin() {
    join();
    if (ticket != 0) {
      api.call("POST", Deploys.BEGIN, null);
    }
  }

  /** Like {@link #begin}, but it supersedes the earlier commands only if it updates a service. */
  void join() {
    if (ticket != 0) {
      api.addHeader(Deploys.HEADER, ticket + " " + ApiClient.encode(stack));
    }
  }

  /** Announces a prepared plan. Returns {@code id}, or for a repetition the first attempt's ID. */
  String announce(String id, DeployPlan plan) {
    if (ticket == 0) {
      return id;
    }
    Deploys.Release release =
        new Deploys.Release(
            ReleaseDigest.of(plan.specs()), !plan.pruned().isEmpty() || plan.changesRelease());
    return api.post(Deploys.RELEASE + "?deploy=" + id, release, Deploys.Id.class).id();
  }

  static boolean wasSuperseded(Failure failure) {
    return failure instanceof ApiFailure response && response.status() == Deploys.SUPERSEDED;
  }
}
