package io.meshd.api;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** How long new tasks are watched for a failure before their rollout counts as a success. */
public final class MonitorTime {
  public static final Duration DEFAULT = Duration.ofSeconds(5);

  private MonitorTime() {}

  /** Swarm's rule, for the leader and the {@code service} commands. Zero means the default. */
  public static Duration of(Services.@Nullable UpdateConfig config) {
    Long nanos = config == null ? null : config.monitor();
    return nanos == null || nanos == 0 ? DEFAULT : Duration.ofNanos(nanos);
  }

  /**
   * The time for a deploy, which is never below the default. A deploy also awaits the verdict of
   * the leader, which monitors updates itself, so the spec's time counts only for a new service.
   */
  public static Duration ofDeploy(Services.Service service) {
    Duration own = of(service.spec().updateConfig());
    boolean isNew = service.jobStatus() == null && service.previousSpec() == null;
    return isNew && own.compareTo(DEFAULT) > 0 ? own : DEFAULT;
  }
}
