package io.meshd.api.settings;

import io.meshd.api.Services;
import java.time.Duration;

/** Tells work that is repeated by its restart delay from a server that keeps exiting with 0. */
public final class PeriodicWork {
  private static final Duration SHORTEST_PERIOD = Duration.ofMinutes(1);

  private PeriodicWork() {}

  public static boolean is(Services.ServiceSpec spec) {
    Services.RestartPolicy policy = spec.taskTemplate().restartPolicy();
    return policy != null
        && policy.delay() != null
        && policy.delay() >= SHORTEST_PERIOD.toNanos()
        && !publishesPorts(spec);
  }

  /** Such a service is a server, whose clients notice every exit. */
  public static boolean publishesPorts(Services.ServiceSpec spec) {
    Services.EndpointSpec endpoint = spec.endpointSpec();
    return endpoint != null && endpoint.ports() != null && !endpoint.ports().isEmpty();
  }
}
